/**
 * `npm start`: runs one agent on this machine, or several that form a cluster, and shows how to use them. Flags that it
 * does not know go to the agents. Ctrl-C stops the agents and the tasks that they run.
 *
 * Each agent has a process group of its own. Otherwise an agent would get Ctrl-C twice, from the terminal and from npm,
 * and the second one ends it at once.
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, openSync } from 'node:fs'
import { availableParallelism, totalmem } from 'node:os'
import { join, relative } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { needsLinux } from '../node/base/platform.ts'
import { AgentCache } from '../node/client/agent-cache.ts'
import { clientFor } from '../node/client/target.ts'
import { program, root } from './cluster/checkout.ts'
import { isFree } from './cluster/ports.ts'

const usage = `usage: npm start -- [--agents N] [--port-base PORT] [--data DIR] [flags of starling agent]
  --agents     how many agents run on this machine, in one cluster (1)
  --port-base  the port of the first agent's API; its peers use the next one, and each further agent is 10 above (4600)
  --data       the directory for the agents' data (.starling in this checkout)
`
const portStep = 10
const readyMs = 60_000
/** The terminal and npm both send a Ctrl-C. Within this time they count as one. */
const sameSignalMs = 1000

interface Options {
  readonly agents: number
  readonly portBase: number
  readonly data: string
  /** The flags for the agents. */
  readonly flags: readonly string[]
}

interface Started {
  readonly name: string
  readonly api: string
  readonly log: string | undefined
  readonly words: readonly string[]
  readonly child: ChildProcess
}

function readOptions(words: readonly string[]): Options {
  const own: { [name: string]: string } = {}
  const flags: string[] = []
  for (let i = 0; i < words.length; i++) {
    const [, name, inline] = /^--(agents|port-base|data)(?:=(.*))?$/.exec(words[i]!) ?? []
    if (name === undefined) flags.push(words[i]!)
    else own[name] = inline ?? words[++i] ?? ''
  }
  if (flags.includes('--help')) end(usage, 0)
  const agents = wholeNumber(own, 'agents', 1)
  if (agents > 1 && flags.some((flag) => /^--(api|listen|name|join)\b/.test(flag)))
    end(`--agents ${agents} chooses the agents' names and addresses itself; use --port-base`, 2)
  const data = own.data ?? join(root, '.starling')
  return { agents, portBase: wholeNumber(own, 'port-base', 4600), data, flags }
}

function wholeNumber(own: { [name: string]: string }, name: string, fallback: number): number {
  const text = own[name] ?? String(fallback)
  const value = Number(text)
  const max = name === 'agents' ? 50 : 65_000
  if (/^[0-9]+$/.test(text) && value >= 1 && value <= max) return value
  return end(`--${name}: a whole number from 1 to ${max} is expected, not ${text}\n\n${usage}`, 2)
}

function end(message: string, code: number): never {
  process.stderr.write(`${message.trimEnd()}\n`)
  process.exit(code)
}

async function requireFreePorts({ agents, portBase, flags }: Options): Promise<void> {
  if (flags.some((flag) => /^--(api|listen)\b/.test(flag))) return
  for (let i = 0; i < agents; i++)
    for (const port of [apiPort(portBase, i), apiPort(portBase, i) + 1])
      if (!(await isFree(port)))
        end(
          `port ${port} is in use, perhaps by another agent. Try other ports: ` +
            `npm start -- --port-base ${portBase + 1000}`,
          1,
        )
}

function apiPort(portBase: number, index: number): number {
  return portBase + portStep * index
}

function makeKey(data: string): string {
  const file = join(data, 'cluster.key')
  if (existsSync(file)) return file
  mkdirSync(data, { recursive: true })
  const made = spawnSync(program, ['init', file], { encoding: 'utf8' })
  if (made.status !== 0) end(made.stderr, 1)
  return file
}

function startAgent(options: Options, index: number, key: string): Started {
  const { agents, portBase, data, flags } = options
  const name = `agent-${index + 1}`
  const port = apiPort(portBase, index)
  const others = Array.from({ length: agents }, (_, i) => i).filter((i) => i !== index)
  const peers = others.map((i) => `127.0.0.1:${apiPort(portBase, i) + 1}`)
  const log = agents > 1 ? join(data, `${name}.log`) : undefined
  const out = log === undefined ? 'inherit' : openSync(log, 'a')
  const words = [
    ...['--name', name, '--data', join(data, name), '--key', key],
    ...['--api', `127.0.0.1:${port}`, '--listen', `127.0.0.1:${port + 1}`],
    ...(peers.length > 0 ? ['--join', peers.join(',')] : []),
    ...(agents > 1 ? shareOfMachine(agents) : []),
    ...flags,
  ]
  const child = spawn(program, ['agent', ...words], {
    stdio: ['ignore', out, out],
    detached: true,
  })
  return { name, api: apiOf(flags) ?? `http://127.0.0.1:${port}`, log, words, child }
}

/** Flags that give each agent its share of the machine. Otherwise each would offer all of it. */
function shareOfMachine(agents: number): string[] {
  const cpu = Math.floor((availableParallelism() * 1000) / agents)
  const memory = Math.floor((totalmem() / 2 ** 20 - 512) / agents)
  return ['--cpu', String(cpu), '--memory', String(Math.max(64, memory))]
}

function apiOf(flags: readonly string[]): string | undefined {
  const i = flags.findIndex((flag) => /^--api\b/.test(flag))
  if (i === -1) return undefined
  const address = flags[i]!.split('=')[1] ?? flags[i + 1] ?? ''
  return `http://${address.replace(/^(0\.0\.0\.0|\[::\])/, '127.0.0.1')}`
}

async function untilReady(started: readonly Started[]): Promise<void> {
  const giveUpAt = performance.now() + readyMs
  while (!(await allReady(started))) {
    if (performance.now() > giveUpAt) return
    await sleep(100)
  }
}

async function allReady(started: readonly Started[]): Promise<boolean> {
  const alive = await Promise.all(started.map(({ api }) => aliveMembers(api)))
  return alive.every((count) => count >= started.length)
}

/** How many members the agent sees alive. If its API asks for a token, that it answers is enough. */
async function aliveMembers(api: string): Promise<number> {
  try {
    const ready = await fetch(`${api}/readyz`, { signal: AbortSignal.timeout(2000) })
    if (!ready.ok) return 0
    const answer = await fetch(`${api}/v1/cluster`, { signal: AbortSignal.timeout(2000) })
    if (answer.status === 401) return Number.POSITIVE_INFINITY
    const { members } = (await answer.json()) as { members: { alive: number } }
    return members.alive
  } catch {
    return 0
  }
}

/** A context or a variable may select another cluster. */
function isDefault(api: string): boolean {
  try {
    return clientFor({}).api.origin === api
  } catch {
    return false
  }
}

/** Fills the CLI's cache, so that even its first command survives the loss of an agent. */
async function introduce({ api }: Started): Promise<void> {
  new AgentCache([new URL(api)]).write(undefined)
  try {
    const client = clientFor({ api, cache: true })
    await client.ask({ path: '/v1/whoami', signal: AbortSignal.timeout(5000) })
    await client.learned()
  } catch {
    // The API asks for a token. The CLI learns the agents once it has one.
  }
}

function greeting({ data }: Options, started: readonly Started[]): string {
  const api = started[0]!.api
  const at = isDefault(api) ? '' : ` --api ${api}`
  const command = `${quoted(program)}${at}`
  const rows = started.map(
    ({ name, api, log, child }) => `  ${name}  ${api}  pid ${child.pid}${log ? `  ${log}` : ''}`,
  )
  const idea =
    started.length > 1 ? 'Kill one of the agents, and see its tasks start on the others.\n' : ''
  const count = started.length === 1 ? 'The agent is' : `${started.length} agents are`
  return `
${count} ready:
${rows.join('\n')}

Submit a job from another terminal:

  ${command} run ${quoted(join(root, 'scripts/examples/hello.yaml'))} --wait

Then look at it: ${command} ps
${idea}The data is in ${relative(process.cwd(), data) || '.'}. Ctrl-C stops everything.
`
}

function quoted(path: string): string {
  return /^[\w./@%+:,-]+$/.test(path) ? path : `'${path.replaceAll("'", `'\\''`)}'`
}

/** Asks the agents to leave. When it is called again after a while, they end at once. */
function stopper(started: readonly Started[]): () => void {
  let firstAt: number | undefined
  return () => {
    const now = performance.now()
    if (firstAt !== undefined && now - firstAt < sameSignalMs) return
    firstAt ??= now
    for (const { child } of started) child.kill('SIGTERM')
  }
}

async function run(options: Options): Promise<number> {
  if (process.platform !== 'linux') end(needsLinux, 1)
  await requireFreePorts(options)
  const key = makeKey(options.data)
  const started = Array.from({ length: options.agents }, (_, i) => startAgent(options, i, key))
  const stop = stopper(started)
  let isStopping = false
  const onSignal = () => {
    if (!isStopping) process.stderr.write('\nstopping\n')
    isStopping = true
    stop()
  }
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, onSignal)
  const ends = started.map((agent) => endOf(agent, () => isStopping))
  const anyEnd = Promise.race(ends)
  const isUp = await Promise.race([untilReady(started).then(() => true), anyEnd.then(() => false)])
  if (isUp && started.length > 1) await Promise.all(started.map(introduce))
  if (isUp) process.stdout.write(greeting(options, started))
  // An agent that cannot even start has wrong flags, so all are stopped. If one is killed later, the others go on.
  else if (!isStopping) stop()
  const codes = await Promise.all(ends)
  const cleanups = started.map(async (agent, i) => {
    // An agent that exits by itself after a second Ctrl-C was told not to wait.
    const wasKilled = agent.child.signalCode !== null || (!agent.child.killed && codes[i] !== 0)
    return isUp && isStopping && wasKilled
      ? await stopTasksOf(agent, () => startAgent(options, i, key))
      : 0
  })
  return Math.max(...codes, ...(await Promise.all(cleanups)))
}

/** Tasks outlive a killed agent. It is started once more, takes them over, and stops them as it leaves. */
async function stopTasksOf({ name, api }: Started, restart: () => Started): Promise<number> {
  if (!(await isFree(Number(new URL(api).port)))) {
    process.stderr.write(`${name} seems to run in another terminal: stop it there\n`)
    return 0
  }
  process.stderr.write(`stopping the tasks that ${name} left behind\n`)
  const agent = restart()
  const { child } = agent
  const stop = stopper([agent])
  const ended = endOf(agent, () => true)
  const giveUpAt = performance.now() + readyMs
  const isRunning = (): boolean => child.exitCode === null && child.signalCode === null
  while (isRunning() && performance.now() < giveUpAt && (await aliveMembers(api)) === 0)
    await sleep(100)
  stop()
  process.on('SIGINT', stop)
  return await ended
}

/** Waits for the agent's end and returns its exit code. It says how the agent ended, unless that was asked for. */
function endOf({ name, log, words, child }: Started, isAsked: () => boolean): Promise<number> {
  const say = (line: string) => process.stderr.write(`${line}\n`)
  return new Promise((resolve) =>
    child.once('exit', (code, signal) => {
      const where = log === undefined ? '' : `; its log: ${log}`
      if (signal !== null) say(`${name} was ended by ${signal}`)
      else if (code !== 0 || !isAsked()) say(`${name} ended with ${code}${where}`)
      const isOneOfMany = log !== undefined
      if (signal !== null && isOneOfMany && !isAsked())
        say(`Its tasks still run. Start it again, and it takes them over:\n  ${command(words)}`)
      resolve(code ?? (isOneOfMany ? 0 : 1))
    }),
  )
}

function command(words: readonly string[]): string {
  return [program, 'agent', ...words].map(quoted).join(' ')
}

process.exitCode = await run(readOptions(process.argv.slice(2)))
