/** The Docker runtime while agents and the engine come and go: containers go on, and what became of them is told. */
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { createDockerRuntime } from '../../../../../node/tasks/runtime/docker/docker.ts'
import { createProcessRuntime } from '../../../../../node/tasks/runtime/process/process.ts'
import type { LogOptions } from '../../../../../node/tasks/runtime/runtime.ts'
import { Runtimes } from '../../../../../node/tasks/runtime/runtimes.ts'
import type { ObservedTask } from '../../../../../protocol/contract/event.ts'
import {
  exitedWith,
  exitOf,
  main,
  processStart,
  readAll,
  type Told,
  textOf,
  until,
} from '../fixture.ts'
import {
  agentOn,
  containerStart,
  docker,
  engine,
  failureOf,
  test,
  testDocker,
  untilTold,
  withAgent,
} from './containers.ts'

testDocker(
  'the next agent finds what runs and what ended, and hears the rest',
  withAgent(async (first, another) => {
    const args = ['sh', '-c', untilTold]
    const { containerId, pid } = await first.runtime.start(
      containerStart({ allocation: 'a', args, ports: { http: 20_001 } }),
    )
    await first.runtime.start(containerStart({ allocation: 'b', args: ['false'] }))
    await exitOf(first.told, main('b'))
    await first.runtime.close()
    const { runtime, told } = another()
    const observed = (await runtime.observe()).sort((x, y) =>
      x.allocation < y.allocation ? -1 : 1,
    )
    const expected = { task: 'main', running: true, pid, containerId, exitCode: null }
    assert.equal(observed[0], { ...expected, allocation: 'a', ports: { http: 20_001 } })
    assert.equal([observed[1]?.running, observed[1]?.exitCode], [false, 1])
    assert.is(
      (await runtime.start(containerStart({ allocation: 'a', args }))).containerId,
      containerId,
    )
    await runtime.exec(main('a'), ['touch', '/end'], 10_000)
    assert.equal(await exitOf(told, main('a')), exitedWith(6))
    assert.is(told.length, 1)
    assert.equal(first.told.length, 1, 'a closed runtime tells nothing')
  }),
)

testDocker('without an engine all is refused, and nothing breaks', async () => {
  const told: Told[] = []
  const runtime = createDockerRuntime({
    host: 'unix:///no/such/docker.sock',
    nodeId: 'n',
    cluster: 'test',
    onExit: (ref, exit) => told.push({ ref, exit }),
  })
  assert.is(await runtime.available(), false)
  const start = containerStart({ allocation: 'a', args: ['true'], docker: { pull: 'missing' } })
  const asked = [() => runtime.start(start), () => runtime.observe(), () => runtime.remove('a')]
  for (const ask of asked) {
    const failure = await failureOf(ask())
    assert.equal([failure.code, failure.definite], ['engine-unavailable', true])
  }
  assert.is((await failureOf(runtime.stop(main('a'), 0))).code, 'engine-unavailable')
  assert.is((await failureOf(readAll(runtime, main('a')))).code, 'engine-unavailable')
  await runtime.close()
})

testDocker(
  'an engine dies and returns: its containers go on, and what ended meanwhile is told',
  withAgent(async ({ runtime, told }) => {
    const script = 'trap "exit 5" TERM; echo up; while :; do sleep 0.05; done'
    const args = ['sh', '-c', script]
    const { pid } = await runtime.start(containerStart({ allocation: 'a', args }))
    await runtime.start(containerStart({ allocation: 'b', args: ['sh', '-c', untilTold] }))
    await until(async () => (await readAll(runtime, main('a'))) === 'up\n', 'the task')
    engine.kill()
    assert.is(await runtime.available(), false)
    const failure = await failureOf(runtime.start(containerStart({ allocation: 'c', args })))
    assert.equal([failure.code, failure.definite], ['engine-unavailable', true])
    assert.is((await failureOf(runtime.stop(main('b'), 0))).code, 'engine-unavailable')
    assert.equal(told, [])
    // To its init, which passes it on.
    process.kill(pid!, 'SIGTERM')
    await until(() => !existsSync(`/proc/${pid}/root/bin`), 'the end of the container')

    engine.up()
    // containerd has died with the engine. Since 1.7 it forgets the exit code then, and the engine reports 255.
    const { Components } = await docker().version()
    const forgets = Components.some(
      ({ Name, Version }) => Name === 'containerd' && !/^v?1\.[0-6]\./.test(Version),
    )
    assert.equal(await exitOf(told, main('a')), exitedWith(forgets ? 255 : 5))
    assert.is(await runtime.available(), true)
    await runtime.exec(main('b'), ['touch', '/end'], 10_000)
    assert.equal(await exitOf(told, main('b')), exitedWith(6))
    assert.is(told.length, 2)
  }),
)

testDocker(
  'a container that ends while its engine is away has ended, whether or not the engine returns',
  withAgent(async ({ runtime, told }) => {
    const start = containerStart({ allocation: 'a', args: ['sleep', '1000'] })
    const { pid, containerId } = await runtime.start(start)
    await runtime.start(containerStart({ allocation: 'b', args: ['sleep', '1000'] }))
    engine.kill()
    try {
      assert.is(await runtime.available(), false)
      assert.match(runtime.trouble() ?? '', /the Docker engine does not answer: .*ECONNREFUSED/)
      assert.equal(told, [])
      process.kill(pid!, 'SIGKILL')
      await until(async () => !(await runtime.available()) && told.length === 1, 'its end')
      const exit = {
        exitCode: null,
        reason: {
          code: 'container-lost',
          message: 'ended while the container engine was unavailable',
        },
      }
      assert.equal(told, [{ ref: main('a'), exit }])
    } finally {
      engine.up()
    }
    assert.is(await runtime.available(), true)
    assert.is(runtime.trouble(), undefined)
    assert.is((await runtime.start(start)).containerId, containerId, 'the same, started again')
    assert.is(told.length, 1)
  }),
)

testDocker('the runtimes of a node as one, with an engine that comes late', async () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'starling-runtimes-'))
  const left = agentOn(engine, 'late-node')
  await left.runtime.start(containerStart({ allocation: 'old', args: ['sleep', '1000'] }))
  await left.runtime.close()
  engine.kill()
  const { runtime, told } = agentOn(engine, 'late-node')
  const processes = createProcessRuntime({
    dataDir,
    nodeId: `late${process.pid}`,
    onExit: (ref, exit) => told.push({ ref, exit }),
  })
  const found: ObservedTask[] = []
  const kinds: string[][] = []
  const runtimes = new Runtimes({
    runtimes: [processes, runtime],
    dataDir,
    pollIntervalMs: 50,
    onFound: () => found.push(...runtimes.takeFound().tasks),
    onKindsChanged: (now) => kinds.push(now),
  })
  try {
    assert.equal(await runtimes.open(), [])
    assert.equal(runtimes.kinds(), ['process'])
    const env = { COLOUR: 'blue' }
    await runtimes.start(
      processStart({ allocation: 'p', command: ['sh', '-c', 'echo $COLOUR'], env }),
    )
    await exitOf(told, main('p'))
    const inside = containerStart({ allocation: 'c', args: ['sh', '-c', 'echo $COLOUR'], env })
    assert.is((await failureOf(runtimes.start(inside))).code, 'engine-unavailable')
    // Not known to be a container's, as the engine is away: to be removed when it is back.
    await runtimes.remove('old')

    engine.up()
    await until(() => kinds.length > 0, 'the engine')
    assert.equal(kinds, [['process', 'docker']])
    assert.equal(found, [], 'it was to be removed')
    assert.equal(await docker().listContainers({ all: true }), [])
    await runtimes.start(inside)
    await exitOf(told, main('c'))
    const logsOf = async (allocation: string): Promise<string> => {
      const { signal } = new AbortController()
      let text = ''
      const all = { follow: false, tail: undefined, since: undefined, isOver: () => true } as const
      const options: LogOptions = { stream: 'stdout', ...all, signal }
      for await (const lines of runtimes.logs(main(allocation), options)) text += textOf(lines)
      return text
    }
    assert.is(await logsOf('p'), 'blue\n')
    assert.is(await logsOf('c'), 'blue\n')
    assert.throws(() => runtimes.logs(main('x'), {} as LogOptions), /is not on this node/)
    assert.is((await runtimes.stop(main('x'), 0)).reason.message, 'was not running')
    for (const allocation of ['p', 'c']) await runtimes.remove(allocation)
    assert.equal(await docker().listContainers({ all: true }), [])
  } finally {
    await runtimes.close()
    rmSync(dataDir, { recursive: true, force: true })
  }
})

testDocker(
  'a container that an earlier agent was about to start cannot start later',
  withAgent(async ({ runtime }, another) => {
    const start = containerStart({ allocation: 'a', args: ['sleep', '1000'] })
    const guard = () => Promise.reject(new Error('the agent ends here'))
    await runtime.start({ ...start, guard }).catch(() => undefined)
    const created = () => docker().listContainers({ all: true, filters: { status: ['created'] } })
    assert.is((await created()).length, 1)
    assert.equal(await another().runtime.observe(), [])
    assert.equal(await created(), [])
  }),
)

test.run()
