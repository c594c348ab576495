/** Lets a real agent of a release store the workload, and keeps its data directory, key file, snapshot and backup. */
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { decodeValue } from '../../../node/cluster/storage/database.ts'
import { readable } from '../../../node/cluster/storage/leveldb/inspect.ts'
import { tallyKey } from '../../../node/cluster/storage/tally.ts'
import type { StoreWrite } from '../../../protocol/contract/effect.ts'
import { type LocalAgent, LocalCluster, until } from '../../cluster/cluster.ts'
import { type Answers, answersOf } from './answers.ts'
import { configMap, jobs, linesAfter, linesBefore } from './workload.ts'

export interface Recorded extends Answers {
  /** Unix time in milliseconds when the agent had stopped. */
  readonly at: number
}

/** No other test uses these ports, so the tasks get them again when the directory is opened. */
const flags = ['--on-stop', 'keep', '--ports', '11500-11599']
const settleMs = 60_000
/** An agent makes these again, and they are large. */
const leftOut = ['n1/reserve', 'n1/flight', 'n1/files-process.mjs', 'n1/journal/LOG*']

/** Writes `data.tar.gz` and `answers.json` into the directory. Resolves with the entries of the journal. */
export async function recordDirectory(checkout: string, directory: string): Promise<StoreWrite[]> {
  const program = join(checkout, 'scripts/starling')
  const cluster = new LocalCluster({ agents: 1, program, flags })
  try {
    // The directory keeps the environment of its tasks.
    const agent = await cluster.add([], { PATH: '/usr/bin:/bin' })
    await cluster.whole()
    const run = (line: string): void => {
      const words = [...line.split(' '), '--api', agent.api]
      const { status } = spawnSync(program, words, { cwd: cluster.directory, timeout: settleMs })
      if (status !== 0) process.stderr.write(`left out: starling ${line}\n`)
    }
    writeFileSync(join(cluster.directory, 'text'), 'open-sesame')
    await store(agent, run)
    const answers = await answersOf(agent)
    for (const line of ['snapshot -o snapshot.json', 'backup backup.tar']) run(line)
    await agent.terminate()
    agent.killTasks()
    const recorded: Recorded = { at: Date.now(), ...answers }
    writeFileSync(join(directory, 'answers.json'), `${JSON.stringify(recorded, undefined, 1)}\n`)
    pack(cluster.directory, join(directory, 'data.tar.gz'))
    const entries = [...readable(join(agent.data, 'journal'))].filter(([key]) => key !== tallyKey)
    return entries.map(([key, bytes]) => ({ key, value: decodeValue(bytes)! }))
  } finally {
    await cluster.stop()
  }
}

async function store(agent: LocalAgent, run: (line: string) => void): Promise<void> {
  for (const line of linesBefore) run(line)
  await agent.request('POST', configMap.path, configMap.object)
  for (const job of jobs)
    if (!(await agent.request('POST', '/v1/jobs', job)).ok)
      process.stderr.write(`left out: the job ${job.id}\n`)
  for (const line of linesAfter) run(line)
  const isSettled = async (): Promise<boolean> => {
    const { items } = await agent.get<{ items: JobState[] }>('/v1/jobs')
    const states = await Promise.all(items.map((job) => isAtRest(agent, job)))
    const { logs } = await answersOf(agent)
    return !states.includes(false) && Object.values(logs).every((lines) => lines.length > 0)
  }
  await until(isSettled, 'the jobs are at rest', settleMs, 500)
}

interface JobState {
  readonly id: string
  readonly state: string
  readonly count: number
  readonly running: number
}

async function isAtRest(
  agent: LocalAgent,
  { id, state, count, running }: JobState,
): Promise<boolean> {
  if (id === 'mounted' || id === 'yearly') return true
  if (id === 'finished') return state === 'complete'
  const path = `/v1/jobs/${encodeURIComponent(id)}/allocations`
  const { items } = await agent.get<{ items: { healthy: boolean; proven?: boolean }[] }>(path)
  return running >= Math.max(count, 1) && items.every(({ healthy, proven }) => proven ?? healthy)
}

function pack(from: string, archive: string): void {
  const names = ['n1', 'cluster.key', 'snapshot.json', 'backup.tar']
  const options = ['--sort=name', '--owner=0', '--group=0', '--numeric-owner']
  const excluded = leftOut.map((path) => `--exclude=${path}`)
  const present = names.filter((name) => existsSync(join(from, name)))
  execFileSync('tar', ['-czf', archive, ...options, ...excluded, ...present], { cwd: from })
}
