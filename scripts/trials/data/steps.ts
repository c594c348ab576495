/** What happens to the cluster during the trial of the packages for data. */

import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { type LocalAgent, until } from '../../cluster/cluster.ts'
import { frugalJava } from '../../cluster/frugal-java.ts'
import { processesWithin } from '../../cluster/task-processes.ts'
import { type AllocationShape, runningOf } from '../../testbed/client/shapes.ts'
import type { Client } from '../client.ts'
import { type Bed, eventually, mounts, patience, type System } from './bed.ts'

async function list<T>({ first }: Bed, what: string): Promise<T[]> {
  return (await first.get<{ items?: T[] }>(`/v1/${what}?limit=1000`)).items ?? []
}

export async function install(
  bed: Bed,
  name: string,
  { options, masterOn }: System,
): Promise<void> {
  const others = bed.cluster.agents.filter((_, i) => masterOn !== undefined && i !== masterOn)
  for (const each of others) await bed.say(`cordon ${each.name}`)
  const uncordon = async () => {
    await eventually(
      async () => (await list(bed, `jobs/${name}/allocations`)).length > 0,
      `${name} is placed`,
    )
    for (const each of others) await bed.say(`uncordon ${each.name}`)
  }
  const sets = Object.entries({ ...options, java: frugalJava }).map(
    ([option, value]) => `--set '${option}=${value}'`,
  )
  await Promise.all([bed.say(`install ${name} ${sets.join(' ')} ${patience}`), uncordon()])
}

export async function upgrade(bed: Bed, name: string, system: System): Promise<void> {
  const running = async () =>
    (await list<AllocationShape>(bed, 'allocations'))
      .filter(
        ({ job, state }) => job.startsWith(name) && job !== 'hdfs-mount' && state === 'running',
      )
      .map(({ id }) => id)
  const before = await running()
  await bed.say(`install ${name} --upgrade --yes ${system.upgrade} ${patience}`)
  assert.equal((await running()).filter((id) => before.includes(id)).join(), '')
}

/** Each job has as many instances as it should, and they have been healthy for as long as it asks. */
async function allAreWhole(bed: Bed, last: LocalAgent): Promise<void> {
  type Job = { spec: { type: string }; count: number; proven: number }
  const isWhole = ({ spec, count, proven }: Job) => spec.type !== 'service' || proven === count
  const hasData = async () =>
    (await runningOf(bed.first, 'hdfs-data')).some(
      ({ node, healthy }) => healthy && node === last.name,
    )
  await eventually(
    async () => (await hasData()) && (await list<Job>(bed, 'jobs')).every(isWhole),
    'all jobs are whole',
  )
}

/** Its cable is pulled first, because a dead machine does not even refuse connections. */
export async function kill(bed: Bed, victim: LocalAgent): Promise<void> {
  bed.network.part(bed.cluster.agents.indexOf(victim) + 1)
  await victim.killMachine()
}

export async function bringBack(bed: Bed, victim: LocalAgent): Promise<void> {
  await bed.cluster.whole()
  bed.network.heal()
  victim.start()
  await bed.cluster.whole()
  await allAreWhole(bed, victim)
}

export async function replace(bed: Bed, victim: LocalAgent): Promise<void> {
  await bed.addMachine()
  for (const { id, node } of await bed.volumes())
    if (node === victim.name) await bed.say(`volume delete ${id} --force --yes`)
  await allAreWhole(bed, bed.cluster.agents.at(-1)!)
}

export async function uninstall(bed: Bed, names: readonly string[]): Promise<void> {
  const volumes = async () => (await bed.volumes()).map(({ id }) => id).sort()
  const before = await volumes()
  for (const name of names.toReversed()) await bed.say(`uninstall ${name} --wait ${patience}`)
  await bed.say('stop web --wait')
  const jobs = (await list<{ id: string }>(bed, 'jobs')).map(({ id }) => id)
  assert.deepEqual([jobs, await list(bed, 'services')], [[], []])
  const isIdle = ({ data }: LocalAgent) => processesWithin(data).length === 0
  await until(() => bed.cluster.agents.every(isIdle), 'no process is left', 60_000)
  assert.deepEqual(await volumes(), before)
  for (const { name } of bed.cluster.running) assert.ok(!existsSync(join(mounts, name)))
}

export async function writesAgain(client: Client): Promise<void> {
  const { confirmed } = client
  await eventually(() => client.confirmed > confirmed + 5, 'the client writes')
}
