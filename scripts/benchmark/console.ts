/**
 * The console with a cluster of 1,000 nodes and 10,000 instances (scripts/demo.ts): how soon each page shows something,
 * and the longest piece of work that keeps it from answering, while it loads, scrolls and is updated.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { type Browser, chromium } from 'playwright-core'
import { atMost, type Figure, median } from './figure.ts'

const pages = ['', 'nodes', 'jobs', 'jobs/shop/checkout', 'capacity']
/** Events and new figures of the nodes come in this time. */
const watchedMs = 10_000

export async function benchConsole(rounds: number): Promise<Figure[]> {
  const demo = spawn(process.execPath, ['--no-warnings', 'scripts/demo.ts', '--port', '0'])
  try {
    const url = await urlOf(demo)
    const args = process.getuid?.() === 0 ? ['--no-sandbox'] : []
    const browser = await chromium.launch({ executablePath: '/usr/bin/chromium', args })
    const figures: Figure[] = []
    for (const page of pages) {
      const measured: Measured[] = []
      for (let i = 0; i < rounds; i++) measured.push(await measure(browser, `${url}/#/${page}`))
      const name = `console, ${page === '' ? 'overview' : page}`
      const middle = (of: keyof Measured) => median(measured.map((each) => each[of]))
      figures.push(
        atMost(1500, { name: `${name}: first view`, value: middle('firstViewMs'), unit: 'ms' }),
        { name: `${name}: longest task at load`, value: middle('loadTaskMs'), unit: 'ms' },
        atMost(200, { name: `${name}: longest later`, value: middle('laterTaskMs'), unit: 'ms' }),
      )
    }
    await browser.close()
    return figures
  } finally {
    demo.kill()
    await once(demo, 'exit')
  }
}

async function urlOf(demo: ChildProcess): Promise<string> {
  for await (const line of createInterface({ input: demo.stdout! })) {
    const [url] = /http:\S+\d/.exec(line) ?? []
    if (url !== undefined) return url
  }
  throw new Error('the demo has ended')
}

interface Measured {
  readonly firstViewMs: number
  readonly loadTaskMs: number
  readonly laterTaskMs: number
}

async function measure(browser: Browser, url: string): Promise<Measured> {
  const context = await browser.newContext({ viewport: { width: 1440, height: 900 } })
  const page = await context.newPage()
  await page.addInitScript(`
    window.tasks = []
    new PerformanceObserver((list) => window.tasks.push(...list.getEntries().map((each) => each.duration)))
      .observe({ entryTypes: ['longtask'] })
  `)
  const longest = () => page.evaluate<number>('Math.max(0, ...window.tasks.splice(0))')
  const begun = performance.now()
  await page.goto(url)
  await page
    .locator('.summary')
    .filter({ hasText: /\S/, hasNotText: /^Loading/ })
    .waitFor()
  const firstViewMs = Math.round(performance.now() - begun)
  const loadTaskMs = await longest()
  const end = performance.now() + watchedMs
  while (performance.now() < end) {
    await page.mouse.wheel(0, 300)
    await page.waitForTimeout(100)
  }
  const laterTaskMs = await longest()
  await context.close()
  return { firstViewMs, loadTaskMs, laterTaskMs }
}
