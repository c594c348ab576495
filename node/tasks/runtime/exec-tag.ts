/** A command can outlive its agent, and its children can outlive its timeout. A tag in their environment finds them. */
import { setTimeout as sleep } from 'node:timers/promises'
import { readOrEmpty } from '../../base/attempt.ts'
import { flatMapInSlices } from '../../base/slices.ts'
import { allPids, kill } from './process-identity.ts'

export const tagVariable = 'STARLING_EXEC_ID'
const pollMs = 100
const pollsMax = 100

/** Kills the tagged processes and the groups that they lead. Rejects if one does not end. */
export async function killTagged(tag: string): Promise<void> {
  const entry = `${tagVariable}=${tag}\0`
  for (let polls = 0; polls < pollsMax; polls++) {
    const found = await flatMapInSlices(allPids(), (pid) => {
      if (!readOrEmpty(`/proc/${pid}/environ`).includes(entry)) return []
      for (const target of [-pid, pid]) kill(target, 'SIGKILL')
      return [pid]
    })
    if (found.length === 0) return
    await sleep(pollMs)
  }
  throw new Error('an interrupted command cannot be killed')
}
