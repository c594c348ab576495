/** An installed agent at a stop of Docker and at a shutdown. Two scripts stand in for the programs of systemd. */
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import Docker from 'dockerode'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type LocalAgent, LocalCluster, until } from '../../scripts/cluster/cluster.ts'
import { isRunning } from '../../scripts/testbed/client/shapes.ts'
import { image, startEngine, whyNoEngine } from '../../scripts/testbed/docker-engine.ts'
import { enterSealedNetwork } from '../../scripts/testbed/sealed.ts'
import { skipIf } from '../skip.ts'

enterSealedNetwork()
const test = suite('e2e/shutdown')
let directory: string
let cluster: LocalCluster

const read = (name: string): string => readFileSync(join(directory, name), 'utf8')
const notes = (): string => read('notes').trim().replaceAll('\n', ' ')
const write = (name: string, text: string): void =>
  writeFileSync(join(directory, name), text, { mode: 0o755 })

test.before.each(() => {
  directory = mkdtempSync(join(tmpdir(), 'starling-shutdown-'))
  write('notes', '')
  write('systemctl', '#!/bin/sh\necho running')
  write('systemd-notify', `#!/bin/sh\necho "$1" >>${directory}/notified`)
})

test.after.each(async () => {
  await cluster.stop()
  rmSync(directory, { recursive: true })
})

async function startAgent(
  runtime: 'process' | 'docker',
  flags: string[],
  env = {},
): Promise<LocalAgent> {
  cluster = new LocalCluster({ agents: 1, runtime, flags: ['--on-stop', 'keep', ...flags] })
  const agent = await cluster.add([], {
    PATH: `${directory}:${process.env.PATH}`,
    STARLING_PROGRAM: 'starling',
    STARLING_AUTH: 'auto',
    INVOCATION_ID: 'test',
    NOTIFY_SOCKET: join(directory, 'notify'),
    ...env,
  })
  await cluster.whole()
  return agent
}

/** The task takes a second to stop, and then exits with 0. */
function taskOf(name: string, runtime: (command: string[]) => object): object {
  const note = (text: string) => `echo ${text} >>${directory}/notes`
  const onSignal = `${note(`${name}-signal`)}; sleep 1; ${note(`${name}-done`)}; exit 0`
  return {
    name,
    ...runtime(['sh', '-c', `trap '${onSignal}' USR1; ${note('up')}; sleep 300 & wait`]),
    beforeStop: ['sh', '-c', note(`${name}-hook`)],
    stopSignal: 'SIGUSR1',
    stopGrace: '3m',
  }
}

async function run(agent: LocalAgent, job: object): Promise<void> {
  const answer = await agent.request('POST', '/v1/jobs', { id: 'db', ...job })
  assert.ok(answer.ok, await answer.text())
}

test('a restart of the agent keeps a task, and a shutdown stops it as its job says', async () => {
  const agent = await startAgent('process', ['--processes', 'plain'])
  await run(agent, { tasks: [taskOf('main', (command) => ({ process: { command } }))] })
  await until(() => notes() === 'up', 'the task runs', 30_000)
  await agent.terminate()
  assert.is(notes(), 'up')
  assert.is(read('notified'), 'READY=1\n')

  write('systemctl', '#!/bin/sh\necho stopping; exit 1')
  write('notified', '')
  agent.start()
  await until(() => read('notified') !== '', 'the next agent is up', 60_000)
  await agent.terminate()
  assert.is(agent.child!.exitCode, 0)
  assert.is(notes(), 'up main-hook main-signal main-done')
  assert.match(read('notified'), 'EXTEND_TIMEOUT_USEC=')
})

skipIf(whyNoEngine(), test)(
  'containers stop before Docker does, and a batch is not complete by that',
  async () => {
    const engine = startEngine({ lacksLiveRestore: true })
    try {
      const { socketPath } = engine
      const agent = await startAgent('docker', ['--host-paths', directory], {
        DOCKER_HOST: `unix://${socketPath}`,
      })
      const mounts = [{ source: directory, target: directory }]
      const container = (args: string[]) => ({ docker: { image, args, mounts, pull: 'never' } })
      const tasks = [taskOf('main', container), { ...taskOf('side', container), role: 'sidecar' }]
      await run(agent, { type: 'batch', tasks })
      await until(() => notes() === 'up up', 'the containers run', 60_000)
      // A container's process runs before Docker lists it, and before the agent knows of its start.
      await until(() => isRunning(agent, 'db', 1), 'the agent reports both containers', 60_000)
      const docker = new Docker({ socketPath })
      const containers = await docker.listContainers()
      assert.is(containers.length, 2)
      for (const { Id } of containers)
        assert.is((await docker.getContainer(Id).inspect()).Config.StopTimeout, 180)

      const socket = connect(join(agent.data, 'engine-stop.sock')).resume()
      socket.write('stop')
      await once(socket, 'close')
      assert.is(notes(), 'up up main-hook main-signal main-done side-hook side-signal side-done')
      assert.equal(await docker.listContainers(), [])

      engine.kill()
      engine.up()
      await until(() => notes().endsWith('side-done up up'), 'they run again', 60_000)
    } finally {
      engine.down()
    }
  },
)

test.run()
