/** A job can be stopped through any API, which leaves its definition here. This deletes such definitions. */
import { millisOf } from '../../../../protocol/base/id.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import type { Result } from '../../../base/controller/controller.ts'
import { flatMapInSlices } from '../../../base/slices.ts'
import type { Deletion } from '../../../features/deletions/gate.ts'
import type { Agent } from '../../shared/agent.ts'
import { commandOf } from '../../shared/commit.ts'
import { idInKey, keysOn, put } from './documents.ts'

/** A stopped job can be started again for an hour, and then it finds its document. */
const keptMs = 3_600_000
const shelves = ['app', 'chronos', 'metronome', 'pod'] as const

export async function sweep({ backend, gate }: Pick<Agent, 'backend' | 'gate'>): Promise<Result> {
  const view = backend.view()
  const isOld = (key: string): boolean =>
    millisOf(view.record(key)?.stamp ?? 0) < view.time() - keptMs
  const all = shelves.flatMap((shelf) => keysOn(view, shelf).map((key) => ({ shelf, key })))
  const deletions = await flatMapInSlices(all, ({ shelf, key }): Deletion[] => {
    const name = idInKey(shelf, key)
    const isStillDue = (): boolean =>
      !view.specs(name) && !!view.record(key)?.body && [key, kinds.spec.key(name)].every(isOld)
    // The deletion loses to whatever somebody writes meanwhile.
    const carryOut = async (): Promise<boolean> =>
      (await backend.request(commandOf([{ documents: [put(view, shelf, name, null)] }], true))).ok
    const reason = 'its job was stopped'
    return isStillDue() ? [{ kind: `DC/OS ${shelf}`, name, reason, isStillDue, carryOut }] : []
  })
  return gate.delete(deletions)
}
