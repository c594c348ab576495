/** The Docker runtime: containers start, end, are stopped and measured, in an engine that is there. */

import { spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { killTagged } from '../../../../../node/tasks/runtime/exec-tag.ts'
import { Guards } from '../../../../../node/tasks/runtime/guard/guards.ts'
import type { Runtime } from '../../../../../node/tasks/runtime/runtime.ts'
import { image, startEngine } from '../../../../../scripts/testbed/docker-engine.ts'
import { exitedWith, exitOf, killedBy, main, readAll, until } from '../fixture.ts'
import {
  agentOn,
  containerStart,
  docker,
  engine,
  failureOf,
  test,
  testDocker,
  withAgent,
} from './containers.ts'

testDocker(
  'runs a container to its end, and has its code and its logs',
  withAgent(async ({ runtime, told }) => {
    assert.is(await runtime.available(), true)
    const args = ['sh', '-c', 'echo out; echo err >&2; exit 7']
    const { pid, containerId } = await runtime.start(containerStart({ allocation: 'a', args }))
    assert.match(containerId!, /^[0-9a-f]{64}$/)
    assert.ok(pid === null || pid > 0)
    assert.equal(await exitOf(told, main('a')), exitedWith(7))
    assert.is(await readAll(runtime, main('a'), { stream: 'stdout' }), 'out\n')
    assert.is(await readAll(runtime, main('a'), { stream: 'stderr' }), 'err\n')
    const both = await readAll(runtime, main('a'), { stream: 'both', follow: true })
    assert.equal(both.trim().split('\n').sort(), ['err', 'out'])
  }),
)

testDocker(
  'tells the end of a container that is over before its start is answered',
  withAgent(async ({ runtime, told }) => {
    for (const i of [1, 2, 3]) {
      await runtime.start(containerStart({ allocation: `a${i}`, args: ['true'] }))
      assert.equal(await exitOf(told, main(`a${i}`)), exitedWith(0))
    }
    assert.is(told.length, 3)
  }),
)

testDocker(
  'without news a guard ends a container',
  withAgent(async ({ runtime, told }) => {
    const dataDir = mkdtempSync(join(tmpdir(), 'starling-docker-guards-'))
    const now = () => Math.floor(performance.now())
    const guards = new Guards({ dataDir, now, guardMs: 0 })
    const guard = guards.guardFor(main('a'), now() + 3000)
    // A start can take longer than the lease.
    const renewal = setInterval(() => guards.extend('a', now() + 3000), 250)
    const start = containerStart({ allocation: 'a', args: ['sleep', '600'] })
    await runtime.start({ ...start, guard }).finally(() => clearInterval(renewal))
    assert.is((await exitOf(told, main('a'))).exitCode, 137)
    rmSync(dataDir, { recursive: true, force: true })
  }),
)

testDocker(
  'gives arguments and environment, and says by labels what it is',
  withAgent(async ({ runtime, told }) => {
    const args = ['sh', '-c', 'echo "$1 $COLOUR $(id -u)"', 'x', '$COLOUR']
    const env = { COLOUR: 'x$(id -u)y"z' }
    const ports = { http: 20_001 }
    const wishes = { allocation: 'a', args, env, ports, docker: { user: '65534' } }
    const { containerId } = await runtime.start(containerStart(wishes))
    await exitOf(told, main('a'))
    assert.is(await readAll(runtime, main('a')), '$COLOUR x$(id -u)y"z 65534\n')
    const { Name, Config, HostConfig } = await docker().getContainer(containerId!).inspect()
    assert.is(Name, '/starling-a-main')
    assert.is(Config.Labels['starling.allocation'], 'a')
    assert.equal(
      [HostConfig.Privileged, HostConfig.CapAdd, HostConfig.RestartPolicy?.Name],
      [false, null, 'no'],
    )
    assert.equal((await runtime.observe())[0]?.ports, ports)
  }),
)

testDocker(
  'stops with SIGTERM, and kills after the grace',
  withAgent(async ({ runtime, told }) => {
    const polite = 'trap "exit 3" TERM; echo up; while :; do sleep 0.05; done'
    await runtime.start(containerStart({ allocation: 'a', args: ['sh', '-c', polite] }))
    await until(async () => (await readAll(runtime, main('a'))) === 'up\n', 'the task')
    const exit = exitedWith(3)
    assert.equal(await runtime.stop(main('a'), 30_000), exit)
    assert.equal(told, [{ ref: main('a'), exit }])
    assert.equal(await runtime.stop(main('a'), 30_000), exit, 'a second stop')

    const rude = 'trap "" TERM; echo up; while :; do sleep 0.05; done'
    await runtime.start(containerStart({ allocation: 'b', args: ['sh', '-c', rude] }))
    await until(async () => (await readAll(runtime, main('b'))) === 'up\n', 'the task')
    const killed = killedBy('SIGKILL', 137)
    assert.equal(await runtime.stop(main('b'), 1000), killed)
    assert.is(told.length, 2)
    assert.is((await runtime.stop(main('never'), 0)).reason.message, 'was not running')
  }),
)

testDocker(
  'a suspended container can handle its stop signal',
  withAgent(async ({ runtime }) => {
    const polite = 'trap "exit 3" TERM; echo up; while :; do sleep 0.05; done'
    await runtime.start(containerStart({ allocation: 'a', args: ['sh', '-c', polite] }))
    await until(async () => (await readAll(runtime, main('a'))) === 'up\n', 'the task')
    await runtime.signal(main('a'), 'SIGSTOP')
    assert.equal(await runtime.stop(main('a'), 20_000), exitedWith(3))
  }),
)

testDocker(
  'stops with the signal that the task asks for, and works where it asks to',
  withAgent(async ({ runtime }) => {
    const script = 'trap "exit 4" QUIT; trap "" TERM; pwd; while :; do sleep 0.05; done'
    const task = { stopSignal: 'SIGQUIT' }
    const docker = { directory: '/tmp' }
    const args = ['sh', '-c', script]
    await runtime.start(containerStart({ allocation: 'a', args, task, docker }))
    await until(async () => (await readAll(runtime, main('a'))) === '/tmp\n', 'the task')
    const exit = exitedWith(4)
    assert.equal(await runtime.stop(main('a'), 30_000), exit)
  }),
)

testDocker(
  'a task that is started again has the present value of its secret',
  withAgent(async ({ runtime, told }, another) => {
    const task = { env: { PASSWORD: { secret: 'db' } } }
    const run = async (by: Runtime, PASSWORD: string) => {
      const args = ['sh', '-c', 'echo $PASSWORD']
      const { containerId } = await by.start(
        containerStart({ allocation: 'a', args, task, env: { PASSWORD } }),
      )
      await until(async () => (await by.observe()).every(({ running }) => !running), 'its end')
      return containerId
    }
    const first = await run(runtime, 'old')
    assert.is(await run(runtime, 'old'), first, 'the same container, with its files and logs')
    assert.is(told.length, 2)
    const second = await run(runtime, 'new')
    assert.is.not(second, first)
    assert.is(await readAll(runtime, main('a')), 'new\n')
    const next = another().runtime
    assert.is.not(await run(next, 'newer'), second, 'also for an agent that came later')
    assert.is(await readAll(next, main('a')), 'newer\n')
  }),
)

testDocker(
  'a node that leaves takes what has ended along, and nothing of others',
  withAgent(async ({ runtime, told }) => {
    const { Id: foreign } = await docker()
      .createContainer({ Image: image, Cmd: ['true'] })
      .then((made) => made.inspect())
    await runtime.start(containerStart({ allocation: 'ended', args: ['true'] }))
    await exitOf(told, main('ended'))
    const going = { allocation: 'going', args: ['sleep', '1000'] }
    const { containerId } = await runtime.start(containerStart(going))
    await runtime.leave()
    const left = await docker().listContainers({ all: true })
    assert.equal(left.map(({ Id }) => Id).sort(), [foreign, containerId!].sort())
    await docker().getContainer(foreign).remove()
  }),
)

testDocker(
  'ends a program that has no handler for SIGTERM',
  withAgent(async ({ runtime }) => {
    const args = ['sh', '-c', 'echo up; exec sleep 1000']
    await runtime.start(containerStart({ allocation: 'a', args }))
    // The kernel drops signals for the container's init until that has set itself up.
    await until(async () => (await readAll(runtime, main('a'))) === 'up\n', 'the task')
    const exit = killedBy('SIGTERM', 143)
    assert.equal(await runtime.stop(main('a'), 30_000), exit)
  }),
)

testDocker(
  'starts again in the same container, with its logs going on',
  withAgent(async ({ runtime, told }) => {
    const start = containerStart({ allocation: 'a', args: ['sh', '-c', 'echo run; exit 1'] })
    const ids = new Set<string | null>()
    for (const time of [1, 2, 3]) {
      ids.add((await runtime.start(start)).containerId)
      await until(() => told.length === time, `exit ${time}`)
    }
    assert.is(ids.size, 1)
    assert.is(await readAll(runtime, main('a')), 'run\nrun\nrun\n')
    assert.is(await readAll(runtime, main('a'), { tail: 2 }), 'run\nrun\n')
  }),
)

testDocker(
  'kills a container that takes more memory than it asked for',
  withAgent(async ({ runtime, told }) => {
    const task = { resources: { memory: 16 } }
    await runtime.start(containerStart({ allocation: 'a', args: ['tail', '/dev/zero'], task }))
    const why = 'killed by SIGKILL: out of memory (16 MiB)'
    assert.equal(await exitOf(told, main('a')), {
      exitCode: 137,
      reason: { code: 'out-of-memory', limit: 16, message: why },
    })
  }),
)

testDocker(
  'runs commands inside, and measures',
  withAgent(async ({ runtime, told }) => {
    const args = ['sh', '-c', 'while :; do :; done']
    await runtime.start(containerStart({ allocation: 'a', args, env: { SUM: '1+1=2' } }))
    assert.is((await runtime.environment(main('a'))).SUM, '1+1=2')
    const both = ['sh', '-c', 'echo in; echo er >&2; exit 3']
    const { exitCode, output } = await runtime.exec(main('a'), both, 10_000)
    assert.equal([exitCode, ...output.trim().split('\n').sort()], [3, 'er', 'in'])
    // A slow engine may need longer than the timeout to start the command.
    for (let ms = 1500; ; ms *= 2) {
      const late = await runtime.exec(main('a'), ['sh', '-c', 'echo x; sleep 1000'], ms)
      if (!late.output.startsWith('x') && ms < 20_000) continue
      assert.equal(late, { exitCode: null, output: `x\ntimed out after ${ms} ms` })
      break
    }
    assert.ok((await runtime.stats(main('a')))!.cpu > 50)
    // Docker keeps the output open for 2 s more while a child has it. The timeout has to fall within them, however
    // slow the engine is. It is too short without an exit code, and too long with the child's output.
    const leavesChild = ['sh', '-c', '(sleep 1.5; echo late; sleep 60) & exit 4']
    let timeoutMs = 1000
    const timesOutAfterExit = async () => {
      // Docker reports ends in order, so this waits until it is done with earlier commands.
      await runtime.exec(main('a'), ['true'], 30_000)
      const { exitCode, output } = await runtime.exec(main('a'), leavesChild, timeoutMs)
      timeoutMs += exitCode === null ? 1000 : -500
      return exitCode === 4 && output === ''
    }
    await until(timesOutAfterExit, 'its exit code counts', 120_000)
    assert.is(await runtime.stats(main('b')), undefined)
    assert.is((await failureOf(runtime.exec(main('b'), ['true'], 100))).code, 'not-running')
    assert.equal(told, [])
  }),
)

testDocker(
  'a tagged command does not overlap with itself, and is killed with its children',
  withAgent(async ({ runtime }) => {
    await runtime.start(containerStart({ allocation: 'a', args: ['sleep', '1000'] }))
    const tag = crypto.randomUUID()
    const command = ['sh', '-c', 'setsid sleep 777 & env -i /bin/sleep 777 & wait']
    const count = async () =>
      (await runtime.exec(main('a'), ['ps'], 30_000)).output.match(/sleep 777$/gm)?.length ?? 0
    const first = runtime.exec(main('a'), command, 120_000, { tag })
    await until(async () => (await count()) === 2, 'both children run')
    const second = await failureOf(runtime.exec(main('a'), command, 1, { tag: 'next' }))
    assert.match(second.message, 'an earlier run')
    await killTagged(tag)
    assert.is((await first).exitCode, 137)
    await until(async () => (await count()) === 0, 'both children have ended')
  }),
)

testDocker(
  'an exclusive command kills its earlier run, but not the background work of that run',
  withAgent(async ({ runtime }) => {
    await runtime.start(containerStart({ allocation: 'a', args: ['sleep', '1000'] }))
    const exclusive = ['sh', '-c']
    const sleeping = async () =>
      (await runtime.exec(main('a'), ['ps'], 30_000)).output.match(/sleep 77\d$/gm)?.sort() ?? []
    const script = 'setsid sleep 771 >/dev/null 2>&1 & sleep 772 & wait'
    const first = runtime.exec(main('a'), [...exclusive, script], 120_000, { exclusive })
    await until(async () => (await sleeping()).length === 2, 'both children run')
    const second = await runtime.exec(main('a'), [...exclusive, 'true'], 30_000, { exclusive })
    assert.equal([(await first).exitCode, second.exitCode], [137, 0])
    assert.equal(await sleeping(), ['sleep 771'])
  }),
)

testDocker(
  'start finds a container that an earlier agent left, without observe',
  withAgent(async (first, another) => {
    const start = containerStart({ allocation: 'a', args: ['sleep', '1000'] })
    const { containerId } = await first.runtime.start(start)
    await first.runtime.close()
    assert.is((await another().runtime.start(start)).containerId, containerId)
  }),
)

testDocker(
  'agents on one engine keep their hands off each other’s',
  withAgent(async ({ runtime }) => {
    const start = containerStart({ allocation: 'a', args: ['sleep', '1000'] })
    await runtime.start(start)
    const other = agentOn(engine, 'another-node')
    assert.equal(await other.runtime.observe(), [])
    assert.is((await other.runtime.stop(main('a'), 0)).reason.message, 'was not running')
    await other.runtime.remove('a')
    assert.is((await failureOf(other.runtime.start(start))).code, 'name-taken')
    await other.runtime.close()
    assert.is((await runtime.observe())[0]?.running, true)
  }),
)

testDocker(
  'a container that somebody else removed has ended, and can be started anew',
  withAgent(async ({ runtime, told }) => {
    const start = containerStart({ allocation: 'a', args: ['sleep', '1000'] })
    const { containerId } = await runtime.start(start)
    await docker().getContainer(containerId!).remove({ force: true })
    await exitOf(told, main('a'))
    assert.is.not((await runtime.start(start)).containerId, containerId)
  }),
)

testDocker(
  'a program that the image lacks is told by the code and the log, as its init starts it',
  withAgent(async ({ runtime, told }) => {
    await runtime.start(containerStart({ allocation: 'a', args: ['/no/such'] }))
    assert.equal(await exitOf(told, main('a')), exitedWith(127))
    assert.match(await readAll(runtime, main('a'), { stream: 'stderr' }), /\/no\/such/)
  }),
)

// Podman creates a missing path, so this one is removed with the engine.
const absent = `${engine?.socketPath}-absent`
const refusals: [what: string, docker: object, code: string, text: RegExp][] = [
  ['an image that is not to be pulled', { image: 'no/such:1' }, 'image-missing', /never to pull/],
  [
    'an image that no registry has',
    { image: 'registry.invalid/no/such:1', pull: 'missing' },
    'image-missing',
    /registry.invalid\/no\/such:1 could not be pulled: .+/,
  ],
  [
    'an image that must be pulled and cannot be',
    { image: 'registry.invalid/no/such:1', pull: 'always' },
    'image-missing',
    /could not be pulled: .+/,
  ],
  [
    'a folder that is not there',
    { mounts: [{ source: `${absent}/no/such/folder`, target: '/x' }] },
    'create-failed',
    /\/no\/such\/folder/,
  ],
]
for (const [what, wishes, code, text] of refusals)
  testDocker(
    `refuses ${what}`,
    withAgent(
      async ({ runtime, told }) => {
        const start = containerStart({ allocation: 'a', args: ['true'], docker: wishes })
        const failure = await failureOf(runtime.start(start))
        assert.is(failure.code, code, failure.message)
        assert.match(failure.message, text)
        assert.is(failure.definite, true)
        assert.equal([await runtime.observe(), told], [[], []])
        await runtime.remove('a')
      },
      { 'host-paths': [absent] },
    ),
  )

testDocker(
  'a stop does not wait for an image that takes its time',
  withAgent(async ({ runtime, told }) => {
    const connections = new Set<Socket>()
    const registry = createServer((socket) => {
      connections.add(socket)
      socket.on('error', () => undefined)
    })
    await new Promise<void>((resolve) => registry.listen(0, '127.0.0.1', resolve))
    const { port } = registry.address() as AddressInfo
    const slow = { image: `127.0.0.1:${port}/slow:1`, pull: 'missing' }
    const starting = failureOf(
      runtime.start(containerStart({ allocation: 'a', args: ['true'], docker: slow })),
    )
    await until(() => connections.size > 0, 'the pull')
    assert.is((await runtime.stop(main('a'), 0)).reason.message, 'was not running')
    const failure = await starting
    assert.equal([failure.code, failure.definite], ['start-cancelled', true])
    assert.equal(told, [])
    registry.close()
    for (const socket of connections) socket.destroy()
  }),
)

testDocker(
  'restores the limits of a container, also after a resize and an adoption',
  withAgent(async ({ runtime }, another) => {
    const task = { resources: { cpu: 100, memory: 32 } }
    const start = containerStart({ allocation: 'a', args: ['sleep', '999'], task })
    const { containerId } = await runtime.start(start)
    const { directories } = (await runtime.examine(main('a')))!.cgroup
    const fileOf = (...names: string[]): string =>
      directories.flatMap((each) => names.map((name) => join(each, name))).find(existsSync)!
    const pids = fileOf('pids.max')
    const files = [
      pids,
      fileOf('memory.max', 'memory.limit_in_bytes'),
      fileOf('cpu.weight', 'cpu.shares'),
    ]
    const limits = (): string[] => files.map((file) => readFileSync(file, 'utf8'))
    assert.equal(await runtime.repairLimits!(main('a')), [])
    await runtime.resize(main('a'), { ...start.spec.resources, cpu: 500, memory: 64 })
    const resized = limits()
    assert.equal(await runtime.repairLimits!(main('a')), [])

    await docker()
      .getContainer(containerId!)
      .update({ Memory: 2 ** 30, MemorySwap: 2 ** 30, CpuShares: 9000 })
    const repaired = await runtime.repairLimits!(main('a'))
    assert.match(repaired.toSorted().join(), /^cpu\.\w+,memory\.\w+$/)
    assert.equal(limits(), resized)

    writeFileSync(pids, 'max')
    const next = another().runtime
    await next.observe()
    assert.equal(await next.repairLimits!(main('a')), ['pids.max'])
    assert.equal(limits(), resized)
  }),
)

testDocker('publishes a port on a bridge, in a network of its own', async () => {
  const isolated = startEngine({ isolated: true })
  const { runtime } = agentOn(isolated, 'bridge-node')
  try {
    const start = containerStart({
      allocation: 'a',
      args: ['httpd', '-f', '-p', '80', '-h', '/www'],
      task: { ports: [{ name: 'http', container: 80 }] },
      ports: { http: 20_080 },
    })
    await runtime.start(start)
    const get = (): string => {
      const curl = ['curl', '-s', '--max-time', '2', 'http://127.0.0.1:20080/']
      const args = [`--net=/run/netns/${isolated.namespace}`, ...curl]
      return spawnSync('nsenter', args, { encoding: 'utf8' }).stdout
    }
    await until(() => get() === 'hello from a container\n', 'an answer')
    const taken = await failureOf(runtime.start({ ...start, allocation: 'b' }))
    assert.equal([taken.code, taken.definite], ['start-failed', true])
    assert.match(taken.message, /20080/)
    for (const allocation of ['a', 'b']) await runtime.remove(allocation)
  } finally {
    await runtime.close()
    isolated.down()
  }
})

test.run()
