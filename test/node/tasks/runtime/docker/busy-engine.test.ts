/** An engine that is slow to answer, or away for a moment, is still this node's engine. */

import { mkdtempSync, rmSync } from 'node:fs'
import { createServer, type ServerResponse } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { inspect } from 'node:util'
import type Docker from 'dockerode'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { messagesOf } from '../../../../../node/base/conditions.ts'
import { createDockerRuntime } from '../../../../../node/tasks/runtime/docker/docker.ts'
import { connectDocker } from '../../../../../node/tasks/runtime/docker/engine/engine.ts'
import { Runtimes } from '../../../../../node/tasks/runtime/runtimes.ts'
import { taskSpec } from '../../../../../scripts/testbed/task-spec.ts'
import { until } from '../fixture.ts'

const test = suite('busy engine')

class Engine {
  readonly folder = mkdtempSync(join(tmpdir(), 'starling-busy-'))
  readonly socketPath = join(this.folder, 'docker.sock')
  isSilent = false
  /** It answers pings, and is too busy for anything else. */
  isBusy = false
  pings = 0
  /** How often it was asked for and was not there. */
  misses = 0
  readonly held: ServerResponse[] = []
  #server = this.#serve()

  #serve() {
    return createServer((request, response) => {
      const isPing = request.url?.endsWith('/_ping')
      if (isPing) this.pings++
      if (request.url?.includes('/events')) response.writeHead(200).flushHeaders()
      else if (this.isSilent || (this.isBusy && !isPing)) this.held.push(response)
      else response.writeHead(200, { 'content-type': 'application/json' }).end(isPing ? 'OK' : '[]')
    })
  }

  async up(): Promise<void> {
    this.#server = this.#serve()
    await new Promise<void>((resolve) => this.#server.listen(this.socketPath, resolve))
  }

  async down(): Promise<void> {
    const closed = new Promise((resolve) => this.#server.close(resolve))
    this.#server.closeAllConnections()
    await closed
  }

  remove(): void {
    rmSync(this.folder, { recursive: true })
  }
}

async function withRuntimes(
  run: (engine: Engine, runtimes: Runtimes, changes: string[]) => Promise<void>,
  pollIntervalMs: number,
): Promise<void> {
  const engine = new Engine()
  await engine.up()
  const { socketPath, folder: dataDir } = engine
  const onExit = () => undefined
  const runtime = createDockerRuntime({ socketPath, nodeId: 'n', cluster: 'c', onExit })
  const ask = runtime.available.bind(runtime)
  runtime.available = async () => {
    const isThere = await ask()
    if (!isThere) engine.misses++
    return isThere
  }
  const changes: string[] = []
  const onKindsChanged = (kinds: string[]) => changes.push(kinds.join())
  const options = { runtimes: [runtime], required: ['docker' as const], dataDir }
  const runtimes = new Runtimes({ ...options, pollIntervalMs, onKindsChanged })
  try {
    await runtimes.open()
    assert.equal(runtimes.kinds(), ['docker'])
    await run(engine, runtimes, changes)
  } finally {
    await runtimes.close()
    await engine.down()
    engine.remove()
  }
}

test('one ping without an answer takes no work away', () =>
  withRuntimes(async (engine, runtimes, changes) => {
    engine.isSilent = true
    await until(() => engine.misses > 0, 'a ping was missed')
    engine.isSilent = false
    const answered = engine.pings
    for (const response of engine.held) response.end('OK')
    await until(() => engine.pings >= answered + 3, 'it answers again')
    assert.equal(
      [changes, runtimes.kinds(), messagesOf(runtimes.conditions())],
      [[], ['docker'], []],
    )
  }, 100))

test('an engine that is restarted keeps its work, one that stays away is told', () =>
  withRuntimes(async (engine, runtimes, changes) => {
    await engine.down()
    await until(() => engine.misses > 0, 'somebody has missed it')
    await engine.up()
    const { pings } = engine
    await until(() => engine.pings >= pings + 2, 'it is back')
    assert.equal(changes, [])
    await engine.down()
    await until(() => changes.length > 0, 'it is told')
    assert.equal(runtimes.kinds(), [])
    assert.match(messagesOf(runtimes.conditions()).join(), /the Docker engine does not answer/)
    await engine.up()
    await until(() => changes.length > 1, 'it is back once more')
    assert.equal([changes, messagesOf(runtimes.conditions())], [['', 'docker'], []])
  }, 300))

test('an engine that is busy does not keep the agent from starting; what it runs is told later', async () => {
  const engine = new Engine()
  await engine.up()
  engine.isBusy = true
  const { socketPath, folder: dataDir } = engine
  const onExit = () => undefined
  const runtime = createDockerRuntime({ socketPath, nodeId: 'n', cluster: 'c', onExit })
  let found = 0
  const onFound = () => found++
  const runtimes = new Runtimes({ runtimes: [runtime], dataDir, openTimeoutMs: 50, onFound })
  try {
    assert.equal(await runtimes.open(), [])
    await until(() => engine.held.length > 0, 'it has answered the ping, and is asked what it runs')
    assert.equal([runtimes.kinds(), runtimes.unanswered(), found], [['docker'], ['docker'], 0])
    engine.isBusy = false
    for (const response of engine.held) response.end('[]')
    await until(() => found > 0, 'it tells what it runs')
    assert.equal(runtimes.unanswered(), [])
  } finally {
    await runtimes.close()
    await engine.down()
    engine.remove()
  }
})

test('an engine that hangs from the start is a trouble, and nothing counts as stopped for it', async () => {
  const engine = new Engine()
  await engine.up()
  engine.isSilent = true
  const { socketPath, folder: dataDir } = engine
  const runtime = createDockerRuntime({ socketPath, nodeId: 'n', cluster: 'c', onExit() {} })
  const runtimes = new Runtimes({ runtimes: [runtime], dataDir })
  try {
    await runtimes.open()
    assert.match(messagesOf(runtimes.conditions()).join(), 'did not answer')
    const stopped = runtimes.stop({ allocation: 'a', task: 'main' }, 0).catch(({ code }) => code)
    await engine.down()
    assert.is(await stopped, 'engine-unavailable')
  } finally {
    await runtimes.close()
    await engine.down()
    engine.remove()
  }
})

test('an engine that answers pings and no start is a trouble', () =>
  withRuntimes(async (engine, runtimes) => {
    engine.isBusy = true
    const spec = taskSpec({ docker: { image: 'x' } })
    const start = { allocation: 'a', task: 'main', job: 'j', slot: 0, spec, ports: {}, env: {} }
    const failure = runtimes.start(start).catch(({ code }) => code)
    await until(() => engine.held.length > 0, 'the engine is asked')
    engine.held[0]!.destroy()
    assert.is(await failure, 'engine-unavailable')
    assert.match(messagesOf(runtimes.conditions()).join(), 'when asked to start a container')
  }, 60_000))

test('a request does not describe the connections of others', async () => {
  const engine = new Engine()
  await engine.up()
  const docker = connectDocker({ socketPath: engine.socketPath })
  const { agent } = (docker as Docker & { modem: { agent: import('node:http').Agent } }).modem
  try {
    engine.isSilent = true
    const waiting = docker.info()
    await until(() => engine.held.length > 0, 'a request is under way')
    const sockets = Object.values(agent.sockets).flat()
    assert.is(sockets.length, 1)
    let described = 0
    Object.defineProperty(sockets[0], inspect.custom, { value: () => `socket ${described++}` })
    engine.isSilent = false
    await docker.ping()
    assert.is(described, 0)
    engine.held[0]!.end('{}')
    await waiting
  } finally {
    await engine.down()
    engine.remove()
  }
})

test.run()
