/** Marathon's selectors of labels: `a, b==1, c!=2, d in (x, y), e notin (z)`. A backslash protects any other sign. */
import { Refusal } from '../../shared/refusal.ts'
import type { Labels } from '../schema/parts.ts'

const term = String.raw`(?:\\.|[\w.-])+`
const condition = new RegExp(
  String.raw`\s*(${term})(?:\s*(==|!=)\s*(${term})|\s+(in|notin)\s*\(((?:\\.|[^)\\])*)\))?\s*(?:,|$)`,
  'y',
)

function plain(text: string): string {
  return text.replace(/\\(.)/g, '$1')
}

/** Each condition also asks that the label is there, as it does in Marathon. */
export function selectorOf(text: string): (labels: Labels) => boolean {
  const tests: ((labels: Labels) => boolean)[] = []
  for (let at = 0; at < text.length; at = condition.lastIndex) {
    condition.lastIndex = at
    const [, key, sign, value, word, set] = condition.exec(text) ?? []
    if (key === undefined)
      throw new Refusal(400, 'The parameter label must be like `a, b==1, c in (x, y)`.')
    const name = plain(key)
    const values = [...((value ?? set)?.match(new RegExp(term, 'g')) ?? [])].map(plain)
    const isWanted = sign === '==' || word === 'in'
    tests.push(
      (labels) => Object.hasOwn(labels, name) && values.includes(labels[name]!) === isWanted,
    )
  }
  return (labels) => tests.every((test) => test(labels))
}
