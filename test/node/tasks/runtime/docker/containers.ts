/** What the tests of the Docker runtime share: an engine for the test file, which goes down with it, and containers. */
import { mkdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type Docker from 'dockerode'
import { suite } from 'uvu'
import { createDockerRuntime } from '../../../../../node/tasks/runtime/docker/docker.ts'
import { connectDocker } from '../../../../../node/tasks/runtime/docker/engine/engine.ts'
import { NodePolicy } from '../../../../../node/tasks/runtime/policy/node-policy.ts'
import {
  type Runtime,
  RuntimeFailure,
  type TaskStart,
} from '../../../../../node/tasks/runtime/runtime.ts'
import type { Policy } from '../../../../../protocol/records/policy.ts'
import {
  image,
  startEngine,
  type TestEngine,
  whyNoEngine,
} from '../../../../../scripts/testbed/docker-engine.ts'
import { enterSealedNetwork } from '../../../../../scripts/testbed/sealed.ts'
import { taskSpec } from '../../../../../scripts/testbed/task-spec.ts'
import { skipIf } from '../../../../skip.ts'
import type { Told } from '../fixture.ts'

interface Wishes {
  allocation: string
  args: string[]
  docker?: object
  task?: object
  env?: { [name: string]: string }
  ports?: { [name: string]: number }
}

export function containerStart({ allocation, args, docker, task, env, ports }: Wishes): TaskStart {
  const spec = taskSpec({ docker: { image, args, pull: 'never', ...docker }, ...task })
  return {
    allocation,
    task: 'main',
    job: 'job',
    slot: 0,
    spec,
    ports: ports ?? {},
    env: env ?? {},
  }
}

export const untilTold = 'echo up; until [ -e /end ]; do sleep 0.05; done; echo end; exit 6'

interface Agent {
  readonly runtime: Runtime
  readonly told: Told[]
  readonly policy: NodePolicy
}

export function agentOn(engine: TestEngine, nodeId: string, rules: Policy = {}): Agent {
  const policy = new NodePolicy({ policy: rules })
  const told: Told[] = []
  const directory = join(dirname(engine.socketPath), nodeId)
  mkdirSync(directory, { recursive: true })
  const runtime = createDockerRuntime({
    socketPath: engine.socketPath,
    nodeId,
    cluster: 'test',
    directory,
    policy,
    onExit: (ref, exit) => told.push({ ref, exit }),
  })
  return { runtime, told, policy }
}

/** Each test is a node of its own on the shared engine; nothing of it stays. */
export function withAgent(
  body: (agent: Agent, another: (policy?: Policy) => Agent) => Promise<void>,
  policy: Policy = {},
) {
  return async () => {
    const nodeId = `node-${agents++}`
    const all = [agentOn(engine, nodeId, policy)]
    const another = (next = policy): Agent => {
      const agent = agentOn(engine, nodeId, next)
      all.push(agent)
      return agent
    }
    try {
      await body(all[0]!, another)
    } finally {
      const last = another()
      for (const { allocation } of await last.runtime.observe())
        await last.runtime.remove(allocation)
      for (const { runtime } of all) await runtime.close()
    }
  }
}

let agents = 0

export async function failureOf(asked: Promise<unknown>): Promise<RuntimeFailure> {
  const failure = await asked.catch((error: unknown) => error)
  if (!(failure instanceof RuntimeFailure)) throw new Error(`no failure, but ${failure}`)
  return failure
}

// The engine has to reach the registries that tests start on the loopback.
enterSealedNetwork()
const reason = whyNoEngine()
export const test = suite('docker')
export const testDocker = skipIf(reason, test)
export const engine: TestEngine = reason === undefined ? startEngine() : (undefined as never)
export const docker = (): Docker => connectDocker({ socketPath: engine.socketPath })
export const isPodman: boolean = reason === undefined && 'BuildahVersion' in (await docker().info())

testDocker.after(() => engine.down())
