/** Finds the instance that a command is about, by its id or by its job and slot. */
import { InvalidArgumentError } from 'commander'
import type { Allocation } from '../../api/allocations.ts'
import type { Client } from '../../client/client.ts'
import { CommandFailure } from '../../client/failure.ts'
import { jobPath } from '../names.ts'

/** An id of an allocation ends with a slot and eight digits. */
export function isAllocationId(target: string): boolean {
  return /\.[0-9]+\.[0-9a-f]{8}$/.test(target)
}

export async function findInstance(
  client: Client,
  target: string,
  slot: number | undefined,
): Promise<Pick<Allocation, 'id'>> {
  if (isAllocationId(target)) {
    if (slot === undefined) return { id: target }
    throw new InvalidArgumentError(`${target} is one allocation, so it needs no instance index`)
  }
  const all = await client.list<Allocation>(`${jobPath(target)}/allocations`)
  const running = all.filter(
    (each) => each.state === 'running' && (slot === undefined || each.slot === slot),
  )
  const found = running.find(({ healthy }) => healthy) ?? running[0]
  if (found !== undefined) return found
  const what = slot === undefined ? target : `instance ${slot} of ${target}`
  throw new CommandFailure(`${what} is not running; see \`starling status ${target}\``)
}
