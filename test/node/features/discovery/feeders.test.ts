/** Agents that feed the names process, by the same code as on a machine, over a socket in a directory of the test. */
import { once } from 'node:events'
import { linkSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { version } from '../../../../node/base/version.ts'
import { removeDeadSockets } from '../../../../node/features/discovery/dead-sockets.ts'
import { Feeders } from '../../../../node/features/discovery/feeders.ts'
import {
  type FromAgent,
  readMessages,
  type ToAgent,
  toLine,
} from '../../../../node/features/discovery/messages.ts'
import type { NameTable } from '../../../../node/features/discovery/table.ts'
import { until } from '../../../../scripts/cluster/cluster.ts'

const feeding = suite('feeders')
const boundMs = 10_000

/** The address of the only service says whose table it is. */
function tableOf(address: string): NameTable {
  const services = [{ name: 'web', address, ports: {} }]
  return { self: 'a', services, slots: [], resolvers: {}, nodes: {}, jobs: {} }
}

class Agent {
  readonly heard: ToAgent[] = []
  readonly #socket

  constructor(path: string, cluster: string, as = version) {
    this.#socket = connect(path)
    readMessages<ToAgent>(this.#socket, (state) => this.heard.push(state))
    this.say({ type: 'hello', cluster, version: as, command: [`names-${as}`] })
  }

  get isServed(): boolean | undefined {
    return this.heard.at(-1)?.isServing
  }

  say(message: FromAgent): void {
    this.#socket.write(toLine(message))
  }

  tell(address: string): void {
    this.say({ type: 'table', table: tableOf(address) })
  }

  async crash(): Promise<void> {
    this.#socket.destroy()
    await once(this.#socket, 'close')
  }
}

feeding('the first cluster has the addresses until its last agent says goodbye', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'starling-feeders-'))
  const served: string[] = []
  let isOver = false
  const feeders = new Feeders({
    onTable: ({ services }) => void served.push(services[0]!.address),
    onEnd: () => {
      isOver = true
    },
    onSilence: () => undefined,
    onUpgrade: () => undefined,
  })
  const path = join(directory, 'names.sock')
  await feeders.listen(path)
  const first = new Agent(path, 'ours')
  await until(() => first.isServed === true, 'the first is served', boundMs)
  const other = new Agent(path, 'other')
  await until(() => other.isServed === false, 'another cluster is told that it is not', boundMs)
  assert.match(other.heard.at(-1)!.trouble ?? '', /another cluster/)
  other.tell('10.96.1.2')
  first.tell('10.96.1.1')
  await until(() => served.length > 0, 'a table is served', boundMs)
  await first.crash()
  const isAbandoned = () => /its agent is gone/.test(other.heard.at(-1)!.trouble ?? '')
  await until(isAbandoned, 'the other one hears that the first has crashed', boundMs)
  assert.is(other.isServed, false)
  const again = new Agent(path, 'ours')
  await until(() => again.isServed === true, 'the first is served again', boundMs)
  assert.equal(served, ['10.96.1.1'])
  again.say({ type: 'goodbye' })
  await until(() => other.isServed === true, 'the other one takes its place', boundMs)
  assert.equal(served, ['10.96.1.1', '10.96.1.2'])
  const last = new Agent(path, 'other')
  await until(() => last.isServed === true, 'agents of one cluster share it', boundMs)
  other.say({ type: 'goodbye' })
  last.tell('10.96.1.3')
  await until(() => served.at(-1) === '10.96.1.3', 'the last one counts', boundMs)
  assert.is(last.heard.at(-1)!.takesChanges, true)
  const changes = { services: { web: tableOf('10.96.1.4').services[0] } }
  last.say({ type: 'changes', changes })
  await until(() => served.at(-1) === '10.96.1.4', 'it may tell changes only', boundMs)
  assert.is(isOver, false)
  last.say({ type: 'goodbye' })
  await until(() => isOver, 'it ends with the last agent', boundMs)
  feeders.close()
  rmSync(directory, { recursive: true })
})

feeding('an agent of another version brings a process of its own', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'starling-feeders-'))
  const started: string[] = []
  const feeders = new Feeders({
    onTable: () => undefined,
    onSilence: () => undefined,
    onEnd: () => undefined,
    onUpgrade: (command) => started.push(...command),
  })
  await feeders.listen(join(directory, 'names.sock'))
  const agent = new Agent(join(directory, 'names.sock'), 'ours', '99.0.0')
  await until(() => agent.isServed === true, 'it is served meanwhile', boundMs)
  assert.equal(started, ['names-99.0.0'])
  await agent.crash()
  const other = new Agent(join(directory, 'names.sock'), 'other', '99.0.0')
  await until(() => other.isServed === false, 'another cluster is not served', boundMs)
  assert.equal(started, ['names-99.0.0'], 'and brings none')
  await other.crash()
  feeders.close()
  rmSync(directory, { recursive: true })
})

feeding('the sockets of processes that were killed are removed, and no others', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'starling-feeders-'))
  const at = (name: string) => join(directory, name)
  const listen = async (name: string) => {
    const server = createServer((socket) => socket.destroy())
    await once(server.listen(at(name)), 'listening')
    return server
  }
  const living = await listen('names-1.sock')
  const killed = await listen('closing')
  for (const name of ['names-2.sock', 'names-3-7.sock', 'somebody.sock'])
    linkSync(at('closing'), at(name))
  killed.close()
  await removeDeadSockets(directory)
  assert.equal(readdirSync(directory).sort(), ['names-1.sock', 'somebody.sock'])
  living.close()
  rmSync(directory, { recursive: true })
})

feeding.run()
