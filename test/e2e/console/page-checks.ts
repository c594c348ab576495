/** What every test of a page checks: script errors and accessibility. */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import type { Page } from 'playwright-core'

/** What the browser complains of: errors of scripts, and what the content security policy refuses. */
export function complaintsOf(page: Page): string[] {
  const complaints: string[] = []
  page.on('pageerror', (error) => complaints.push(error.stack ?? error.message))
  page.on('console', (message) => {
    if (/content security policy/i.test(message.text())) complaints.push(message.text())
  })
  return complaints
}

const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8')

interface Violation {
  readonly id: string
  readonly impact: string | null
  readonly nodes: readonly { readonly html: string; readonly failureSummary?: string }[]
}

/** What keeps people with a screen reader, a keyboard or weak eyes from using the page: serious problems and worse. */
export async function barriersOf(page: Page): Promise<string[]> {
  // It comes through the browser's own tools, so the policy of the page does not stop it.
  await page.evaluate(axe)
  // Without this it describes each element that is as it should be, too, which takes longer than the checks.
  const options = "{ resultTypes: ['violations'] }"
  const { violations } = await page.evaluate<{ violations: Violation[] }>(`axe.run(${options})`)
  return violations
    .filter(({ impact }) => impact === 'serious' || impact === 'critical')
    .flatMap(({ id, nodes }) => nodes.map((node) => `${id}: ${node.html}\n${node.failureSummary}`))
}
