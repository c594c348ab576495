/** The events of the group `events.k8s.io` are those of the core group, with other names for some fields. */
import type { KubeObject } from '../objects/object.ts'

const newNames = new Map([
  ['involvedObject', 'regarding'],
  ['message', 'note'],
  ['reportingComponent', 'reportingController'],
  ['source', 'deprecatedSource'],
  ['firstTimestamp', 'deprecatedFirstTimestamp'],
  ['lastTimestamp', 'deprecatedLastTimestamp'],
  ['count', 'deprecatedCount'],
])
const coreNames = new Map([...newNames].map(([core, name]) => [name, core]))

export function toNewEvent(event: KubeObject): KubeObject {
  return renamed(event, newNames)
}

export function fromNewEvent(event: KubeObject): KubeObject {
  return renamed(event, coreNames)
}

/** Takes a path of a field selector in the core group. */
export function newEventField(path: string): string {
  return path.replace(/^\w+/, (first) => newNames.get(first) ?? first)
}

function renamed(event: KubeObject, names: ReadonlyMap<string, string>): KubeObject {
  const entries = Object.entries(event).map(([name, value]) => [names.get(name) ?? name, value])
  return Object.fromEntries(entries)
}
