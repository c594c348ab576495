/**
 * Checks that quorum requests to five real agents are linearizable under faults. The same checker must reject the
 * history of a release without quorum requests, which shows that the trial can fail.
 */
import { randomInt } from 'node:crypto'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { program, root } from '../../cluster/checkout.ts'
import { until } from '../../cluster/cluster.ts'
import { buildCommit } from '../../cluster/earlier-commit.ts'
import { whyNoNetBed } from '../../testbed/netbed.ts'
import { FaultBed, machines } from './bed.ts'
import { buildChecker, check, type Verdict } from './checker.ts'
import { Clients, keys } from './clients.ts'
import { agentFaults, inTurn, networkFaults, shuffled } from './faults.ts'
import { jobLabels, quorumVariables, type Storage } from './registers.ts'

const releaseWithoutQuorum = '5cfa0ea0'
const recoveryMs = 120_000
const indexes = Array.from({ length: machines }, (_, index) => index)

interface Run {
  readonly name: string
  readonly program: string
  readonly storage: Storage
  readonly minutes: number
  readonly expected: Verdict
}

/** Each line begins with the time of the history, in milliseconds. */
function say(line: string): void {
  process.stdout.write(`${performance.now().toFixed(0).padStart(7)}  ${line}\n`)
}

export async function tryLinearizable(minutes: number): Promise<boolean> {
  const obstacle = whyNoNetBed()
  if (obstacle !== undefined) throw new Error(obstacle)
  const checker = buildChecker()
  const only = new RegExp(process.env.ONLY ?? '')
  const results: boolean[] = []
  if (only.test('current')) {
    const storage = quorumVariables
    const run: Run = { name: 'current', program, storage, minutes, expected: 'linearizable' }
    results.push(await judge(run, checker))
  }
  if (only.test('earlier')) results.push(await judgeEarlierRelease(checker))
  return results.length > 0 && results.every(Boolean)
}

async function judgeEarlierRelease(checker: string): Promise<boolean> {
  const directory = mkdtempSync(join(tmpdir(), 'starling-earlier-'))
  try {
    const run: Run = {
      name: 'earlier',
      program: buildCommit(releaseWithoutQuorum, directory),
      storage: jobLabels,
      minutes: 0.5,
      expected: 'not linearizable',
    }
    return await judge(run, checker)
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
}

async function judge(run: Run, checker: string): Promise<boolean> {
  const directory = join(root, '.starling/linearizable', run.name)
  mkdirSync(directory, { recursive: true })
  const history = join(directory, 'history.jsonl')
  const bed = new FaultBed(run.program)
  const clients = new Clients(bed.cluster, run.storage, history)
  const problems: string[] = []
  try {
    await bed.start()
    await recover(bed, clients)
    clients.start()
    await injectFaults(bed, clients, run.minutes)
  } catch (error) {
    problems.push((error as Error).message)
  } finally {
    await clients.stop()
    await Promise.all(bed.cluster.agents.map((agent) => agent.kill()))
    bed.saveLogs(directory)
    await bed.stop()
  }
  for (const [answer, count] of [...clients.answers].sort()) say(`${count} × ${answer}`)
  if (run.expected === 'linearizable' && clients.unexpected > 0)
    problems.push(`${clients.unexpected} unexpected answers`)
  const verdict = check(checker, history)
  if (verdict !== run.expected) problems.push(`the history should be ${run.expected}`)
  say(`${run.name} release: ${verdict}. The history and the logs are in ${directory}`)
  for (const problem of problems) say(`FAILED: ${problem}`)
  return problems.length === 0
}

async function injectFaults(bed: FaultBed, clients: Clients, minutes: number): Promise<void> {
  const endsAt = performance.now() + minutes * 60_000
  const [ofNetwork, ofAgents] = [inTurn(networkFaults), inTurn(agentFaults)]
  while (performance.now() < endsAt) {
    const changes = clients.changes
    const round = [ofNetwork.next().value, ofAgents.next().value].map(async ([name, fault]) => {
      await sleep(randomInt(3000))
      const order = shuffled(indexes)
      const lastsMs = randomInt(3000, 15_000)
      say(`${name}, for ${lastsMs} ms, in the order ${order.map((i) => `n${i + 1}`).join(' ')}`)
      await fault(bed, order, lastsMs)
    })
    await Promise.all(round)
    const during = clients.changes - changes
    const tookMs = await recover(bed, clients)
    say(`  ${during} changes meanwhile; all agents answer again after ${tookMs.toFixed(0)} ms`)
    const recovered = clients.changes
    await until(() => clients.changes >= recovered + 20, 'changes succeed again', recoveryMs)
  }
}

/** Waits until each agent has answered a read of each key. An agent that only refuses would be linearizable, too. */
async function recover(bed: FaultBed, clients: Clients): Promise<number> {
  const startedAt = performance.now()
  for (const [index, agent] of bed.cluster.agents.entries())
    for (const key of keys) {
      const answers = (): Promise<boolean> => {
        if (!agent.isRunning) throw new Error(`${agent.name} ended: ${agent.log().slice(-500)}`)
        return clients.probe(index, key)
      }
      await until(answers, `${agent.name} answers a read of ${key}`, recoveryMs, 200)
    }
  return performance.now() - startedAt
}
