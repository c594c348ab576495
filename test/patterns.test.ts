/**
 * A regular expression that goes back over the same signs again and again lets one text hold up an agent. The fuzzer
 * seldom finds such a text, so each expression is analysed. Those that `new RegExp` makes of texts are not seen here.
 */
import { globSync, readFileSync } from 'node:fs'
import { parseAst } from 'rolldown/parseAst'
import { analyse } from 'scslre'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'

const patterns = suite('patterns')

/** These get only short texts. Each is named by its file and its beginning. */
const bounded = ['node/http/yaml.ts /^(.*?(?:[:,-] +']

function literalsIn(node: unknown): RegExp[] {
  if (node instanceof RegExp) return [node]
  return typeof node === 'object' && node !== null ? Object.values(node).flatMap(literalsIn) : []
}

function slowIn(path: string, code: string): string[] {
  return literalsIn(parseAst(code, { lang: path.endsWith('x') ? 'tsx' : 'ts' })).flatMap((each) => {
    const [report] = analyse(each).reports
    return report
      ? [`${path} ${each} is slow for many of ${JSON.stringify(report.character.pick)}`]
      : []
  })
}

patterns('each takes time in proportion to the length of its text', () => {
  const slow = globSync('{protocol,node,sim}/**/*.{ts,tsx}')
    .flatMap((path) => slowIn(path, readFileSync(path, 'utf8')))
    .filter((line) => !bounded.some((each) => line.startsWith(each)))
  assert.equal(slow, [])
})

patterns('the analysis knows a slow one from its mend', () => {
  assert.is(slowIn('a.ts', String.raw`path.replace(/\/+$/, '')`).length, 1)
  assert.is(slowIn('a.ts', String.raw`path.replace(/(?<!\/)\/+$/, '')`).length, 0)
})

patterns.run()
