/**
 * A Docker engine with a bridge, in a network namespace of its own, and the test file run once more inside of
 * it: agents, published ports and checks then are where a machine would have them, and nothing is outside.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { dirname } from 'node:path'
import Docker, { type ContainerInspectInfo } from 'dockerode'
import { inspect } from '../../node/tasks/runtime/docker/engine/engine.ts'
import { image, startEngine, whyNoEngine } from './docker-engine.ts'
import { testbed } from './shell-scripts.ts'

const variable = 'STARLING_TEST_ENGINE'

export interface EngineBed {
  readonly docker: Docker
  readonly image: string
  up(): void
  /** As a crash: containers go on. */
  kill(): void
  /** Those of a job, whichever agent made them, running or not. */
  containers(job: string): Promise<ContainerInspectInfo[]>
  runningContainers(job: string): Promise<ContainerInspectInfo[]>
}

export const hasEnded = ({ State }: ContainerInspectInfo) => !State.Running

/** The engine, where the file runs inside; undefined outside, where this has run it. */
export async function insideEngine(
  file: string,
): Promise<EngineBed | { skipped: string } | undefined> {
  const socketPath = process.env[variable]
  if (socketPath !== undefined) return bedOf(socketPath)
  const skipped = whyNoEngine()
  if (skipped !== undefined) return { skipped }
  const engine = startEngine({ isolated: true })
  try {
    process.exitCode = await runInside(file, engine.socketPath, engine.namespace!)
  } finally {
    engine.down()
  }
  return undefined
}

async function runInside(file: string, socketPath: string, namespace: string): Promise<number> {
  const args = [`--net=/run/netns/${namespace}`, process.execPath, ...process.execArgv, file]
  const env = { ...process.env, [variable]: socketPath, DOCKER_HOST: `unix://${socketPath}` }
  const child = spawn('nsenter', args, { stdio: 'inherit', env })
  const end = () => child.kill('SIGTERM')
  // Before the engine goes, with which the others of this event end.
  process.prependOnceListener('exit', end)
  const [code] = (await once(child, 'exit')) as [number | null]
  process.off('exit', end)
  return code ?? 1
}

function bedOf(socketPath: string): EngineBed {
  const folder = dirname(socketPath)
  const docker = new Docker({ socketPath })
  const containers = (job: string) => containersOf(docker, job)
  process.once('SIGTERM', () => process.exit(1))
  return {
    docker,
    image,
    containers,
    runningContainers: async (job) => (await containers(job)).filter((each) => !hasEnded(each)),
    up: () => testbed('engine.sh', ['up', folder], 60_000),
    kill: () => testbed('engine.sh', ['kill', folder], 60_000),
  }
}

/**
 * The engine lists a container a moment before it can be looked at, while it is being made, and a moment after it
 * is gone: neither counts.
 */
async function containersOf(docker: Docker, job: string): Promise<ContainerInspectInfo[]> {
  const filters = { label: [`starling.job=${job}`] }
  const listed = await docker.listContainers({ all: true, filters })
  const found = await Promise.all(listed.map(({ Id }) => inspect(docker, Id)))
  return found.filter((each) => each !== undefined)
}
