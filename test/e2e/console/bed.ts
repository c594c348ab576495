/**
 * One cluster and one page in a browser, for all tests of the console: to start them takes longer than most tests. A
 * suite leaves the nodes as it has found them, and gives its jobs names of its own.
 */
import type { Browser, Locator, Page } from 'playwright-core'
import { suite } from 'uvu'
import { LocalCluster, until } from '../../../scripts/cluster/cluster.ts'
import { openBrowser, whyNoBrowser } from '../../../scripts/testbed/browser.ts'
import { agree } from '../../../scripts/testbed/client/shapes.ts'
import { skipIf } from '../../skip.ts'
import { complaintsOf } from './page-checks.ts'

export let cluster: LocalCluster
export let page: Page
export let complaints: string[]
let browser: Browser | undefined

const missing = whyNoBrowser()

type Suite = ReturnType<typeof suite>
/** Further variables of the agents. Only the first suite of a file starts them. */
type EnvOf = (cluster: LocalCluster) => NodeJS.ProcessEnv

/** The `test` of a suite that is skipped where there is no browser. `prepare` submits what it needs. */
export function consoleSuite(name: string, prepare = async () => {}, envOf?: EnvOf): Suite {
  const tests = skipIf(missing, suite(`e2e/console/${name}`))
  tests.before(async () => {
    await start(envOf)
    await prepare()
  })
  return tests
}

async function start(envOf: EnvOf | undefined): Promise<void> {
  if (browser !== undefined) return
  cluster = new LocalCluster({ agents: 3, cpu: 4000, memory: 4096 })
  const env = envOf?.(cluster)
  await cluster.fill(() => cluster.add([], env))
  await until(() => agree(cluster.agents), 'each knows what the others have', 30_000)
  browser = await openBrowser()
  page = await browser.newPage({ reducedMotion: 'reduce' })
  complaints = complaintsOf(page)
}

/** A suite without tests, which ends the browser and the cluster. A test file runs it last. */
export const end = suite('e2e/console/end')
end.after(async () => {
  await browser?.close()
  await cluster?.stop()
})

/** As somebody who types the address, so nothing is left of the page before. */
export async function open(address: string): Promise<void> {
  await page.goto('about:blank')
  await page.goto(`${cluster.agents[0]!.api}/#/${address}`)
}

/** Waits for the sentence that the page opens with. */
export async function says(sentence: RegExp | string, timeout = 60_000): Promise<void> {
  await page
    .locator('.summary', { hasText: sentence })
    .waitFor({ timeout })
    .catch(async (cause) => {
      throw new Error(`expected ${sentence}, got: ${await page.locator('.say').allInnerTexts()}`, {
        cause,
      })
    })
}

export function hasTitle(name: string): Promise<void> {
  return page.getByRole('heading', { level: 1, name, exact: true }).waitFor()
}

export function menuLink(name: string): Locator {
  return page.locator('nav.side').getByRole('link', { name })
}

export function press(name: string): Promise<void> {
  return page.getByRole('button', { name, exact: true }).first().click()
}
