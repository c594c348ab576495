/** Parses the what-if options of `starling sim --from`. A mistake in one is a UsageError of one line. */
import { parseChange, WrongWords } from '../../protocol/contract/change-words.ts'
import { unknownNames } from '../../protocol/contract/named-in-changes.ts'
import type { Snapshot } from '../../protocol/contract/snapshot.ts'
import type { Change } from '../../protocol/contract/what-if.ts'
import { kinds } from '../../protocol/records/kinds.ts'
import { readChangesFile } from '../what-if/changes-file.ts'
import { readJobFile } from '../what-if/job-file.ts'
import { nodeBodies } from '../what-if/restore.ts'
import { UsageError } from './usage.ts'

export const actNames = [
  'kill',
  'power-off',
  'drain',
  'add',
  'scale',
  'stop',
  'deploy',
  'rebalance',
  'changes',
] as const
export type ActName = (typeof actNames)[number]

/** A what-if option as it was given, such as `--kill n3`. */
export interface ActWords {
  readonly name: ActName
  readonly value: string
}

export function isActName(name: string): name is ActName {
  return (actNames as readonly string[]).includes(name)
}

/** Most options are one change. `--changes` names a file of them. */
export function parseAct({ name, value }: ActWords): readonly Change[] {
  return name === 'changes' ? readChangesFile(value) : [parseOption(name, value)]
}

function parseOption(name: Change['type'], value: string): Change {
  if (name === 'deploy') return { type: 'deploy', spec: readJobFile(value) }
  try {
    return parseChange(name, value)
  } catch (error) {
    throw error instanceof WrongWords ? new UsageError(`--${name}: ${error.message}`) : error
  }
}

/** Checks that the nodes and jobs named by each act exist when its turn comes. */
export function checkActs(acts: readonly Change[], snapshot: Snapshot, file: string): void {
  const present = { nodes: nodeNames(snapshot), jobs: jobIds(snapshot), place: file }
  for (const { path, message } of unknownNames(acts, present)) {
    const [, index] = /(\d+)/.exec(path)!
    throw new UsageError(`--${acts[Number(index)]!.type}: ${message}`)
  }
}

/** The name and the id of each node that is alive. */
function nodeNames({ nodes, records }: Snapshot): string[][] {
  const bodies = nodeBodies(records)
  return nodes
    .filter(({ state }) => state === 'alive' || state === 'suspect')
    .map(({ id }) => [bodies.get(id)?.name ?? id, id])
}

/** The ids of the jobs that are not deleted. The newest version of a job comes first in the snapshot. */
function jobIds({ records }: Snapshot): string[] {
  const seen = new Map<string, boolean>()
  for (const { key, body } of records) {
    if (!kinds.spec.isKindOf(key)) continue
    const [id] = kinds.spec.idsOf(key)
    if (!seen.has(id)) seen.set(id, body !== null)
  }
  return [...seen].flatMap(([id, isThere]) => (isThere ? [id] : []))
}
