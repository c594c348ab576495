/** Describes an answer of `/metrics`: the name and type of each metric, and the labels that its series have. */
import { type Entry, entry } from './entry.ts'

export function describeMetrics(text: string): Entry {
  const metrics = new Map<string, Entry>()
  for (const [, name, type] of text.matchAll(/^# TYPE (\w+) (\w+)$/gm))
    metrics.set(name!, entry({ types: [type!] }))
  // Which series Node.js has, as of the kinds of garbage collection, depends on the moment.
  for (const [, name, labels] of text.matchAll(/^(starling_\w+)\{(.*)\} \S+$/gm))
    for (const [, label] of labels!.matchAll(/(\w+)="(?:[^"\\]|\\.)*"/g))
      metrics.get(name!)?.parts.set(`label ${label}`, entry())
  return entry({ flow: 'output' }, metrics)
}
