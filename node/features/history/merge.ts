/** Combines what several agents have stored into one history, and finds the times that it does not cover. */
import type { PublicEvent } from '../../api/cluster/event-feed.ts'
import type { Entry, Gap, History, Part } from './shapes.ts'

interface Range {
  readonly from: number
  readonly to: number
}

/** Equal events that two agents see within this time are one, even if their keys differ. */
const sameWithinMs = 10_000
/** Spans grow in steps of a second, so shorter gaps mean nothing. */
const gapMinMs = 2000

/** `own` is the part of the id that this agent's event stream uses. Its ids are preferred, because they resume it. */
export function mergeParts(
  parts: readonly Part[],
  { from, to }: Range,
  tail: number,
  own: string,
): History {
  const all = withoutDuplicates(
    parts.flatMap(({ entries }) => entries),
    own,
  ).filter(({ at }) => at >= from)
  const items = tail === 0 ? [] : all.slice(-tail)
  const hasOlder = all.length > tail
  const shown = { from: hasOlder ? (items[0]?.at ?? to) : from, to }
  return { items, hasOlder, gaps: gapsIn(parts, shown) }
}

export function byTime({ event: a }: Entry, { event: b }: Entry): number {
  return a.at - b.at || a.id.length - b.id.length || (a.id < b.id ? -1 : 1)
}

/** What an event says, without the fields that depend on who saw it. */
export function contentOf(event: PublicEvent): string {
  if (event.type === 'member-changed')
    return `${event.nodeId} ${event.state} ${event.state === 'alive' && event.previous === 'suspect'}`
  const { id: _id, at: _at, node: _node, winnerNode: _winner, cause: _cause, ...fields } = event
  return JSON.stringify(Object.entries(fields).sort(([a], [b]) => (a < b ? -1 : 1)))
}

interface Occurrence {
  event: PublicEvent
  readonly key: string | undefined
  /** What one run of an agent has seen twice has happened twice. */
  readonly seenBy: Set<string>
}

function withoutDuplicates(entries: readonly Entry[], own: string): PublicEvent[] {
  const byId = new Map(entries.map((entry) => [entry.event.id, entry]))
  const byContent = new Map<string, Occurrence[]>()
  const all: Occurrence[] = []
  for (const { event, key } of [...byId.values()].sort(byTime)) {
    const observer = event.id.split('.')[0]!
    const content = contentOf(event)
    const equal = byContent.get(content) ?? []
    byContent.set(content, equal)
    const same =
      equal.find((each) => key !== undefined && each.key === key && !each.seenBy.has(observer)) ??
      equal.find((each) => event.at - each.event.at <= sameWithinMs && !each.seenBy.has(observer))
    if (same === undefined) {
      const first = { event, key, seenBy: new Set([observer]) }
      equal.push(first)
      all.push(first)
      continue
    }
    same.seenBy.add(observer)
    if (observer === own) same.event = { ...same.event, id: event.id }
  }
  return all.map(({ event }) => event)
}

/** Each time gets the worst code that applies to it. */
export function gapsIn(parts: readonly Part[], range: Range): Gap[] {
  const archived = (part: Part, after: number): Range[] =>
    part.spans
      .filter(({ archives }) => archives.includes(part.member))
      .map(({ from, to }) => ({ from: Math.max(from, after), to }))
  const levels: [Gap['code'], (part: Part) => readonly Range[]][] = [
    ['not-recorded', (part) => part.spans],
    ['no-archive', (part) => archived(part, 0)],
    ['dropped', (part) => archived(part, part.dropped.important)],
    ['routine-dropped', (part) => archived(part, part.dropped.routine)],
  ]
  const gaps: Gap[] = []
  for (const [code, covered] of levels)
    for (const rest of subtract(range, [...parts.flatMap(covered), ...gaps]))
      gaps.push({ ...rest, code })
  return gaps.filter(({ from, to }) => to - from >= gapMinMs).sort((a, b) => a.from - b.from)
}

function subtract(range: Range, covered: readonly Range[]): Range[] {
  const rest: Range[] = []
  let { from } = range
  for (const each of covered.toSorted((a, b) => a.from - b.from)) {
    if (each.to <= each.from || each.from >= range.to) continue
    if (each.from > from) rest.push({ from, to: each.from })
    from = Math.max(from, each.to)
  }
  return from < range.to ? [...rest, { from, to: range.to }] : rest
}
