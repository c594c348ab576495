/**
 * Writes metrics with the same labels from one list of things, in the text format of Prometheus. prom-client would
 * keep an object for each series and format its labels each time, which blocks the event loop with thousands of jobs.
 */

export type Labels = { readonly [name: string]: string | number }

export interface Figure<T> {
  readonly name: string
  readonly help: string
  /** It only grows, until what it counts begins anew. */
  readonly isCounter?: true
  /** Undefined where the thing has no such figure. */
  read(thing: T): number | undefined
}

/** Returns the lines of each figure as one text. Things with equal labels are added up. */
export function writeFamily<T>(
  things: readonly T[],
  labelsOf: (thing: T) => Labels,
  figures: readonly Figure<T>[],
): string[] {
  const series = Map.groupBy(things, (thing) => writeLabels(labelsOf(thing)))
  return figures.map((figure) => {
    const name = `starling_${figure.name}`
    const type = figure.isCounter ? 'counter' : 'gauge'
    const lines = [`# HELP ${name} ${figure.help}`, `# TYPE ${name} ${type}`]
    for (const [labels, alike] of series) {
      const amount = sumOf(alike, figure)
      if (amount !== undefined) lines.push(`${name}${labels && `{${labels}}`} ${amount}`)
    }
    return lines.join('\n')
  })
}

function sumOf<T>(things: readonly T[], figure: Figure<T>): number | undefined {
  let sum: number | undefined
  for (const thing of things) {
    const amount = figure.read(thing)
    if (amount !== undefined) sum = (sum ?? 0) + amount
  }
  return sum
}

export function writeLabels(labels: Labels): string {
  const escaped = (value: string): string => value.replace(/["\\]/g, '\\$&').replaceAll('\n', '\\n')
  return Object.entries(labels)
    .map(([name, value]) => `${name}="${escaped(String(value))}"`)
    .join(',')
}
