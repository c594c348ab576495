/** Reads the production guide. The first line of each code block names its machines or its file. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../../cluster/checkout.ts'

export interface PageCommand {
  readonly machine: string
  readonly line: string
}

const page = readFileSync(join(root, 'docs/guides/production.md'), 'utf8')

/** Returns the commands of each block below the headings that match, once for each machine. */
export function blocksUnder(heading: RegExp): PageCommand[][] {
  const sections = page.split('\n## ').filter((each) => heading.test(each.split('\n')[0]!))
  assert.ok(sections.length > 0, `the guide has no heading ${heading}`)
  return [...sections.join('\n').matchAll(/^```sh\n(.*?)\n```/gms)].map(([, block]) => {
    const [first, ...lines] = block!.replace(/\\\n */g, '').split('\n')
    assert.match(first!, /^# On /)
    const machines = first!.slice('# On '.length).split(/, | and /)
    return machines.flatMap((machine) => lines.map((line) => ({ machine, line })))
  })
}

export function fileNamed(name: string): string {
  const start = page.indexOf(`\n# ${name}\n`)
  assert.ok(start >= 0, `the guide has no file ${name}`)
  return page.slice(start + 1, page.indexOf('```', start))
}
