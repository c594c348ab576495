/** Starts Chromium for tests of the console. */
import { type Browser, chromium } from 'playwright-core'
import { requiredInCi } from './required-in-ci.ts'
import { testbed } from './shell-scripts.ts'

/** Why there is no browser here, or undefined. */
export function whyNoBrowser(): string | undefined {
  try {
    testbed('install.sh', ['check', 'browser'], 10_000)
    return undefined
  } catch (error) {
    return requiredInCi((error as Error).message)
  }
}

export function openBrowser(): Promise<Browser> {
  // Root may not use Chromium's sandbox. It sees only pages that these tests serve.
  const args = process.getuid?.() === 0 ? ['--no-sandbox'] : []
  // Chromium looks up names of its maker by itself, and only root's tests run in a sealed network.
  args.push('--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost')
  return chromium.launch({ executablePath: '/usr/bin/chromium', args })
}
