/**
 * Checks what must hold some time after the last fault. S3: all replicas are equal. S4: each job runs exactly its count
 * of slots, and a deleted job none. And all members agree on who is alive.
 *
 * The last one is a question for each pair of members. In a large cluster only some members, evenly spread, are asked
 * about all others.
 */
import { jobOfRun } from '../../protocol/records/job/job-id.ts'
import type { CheckedCluster, CheckedJob, CheckedMachine, CheckedTask } from './checked.ts'

/** Pairs of members in one check: 1,024 members ask about each other, or 104 of 10,000 ask about all. */
const pairsMax = 1_048_576
/** More than a person reads. */
export const findingsMax = 100

/** Whether a slot of the job is right not to run (waiting.ts). */
export type MayWait = (job: string, slot: number) => boolean

const never: MayWait = () => false

/** Returns what still differs, at most so many findings. The list is empty if the cluster has converged. */
export function divergences(
  cluster: CheckedCluster,
  most = findingsMax,
  mayWait = never,
): string[] {
  const up = cluster.up()
  const first = up[0]
  if (first === undefined) return []
  const found: string[] = []
  for (const finding of allDivergences(cluster, up, first, mayWait)) {
    found.push(finding)
    if (found.length >= most) break
  }
  return found
}

/** Whether all replicas are equal, and the members agree on who is alive. About so many pairs of members are asked. */
export function doMembersAgree(cluster: CheckedCluster, pairs: number): boolean {
  const up = cluster.up()
  const [first] = up
  if (first === undefined) return true
  const differences = [
    () => replicaDivergences(up, first),
    () => membershipDivergences(cluster, up, pairs),
  ]
  return differences.every((find) => find().next().done === true)
}

export function isConverged(cluster: CheckedCluster, mayWait = never): boolean {
  return divergences(cluster, 1, mayWait).length === 0
}

function* allDivergences(
  cluster: CheckedCluster,
  up: readonly CheckedMachine[],
  first: CheckedMachine,
  mayWait: MayWait,
) {
  yield* replicaDivergences(up, first)
  yield* membershipDivergences(cluster, up, pairsMax)
  yield* countDivergences(cluster, first, mayWait)
}

function* replicaDivergences(up: readonly CheckedMachine[], first: CheckedMachine) {
  const root = first.core.view().digest()
  for (const machine of up)
    if (machine.core.view().digest() !== root)
      yield `S3: ${machine.name} has a different state than ${first.name}`
}

function* membershipDivergences(
  { machines }: CheckedCluster,
  up: readonly CheckedMachine[],
  pairs: number,
): Generator<string> {
  for (const machine of witnesses(up, Math.max(1, Math.floor(pairs / machines.length)))) {
    const view = machine.core.view()
    for (const other of machines) {
      const state = view.memberState(other.id)
      if ((state === 'alive') !== other.isUp)
        yield `members: ${machine.name} sees ${other.name} ${state ?? 'not at all'}`
    }
  }
}

/** Returns at most so many of the machines, evenly spread. */
export function witnesses<T>(machines: readonly T[], most: number): T[] {
  if (machines.length <= most) return [...machines]
  return Array.from({ length: most }, (_, i) => machines[Math.floor((i * machines.length) / most)]!)
}

/** A node may lack room for a system job, so this does not require an instance on each. */
function* systemDivergences(
  cluster: CheckedCluster,
  { id, handoff }: CheckedJob,
): Iterable<string> {
  if (handoff !== undefined) yield `S4: ${id} still waits: ${handoff.text}`
  for (const machine of cluster.machines)
    if (machine.runtime.running().filter(({ job }) => job === id).length > 1)
      yield `S4: ${id} runs twice on ${machine.id}`
}

/** An instance that differs in more than its image needs a rollout, which may wait like any placement. */
function* imageDivergences(
  cluster: CheckedCluster,
  { id, activeSpec }: CheckedJob,
  tasks: readonly CheckedTask[],
  mayWait: MayWait,
): Iterable<string> {
  const images = activeSpec?.tasks.map(({ docker }) => docker?.image)
  for (const { allocation, image } of tasks) {
    if (image === undefined || images?.includes(image)) continue
    const needsRollout = cluster
      .up()
      .some(({ core }) => core.view().allocation?.(allocation)?.isCurrent === false)
    if (!needsRollout || !tasks.some(({ slot }) => mayWait(id, slot)))
      yield `S4: ${allocation} still runs the image ${image}`
  }
}

function* countDivergences(cluster: CheckedCluster, witness: CheckedMachine, mayWait: MayWait) {
  const running = new Map<string, CheckedTask[]>()
  for (const machine of cluster.machines)
    for (const task of machine.runtime.running()) {
      const tasks = running.get(task.job)
      if (tasks === undefined) running.set(task.job, [task])
      else tasks.push(task)
    }
  const batches = new Set<string>()
  for (const job of witness.core.view().jobs()) {
    if (job.spec.type === 'batch') batches.add(job.id)
    const tasks = running.get(job.id) ?? []
    const slots = new Set(tasks.map((task) => task.slot))
    running.delete(job.id)
    if (job.spec.type === 'system') yield* systemDivergences(cluster, job)
    if (job.spec.type !== 'service') continue
    yield* imageDivergences(cluster, job, tasks, mayWait)
    const isTooMany = tasks.length > slots.size || tasks.some(({ slot }) => slot >= job.count)
    const wanted = Array.from({ length: job.count }, (_, slot) => slot)
    if (isTooMany || wanted.some((slot) => !slots.has(slot) && !mayWait(job.id, slot)))
      yield `S4: ${job.id} runs ${tasks.length} tasks in ${slots.size} of ${job.count} slots`
  }
  // The runs of a schedule are not listed as jobs.
  for (const [job, tasks] of running)
    if (!batches.has(jobOfRun(job))) yield `S4: deleted ${job} runs ${tasks.length} tasks`
}
