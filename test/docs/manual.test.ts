/** The links, job examples and commands of all pages are valid. test/e2e/readme.test.ts runs the first ones. */
import { existsSync, globSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { jobsIn } from '../../node/cli/job-file.ts'
import { check } from '../../protocol/base/schema.ts'
import { submittedJobSchema } from '../../protocol/placement/job/submission.ts'
import { sectionOf } from '../../scripts/trials/disasters/site.ts'
import { commandsIn, faultOfCommand } from './commands.ts'
import { anchorsIn, blocksIn, linksIn, pages, proseOf } from './pages.ts'

const manual = suite('docs/manual')
const none = (faults: string[]) => assert.is(faults.join('\n'), '')

function targetsOf(page: string) {
  return linksIn(page)
    .filter((link) => !/^[a-z]+:/.test(link))
    .map((link) => {
      const [path, anchor] = link.split('#')
      return { link, anchor, file: path === '' ? page : join(dirname(page), path!) }
    })
}

manual('every link and anchor resolves', () => {
  const anchors = new Map(pages.map((page) => [page, anchorsIn(page)]))
  const links = pages.flatMap((page) => targetsOf(page).map((target) => ({ page, ...target })))
  assert.ok(links.length > 300)
  const broken = links.filter(({ file, anchor }) =>
    anchor === undefined ? !existsSync(file) : !anchors.get(file)?.has(anchor),
  )
  none(broken.map(({ page, link }) => `${page}: ${link}`))
})

manual('the index links to every page of the manual', () => {
  const linked = ['docs/README.md', ...targetsOf('docs/README.md').map(({ file }) => file)]
  none(pages.filter((page) => page.startsWith('docs/') && !linked.includes(page)))
})

manual('beside the code there is one map for each top directory', () => {
  const maps = ['node', 'protocol', 'scripts', 'sim', 'test'].map((top) => `${top}/README.md`)
  assert.equal(
    pages.filter((page) => page.includes('/') && !page.startsWith('docs/')),
    maps,
  )
})

manual('every page that the source names exists', () => {
  const sources = globSync('{node,protocol,sim,scripts}/**/*.{ts,tsx,sh,mjs,yaml,tf}')
  const named = sources.flatMap((source) =>
    (readFileSync(source, 'utf8').match(/\bdocs\/[\w/-]+\.md/g) ?? []).map((page) => [
      source,
      page,
    ]),
  )
  assert.ok(named.length > 10)
  none(named.filter(([, page]) => !existsSync(page!)).map((pair) => pair.join(': ')))
})

manual('every source file that a page names exists', () => {
  const path = /`((?:node|protocol|sim|scripts|test)\/[\w./-]+(?:\.\w+|\/))`/g
  const named = pages.flatMap((page) =>
    [...proseOf(page).matchAll(path)].map(([, file]) => [page, file]),
  )
  assert.ok(named.length > 50)
  const exists = ([page, file]) => existsSync(file) || existsSync(join(dirname(page), file))
  none(named.filter((pair) => !exists(pair)).map((pair) => pair.join(': ')))
})

manual('every job example is valid', () => {
  const jobs = pages.flatMap((page) =>
    blocksIn(page, 'yaml')
      .filter((text) => /^id:/m.test(text))
      .flatMap((text) => jobsIn(page, text).map(({ job }) => ({ page, job }))),
  )
  assert.ok(jobs.length > 20)
  none(
    jobs.flatMap(({ page, job }) => {
      const parsed = check(submittedJobSchema, job)
      return parsed.ok ? [] : `${page}, ${job.id}: ${JSON.stringify(parsed.issues)}`
    }),
  )
})

manual('every starling command has a valid command line', async () => {
  const faults: string[] = []
  let count = 0
  for (const page of pages)
    for (const words of blocksIn(page, 'sh').flatMap(commandsIn)) {
      const fault = await faultOfCommand(words)
      if (fault !== undefined) faults.push(`${page}: starling ${words.join(' ')}: ${fault}`)
      count++
    }
  assert.ok(count > 300, `${count} commands`)
  none(faults)
})

manual('a wrong command line is noticed', async () => {
  const script = `starling ps --nonsense | wc -l
    X=$(starling scale web)
    sudo starling apply web.yaml
    scripts/starling sim --nodes 5`
  const faults = await Promise.all(commandsIn(script).map(faultOfCommand))
  assert.is(faults.filter(Boolean).length, 4, faults.join('\n'))
})

manual('the walkthrough of a feature quotes the real source', () => {
  const files = [...globSync('node/features/pools/*.ts'), 'node/agent/features.ts']
  const squeezed = (text: string) => text.replace(/\s+/g, ' ').trim()
  const source = squeezed(files.map((file) => readFileSync(file, 'utf8')).join('\n'))
  const page = readFileSync('docs/internals/contributing.md', 'utf8')
  // e2e/trial-feature runs the example before this heading.
  const quoted = page
    .split('### Routes, conditions and metrics')[1]
    .split('```ts')
    .slice(1)
    .map((rest) => squeezed(rest.split('```')[0]))
  assert.is(quoted.length, 4)
  for (const block of quoted) assert.ok(source.includes(block), block)
})

manual('each section that the trial disasters runs has commands', () => {
  const source = readFileSync('scripts/trials/disasters/trial.ts', 'utf8')
  const followed = [...source.matchAll(/follow\('(.+?)', '(.+?)'/g)]
  assert.ok(followed.length > 0)
  for (const [, page, heading] of followed)
    assert.ok(sectionOf(page, heading).includes('```sh\n'), `${page}: ${heading}`)
})

manual.run()
