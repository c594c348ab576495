/** A cluster runs eight days ago, six days ago and today, with libfaketime. Only the last seven days are kept. */
import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Failures } from '../../node/api/cluster/failure-counts.ts'
import type { History } from '../../node/features/history/shapes.ts'
import { type LocalAgent, LocalCluster, until } from '../../scripts/cluster/cluster.ts'
import { said, starling } from '../../scripts/testbed/client/command-line.ts'
import { skipIf } from '../skip.ts'

const [library] = globSync('/usr/lib/*/faketime/libfaketimeMT.so.1')
const missing = library === undefined && 'it needs libfaketime'
const expiry = skipIf(missing, suite('e2e/event-expiry'))
const boundMs = 40_000
const dayMs = 86_400_000
let cluster: LocalCluster
const clockFile = (): string => join(cluster.directory, 'clock')

function onDisk({ data }: LocalAgent): string {
  const read = (file: string): string => {
    try {
      return readFileSync(file, 'utf8')
    } catch {
      return '' // It has just expired.
    }
  }
  return globSync(join(data, 'history/*.{json,jsonl}')).map(read).join('\n')
}

/** The ages in days of the failures that the agent has stored counts of. */
function countedOnDisk({ data }: LocalAgent): number[] {
  return agesOf(JSON.parse(readFileSync(join(data, 'history/summary.json'), 'utf8')))
}

function agesOf({ periods }: Pick<Failures, 'periods'>): number[] {
  const failed = periods.filter(({ failures }) => failures > 0)
  return failed.map(({ from }) => Math.round((Date.now() - from) / dayMs))
}

async function fail(id: string): Promise<void> {
  const tasks = [
    { name: 'main', process: { command: ['sh', '-c', `echo "end of ${id}"; exit 3`] } },
  ]
  const job = { id, type: 'batch', restart: { attempts: 0 }, tasks }
  assert.ok((await cluster.agents[0]!.request('POST', '/v1/jobs', job)).ok)
  const isStored = (agent: LocalAgent): boolean => onDisk(agent).includes(`["end of ${id}"]`)
  await until(() => cluster.agents.every(isStored), `all have the failure of ${id}`, boundMs)
}

async function restartAll(daysAgo: number): Promise<void> {
  await Promise.all(cluster.agents.map((agent) => agent.terminate()))
  writeFileSync(clockFile(), `-${daysAgo}d`)
  for (const agent of cluster.agents) agent.start()
  await cluster.whole()
}

expiry.before(async () => {
  cluster = new LocalCluster({ agents: 3 })
  writeFileSync(clockFile(), '-8d')
  const env = {
    LD_PRELOAD: library,
    FAKETIME_TIMESTAMP_FILE: clockFile(),
    FAKETIME_DONT_FAKE_MONOTONIC: '1',
  }
  for (let i = 0; i < 3; i++) await cluster.add([], env)
  await cluster.whole()
  await fail('eight-days')
  await restartAll(6)
  await fail('six-days')
})
expiry.after(() => cluster?.stop())

expiry('after two days and a restart of all nodes, both failures are there', async () => {
  for (const agent of cluster.agents) {
    const { items } = await agent.get<History>('/v1/history?type=task-failed')
    assert.equal(
      items.map(({ job }) => job),
      ['eight-days', 'six-days'],
    )
    assert.equal(agesOf(await agent.get<Failures>('/v1/failures?since=7d')), [8, 6])
  }
})

expiry('after eight days the first failure is gone, also from disk', async () => {
  await restartAll(0)
  const isExpired = (agent: LocalAgent): boolean =>
    !onDisk(agent).includes('end of eight-days') && !countedOnDisk(agent).includes(8)
  await until(() => cluster.agents.every(isExpired), 'the expiry', boundMs)
  for (const agent of cluster.agents) {
    const { items } = await agent.get<History>('/v1/history?since=30d')
    const ages = new Set(items.map(({ at }) => Math.round((Date.now() - at) / dayMs)))
    assert.equal([...ages], [6, 0])
    assert.equal(
      items.filter(({ type }) => type === 'task-failed').map(({ job }) => job),
      ['six-days'],
    )
    assert.equal(agesOf(await agent.get<Failures>('/v1/failures?since=7d')), [6])
    assert.equal(countedOnDisk(agent), [6])
    const files = globSync('*.jsonl', { cwd: join(agent.data, 'history') })
    assert.ok(files.every((name) => Number(name.split('.')[1]) > Date.now() - 7 * dayMs))
  }
  const [first] = cluster.agents
  assert.match(await said(first!, 'events --job six-days'), '    | end of six-days')
  assert.not.match((await starling(first!, 'events --since 30d')).out, 'end of eight-days')
})

expiry.run()
