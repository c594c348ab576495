/** Begins the core of an agent from its journal, while the flight recorder looks on. */
import { randomInt } from 'node:crypto'
import { type Core, createCore } from '../../protocol/core.ts'
import { saltWrite } from '../../protocol/epoch.ts'
import type { NodeBody } from '../../protocol/records/node.ts'
import { setAsideWrite } from '../../protocol/replication/set-aside.ts'
import type { Recorder } from '../cluster/recorder.ts'
import type { DataDirectory } from '../data/data-directory.ts'
import type { Settings } from './settings.ts'

export function beginCore(
  { protocol, record }: Pick<Settings, 'protocol' | 'record'>,
  { identity, entries, setAside }: DataDirectory,
  node: NodeBody,
  recorder: Recorder,
): Core {
  const journal = [
    ...entries,
    saltWrite(randomInt(2 ** 31)),
    ...setAside.records.map(setAsideWrite),
  ]
  const { self, seal } = identity
  const init = { config: protocol, self, seed: randomInt(2 ** 32), node, news: 'all' } as const
  recorder.begin(init, journal, record)
  return createCore({ ...init, seal: recorder.watch(seal), journal })
}
