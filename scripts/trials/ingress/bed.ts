/** What the parts of the trial share: the job, and how results are told. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { realpathSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import type { LocalAgent } from '../../cluster/cluster.ts'
import { image } from '../../testbed/docker-engine.ts'

export const patienceMs = 120_000
export const results: boolean[] = []
const server = fileURLToPath(new URL('./server.mjs', import.meta.url))

export function say(text: string): void {
  process.stdout.write(`${text}\n`)
}

export async function step(what: string, work: () => Promise<unknown>): Promise<void> {
  const failure = await work().then(
    () => undefined,
    (error) => `\n     ${error.message} ${error.details ?? ''}`,
  )
  results.push(failure === undefined)
  say(`${failure === undefined ? 'ok  ' : 'FAIL'} ${what}${failure ?? ''}`)
}

export function web(version: string, routes: readonly object[], more: object = {}) {
  const task = {
    ...{
      name: 'main',
      process: { command: [process.execPath, server] },
      env: { VERSION: version, HOST: '{starling.host}' },
    },
    ...{ resources: { cpu: 50, memory: 96 }, ports: [{ name: 'http' }] },
    checks: [{ type: 'http', port: 'http', path: '/', interval: '1s' }],
  }
  const services = [{ name: 'web', port: 'http', routes }]
  return { id: 'web', tasks: [task], services, update: { minHealthyTime: '1s' }, ...more }
}

/** The image has only busybox, so the container gets Node.js and its libraries from the machine. */
export const mountedPaths = ['/lib', '/lib64', realpathSync(process.execPath), server]

export function inContainer<Job extends ReturnType<typeof web>>(job: Job) {
  const { process: _, env, ...task } = job.tasks[0]!
  const mounts = mountedPaths.map((path) => ({
    source: realpathSync(path),
    target: path,
    readOnly: true,
  }))
  const docker = { image, entrypoint: mountedPaths.slice(-2), mounts }
  const ports = [{ name: 'http', container: 8080 }]
  return { ...job, tasks: [{ ...task, docker, ports, env: { ...env, HOST: '0.0.0.0' } }] }
}

export async function write(
  agent: LocalAgent,
  method: string,
  path: string,
  body?: unknown,
): Promise<void> {
  const answer = await agent.request(method, path, body)
  if (!answer.ok) throw new Error(`${method} ${path}: ${await answer.text()}`)
}

/** Runs a program while the work goes on. If that fails, the error has what the program has said. */
export async function beside(
  [program, ...rest]: readonly string[],
  env: object,
  work: () => Promise<void>,
): Promise<void> {
  const child: ChildProcess = spawn(program!, rest, { env: { ...process.env, ...env } })
  let said = ''
  for (const stream of [child.stdout!, child.stderr!])
    stream.on('data', (more) => {
      said = `${said}${more}`.slice(-1500)
    })
  await once(child, 'spawn')
  const ended = once(child, 'close')
  try {
    await work()
  } catch (error) {
    throw new Error(`${(error as Error).message}; ${program} has said: ${said}`)
  } finally {
    child.kill()
    await ended
  }
}

/** Turns a request that fails into a condition that does not hold yet. */
export function holds(condition: () => Promise<boolean>): () => Promise<boolean> {
  return () => condition().catch(() => false)
}
