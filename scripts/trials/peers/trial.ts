/** Makes each attack on one of two real agents, and watches its memory, its API, its task and its standing. */
import { readFileSync, writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { type LocalAgent, LocalCluster, until } from '../../cluster/cluster.ts'
import { type Attack, Attacker } from './attacker.ts'
import { attacks } from './attacks.ts'
import { survivePoison } from './poison.ts'

const memoryMaxMiB = 300
/** An attack is called off here, so that a failure does not exhaust the machine. */
const callOffMiB = 800

export async function tryPeers(): Promise<boolean> {
  const isChosen = (name: string) => new RegExp(process.env.ONLY ?? '').test(name)
  const chosen = attacks.filter(({ name }) => isChosen(name))
  let cluster: LocalCluster | undefined
  let passed = 0
  for (const attack of chosen) {
    cluster ??= await startCluster()
    const isPassed = await judge(attack, cluster)
    if (isPassed) passed++
    if (isPassed && !attack.leavesTraces) continue
    cluster.endAtOnce()
    cluster = undefined
  }
  await cluster?.stop()
  process.stdout.write(`${passed} of ${chosen.length} attacks were withstood\n`)
  if (isChosen('a poisoned record')) {
    const crashes = (await survivePoison(3)).join(', ')
    process.stdout.write(
      `three agents have set a poisoned record aside, after ${crashes} crashes\n`,
    )
  }
  return passed === chosen.length
}

async function startCluster(): Promise<LocalCluster> {
  const cluster = await LocalCluster.start({ agents: 2 })
  const tasks = [{ name: 'main', process: { command: ['sleep', '3600'] } }]
  await cluster.agents[0]!.request('POST', '/v1/jobs', { id: 'steady', type: 'system', tasks })
  const runs = () => cluster.agents.every((agent) => agent.taskPids().length > 0)
  await until(runs, 'each agent runs a task', 60_000)
  return cluster
}

async function judge(attack: Attack, cluster: LocalCluster): Promise<boolean> {
  const [victim, witness] = cluster.agents as [LocalAgent, LocalAgent]
  const tasks = victim.taskPids().join()
  const attacker = await Attacker.create(victim, cluster.keyFile)
  const stopWatching = watch(attacker)
  const failures: string[] = []
  const note = (error: Error) => void failures.push(error.message)
  await attack.run(attacker).catch(note)
  await attacker.stop()
  if (victim.isRunning && !attacker.isCalledOff) await takesWrites(victim, witness).catch(note)
  const { peakMiB, slowestMs } = await stopWatching()
  if (!victim.isRunning) failures.push(`the agent has ended: ${victim.log().slice(-1500)}`)
  if (peakMiB >= memoryMaxMiB) failures.push('it takes too much memory')
  if (victim.taskPids().join() !== tasks) failures.push('its task was stopped')
  if (witness.log().includes(`${victim.name} is down`)) failures.push('it was declared dead')
  const figures = `${peakMiB.toFixed(0).padStart(4)} MiB ${slowestMs.toFixed(0).padStart(6)} ms`
  const verdict = failures.length === 0 ? 'ok    ' : 'FAILED'
  process.stdout.write(`${verdict} ${figures}  ${[attack.name, ...failures].join('; ')}\n`)
  return failures.length === 0
}

/** A job that the other agent takes has to reach the victim. */
async function takesWrites(victim: LocalAgent, witness: LocalAgent): Promise<void> {
  const id = `after-${Date.now()}`
  const tasks = [{ name: 'main', process: { command: ['true'] } }]
  const answer = await witness.request('POST', '/v1/jobs', { id, count: 0, tasks })
  if (!answer.ok) throw new Error(`a new job is refused: ${await answer.text()}`)
  const isThere = async () => (await victim.request('GET', `/v1/jobs/${id}`)).ok
  await until(isThere, 'a new job reaches it', 30_000)
}

/** The kernel notes the peak of resident memory, so none is missed between two looks. */
function watch(attacker: Attacker): () => Promise<{ peakMiB: number; slowestMs: number }> {
  const { victim } = attacker
  const worst = { peakMiB: 0, slowestMs: 0 }
  writeFileSync(`/proc/${victim.pid}/clear_refs`, '5')
  const look = () => {
    if (!victim.isRunning) return
    const kib = /VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${victim.pid}/status`, 'utf8'))?.[1]
    worst.peakMiB = Math.max(worst.peakMiB, Number(kib ?? 0) / 1024)
    if (worst.peakMiB > callOffMiB) attacker.isCalledOff = true
  }
  const timer = setInterval(look, 100)
  let isOver = false
  const asking = (async () => {
    for (; !isOver; await sleep(250)) {
      const askedAt = performance.now()
      await victim.request('GET', '/healthz').catch(() => undefined)
      worst.slowestMs = Math.max(worst.slowestMs, performance.now() - askedAt)
    }
  })()
  return async () => {
    isOver = true
    await asking
    clearInterval(timer)
    look()
    return worst
  }
}
