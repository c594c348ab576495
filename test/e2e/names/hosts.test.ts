/**
 * Three agents on hosts of their own. Programs on every host reach a service at one address, while its instances move.
 * In order, on one cluster.
 */

import { spawnSync } from 'node:child_process'
import { createInterface } from 'node:readline'
import { isDeepStrictEqual } from 'node:util'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type LocalAgent, type LocalCluster, until } from '../../../scripts/cluster/cluster.ts'
import { isRunning, nodes, runningOf, untilAgreed } from '../../../scripts/testbed/client/shapes.ts'
import { whyNoNetBed } from '../../../scripts/testbed/netbed.ts'
import { TestBed } from '../../../scripts/testbed/test-bed.ts'
import { pairsOfOneAddress } from '../../protocol/worlds/same-address.ts'
import { skipIf } from '../../skip.ts'
import { hasNft, needsNft, strictFirewall } from '../beds/firewall.ts'
import { clientNames, lookUps, whyNoClient } from './clients.ts'
import { web } from './web.ts'

const names = skipIf(whyNoNetBed(), suite('e2e/names/hosts'))
let bed: TestBed
let cluster: LocalCluster
const boundMs = 180_000

names.after(async () => {
  await bed?.stop()
})

const agent = (i: number) => cluster.agents[i - 1]!

async function submit(job: object, to = agent(1)): Promise<void> {
  const answer = await to.request('POST', '/v1/jobs?upsert=true', job)
  assert.ok(answer.ok, await answer.text())
}

/** Runs a program on host `i`. */
function onHost(i: number, command: readonly string[]): string {
  const [first, ...rest] = bed.commandOn(i - 1, command)
  const { stdout, stderr } = spawnSync(first!, rest, { encoding: 'utf8', timeout: 20_000 })
  return (stdout + stderr).trim()
}

const caller = new URL('../beds/caller.ts', import.meta.url).pathname
const call = (...words: string[]) => [process.execPath, '--no-warnings', caller, ...words]

/** What a program on host `i` gets from there. */
const get = (i: number, url: string) => onHost(i, call('get', url))

/** What a task on `n1` gets from there. */
async function said(id: string, url: string, process: object = {}): Promise<string> {
  return await output(id, { command: call('get', url), ...process })
}

/** What a task on `n1` writes. */
async function output(id: string, process: object): Promise<string> {
  const task = { name: 'main', process }
  const constraints = [{ attribute: 'node.name', operator: '=', value: 'n1' }]
  await submit({ id, type: 'batch', constraints, tasks: [task] })
  const path = `/v1/jobs/${encodeURIComponent(id)}`
  const state = async () => (await agent(1).get<{ state: string }>(path)).state
  await until(async () => (await state()) === 'complete', `${id} is complete`, boundMs)
  return (await (await agent(1).request('GET', `${path}/logs?format=text`)).text()).trim()
}

/** Undefined while the agent has not heard of it. */
async function addressOf(service: string, asked: LocalAgent): Promise<string | undefined> {
  const answer = await asked.request('GET', `/v1/services/${service}`)
  return ((await answer.json()) as { address?: string }).address
}

names('every host reaches the service at the same address', async () => {
  bed = new TestBed({ agents: 3, flags: ['--names', 'auto'] })
  if (hasNft) onHost(1, strictFirewall)
  cluster = bed.cluster
  for (const onStop of ['stop', 'keep', 'stop']) await cluster.add([], { STARLING_ON_STOP: onStop })
  await cluster.fill()
  await submit(web(1, 'n2'))
  await until(
    async () => (await runningOf(agent(3), 'web')).some(({ healthy }) => healthy),
    'web is healthy',
    boundMs,
  )
  await untilAgreed(cluster.agents)
  const address = await addressOf('web', agent(1))
  for (const i of [1, 2, 3]) {
    assert.is(await addressOf('web', agent(i)), address)
    await until(() => get(i, `http://${address}`) === 'n2', `n${i} reaches web`, boundMs)
    assert.is(onHost(i, call('send', `udp://${address}:7`)), 'n2')
  }
  assert.is(get(1, `http://${address}:81`), 'ECONNREFUSED')
  const path = async () => (await agent(1).get<{ servicePath: string }>('/v1/cluster')).servicePath
  if (hasNft) await until(async () => (await path()) === 'nftables', 'the kernel helps', boundMs)
  else assert.is(await path(), 'proxy')
})

names('tasks reach it by its name, and by a short one in its folder', async () => {
  const urls = ['http://web.service.starling', 'http://web']
  for (const [i, url] of urls.entries()) assert.is(await said(`caller-${i}`, url), 'n2')
  // As root, the name of nobody is that of a user who has to be changed to.
  assert.is(await said('shop/caller', 'http://web.default.svc', { user: 'nobody' }), 'n2')
  assert.is(await said('shop/lost', 'http://web'), 'ENOTFOUND')
  assert.match(get(1, 'http://web.service.starling'), /^E/, 'the host has the resolver that it had')
})

for (const client of clientNames)
  skipIf(whyNoClient(client), names)(
    `${client} has a resolver of its own, and finds it, too`,
    async () => {
      const command = ['sh', '-c', lookUps(client, ['web', 'web.service.starling'])]
      const address = await addressOf('web', agent(1))
      assert.equal((await output(`client-${client}`, { command })).split('\n'), [address, address])
    },
  )

/** Prints the status of a read, of one without a token, and of a write. */
const asking = `const { STARLING_API: api, STARLING_TOKEN: token } = process.env
const ask = async (options) =>
  process.stdout.write((await fetch(api + '/v1/jobs', options)).status + '\\n')
const headers = { authorization: 'Bearer ' + token }
ask({ headers }).then(() => ask({})).then(() => ask({ headers, method: 'POST' }))`

names('a task may read from the API of its node, which listens on the loopback only', async () => {
  const command = [process.execPath, '-e', asking]
  assert.is(await output('asking', { command }), '200\n401\n403')
  assert.match(await said('to-api', 'http://api.starling/healthz'), '"status":"ok"')
})

/** The kernel passes on what `n1` says to the first one, and only the proxy lets clients stick to an instance. */
const bothWays = ['web', 'sticky-web']

/** Starts a program on `n1`, and returns the lines that it has written so far. */
function start(...words: string[]): string[] {
  const program = bed.spawnOn(0, call(...words), { stdio: ['ignore', 'pipe', 'inherit'] })
  const lines: string[] = []
  createInterface({ input: program.stdout! }).on('line', (line) => lines.push(line))
  return lines
}

/** What clients say about connections that they hold. */
let held: string[][]

names('a connection outlives the agent, and the process that serves it an upgrade', async () => {
  const address = await addressOf('web', agent(1))
  const addresses = await Promise.all(bothWays.map((name) => addressOf(name, agent(1))))
  held = addresses.map((each) => start('hold', `http://${each}/held`))
  await until(() => held.flat().length === 2, 'the connections are open', boundMs)
  await agent(1).kill()
  assert.is(get(1, `http://${address}`), 'n2')
  const names = new URL('../../../node/features/discovery/process.ts', import.meta.url).pathname
  const [, id] = /"cluster":"(\w+)"/.exec(agent(1).log())!
  assert.is(onHost(1, call('upgrade', names, id!)), 'ok')
  assert.is(get(1, `http://${address}`), 'n2')
  agent(1).start()
  await cluster.whole()
})

names('connections go on while the agent beside the instance is replaced', async () => {
  const address = await addressOf('web', agent(1))
  const seen = async () => (await nodes(agent(1))).find(({ name }) => name === 'n2')!.state
  await agent(2).terminate()
  await until(async () => ['left', 'down'].includes(await seen()), 'the agent is gone', boundMs)
  const answers = onHost(1, call('poll', `http://${address}`, '100')).split('\n')
  assert.equal([...new Set(answers)], ['n2'], 'its tasks are there')
  agent(2).start(['--on-stop', 'stop'])
  await cluster.whole()
  assert.is(get(1, `http://${address}`), 'n2')
  assert.equal(held, [['open'], ['open']])
})

names('a slot keeps its address while it moves', async () => {
  const ledger = (node: string) => ({ ...web(1, node, 'ledger'), slotAddresses: true })
  await submit(ledger('n2'))
  await until(() => isRunning(agent(3), 'ledger', 1), 'ledger runs', boundMs)
  const [slot] = await runningOf(agent(3), 'ledger')
  await until(() => get(1, `http://${slot!.address}`) === 'n2', 'slot 0 answers on n2', boundMs)
  assert.is(await said('to-slot', 'http://0.ledger.job.starling'), 'n2')
  await submit(ledger('n3'))
  await until(() => get(1, `http://${slot!.address}`) === 'n3', 'slot 0 answers on n3', boundMs)
})

names('a program of the user can still listen on the ports of a service', async () => {
  for (const name of bothWays)
    assert.is(get(1, `http://${await addressOf(name, agent(1))}:5432`), 'n2')
  for (const i of [1, 2, 3])
    for (const port of ['80', '5432']) assert.is(onHost(i, call('listen', port)), 'ok')
})

/** Clients on `n1` that connect all the time. */
let polled: string[][]

/** What they get from now on. */
async function next(answers: number): Promise<string[]> {
  const counts = polled.map((each) => each.length)
  const have = () => polled.every((each, i) => each.length >= counts[i]! + answers)
  await until(have, `${answers} more answers`, boundMs)
  return polled.flatMap((each, i) => each.slice(counts[i]))
}

names('connections to a dead node end, and new ones go to an instance that lives', async () => {
  await submit(web(1, 'n2|n3'))
  const addresses = await Promise.all(bothWays.map((name) => addressOf(name, agent(1))))
  polled = addresses.map((each) => start('poll', `http://${each}`))
  assert.equal([...new Set(await next(10))], ['n2'])
  assert.equal(held, [['open'], ['open']])
  bed.network.part(2)
  await until(() => polled.every((each) => each.at(-1) === 'n3'), 'n3 answers', boundMs)
  assert.equal([...new Set(await next(50))], ['n3'])
  const haveEnded = () => held.every((each) => each.at(-1) === 'ended')
  await until(haveEnded, 'the connections to n2 have ended', boundMs)
})

names('two services that would have one address each get their own after a partition', async () => {
  const before = await addressOf('web', agent(1))
  const [[older, younger]] = pairsOfOneAddress(1) as [[string, string]]
  await submit(web(0, 'n1', older))
  await submit(web(0, 'n2', younger), agent(2))
  const wanted = await addressOf(older, agent(1))
  assert.is(await addressOf(younger, agent(2)), wanted)
  bed.network.heal()
  const addresses = (of: LocalAgent) =>
    Promise.all([older, younger, 'web'].map((name) => addressOf(name, of)))
  const areTold = async () => {
    const [here, there] = await Promise.all([agent(1), agent(2)].map(addresses))
    return !here!.includes(undefined) && isDeepStrictEqual(here, there)
  }
  await until(areTold, 'both agents know all of them', boundMs)
  const [first, second, other] = await addresses(agent(1))
  assert.equal([first, other], [wanted, before])
  assert.is.not(second, wanted)
  const news = `${younger} has the address ${second} now`
  assert.match((await agent(1).get<{ note: string }>(`/v1/jobs/${younger}/why`)).note, news)
  for (const i of [1, 2]) {
    const path = '/v1/events?type=address-changed&tail=10&follow=false'
    const told = async () => (await agent(i).request('GET', path)).text()
    await until(async () => (await told()).includes(news), `n${i} tells it`, boundMs)
  }
})

names('an instance that crashes only ends the connections that it had', async () => {
  await cluster.whole()
  await submit(web(2, 'n2|n3'))
  const healthy = async () => (await runningOf(agent(1), 'web')).filter((each) => each.healthy)
  // Slot 0 may still run on both sides of the partition that has just healed, and one of the two has to end.
  const slots = async () => (await healthy()).map(({ slot }) => slot).sort()
  await until(async () => isDeepStrictEqual(await slots(), [0, 1]), 'both are healthy', boundMs)
  const counts = polled.map((each) => each.length)
  const { id, tasks } = (await healthy()).find(({ slot }) => slot === 1)!
  process.kill(tasks[0]!.pid!, 'SIGKILL')
  const isBack = async () =>
    (await healthy()).some((each) => each.id === id && each.tasks[0]!.restarts === 1)
  await until(isBack, 'it is healthy again', boundMs)
  for (const [i, answers] of polled.entries()) {
    const failures = answers.slice(counts[i]).filter((answer) => !/^n[23]$/.test(answer))
    // Each client has one connection at a time.
    assert.ok(failures.length <= 1, failures.join())
  }
  await submit(web(1, 'n2|n3'))
})

names('no connection fails while instances are replaced, and while a node is drained', async () => {
  const counts = polled.map((each) => each.length)
  const only = async () => {
    const running = await runningOf(agent(1), 'web')
    return running.length === 1 ? running[0] : undefined
  }
  await until(async () => (await only()) !== undefined, 'one instance is left', boundMs)
  const before = (await only())!.id
  await agent(1).request('POST', '/v1/jobs/web/restart')
  const isReplaced = async () => ((await only())?.id ?? before) !== before
  await until(isReplaced, 'web has a new instance', boundMs)
  const { node } = (await only())!
  await agent(1).request('POST', `/v1/nodes/${node}/drain`, { draining: true })
  const other = node === 'n2' ? 'n3' : 'n2'
  const isMoved = () => polled.flatMap((each) => each.slice(-10)).every((each) => each === other)
  await until(isMoved, `only ${other} answers`, boundMs)
  const answers = polled.flatMap((each, i) => each.slice(counts[i]))
  assert.equal([...new Set(answers)].sort(), ['n2', 'n3'])
})

/** What clients on `n1` get that begin to connect now. */
async function answersNow(): Promise<string[]> {
  const addresses = await Promise.all(bothWays.map((name) => addressOf(name, agent(1))))
  return addresses.flatMap((each) => onHost(1, call('poll', `http://${each}`, '10')).split('\n'))
}

skipIf(needsNft, names)('the addresses work when somebody empties the firewall', async () => {
  onHost(1, ['nft', 'flush', 'ruleset'])
  for (const answer of await answersNow()) assert.match(answer, /^n[23]$/)
  const tables = () => onHost(1, ['nft', 'list', 'tables'])
  await until(() => tables() === 'table ip starling', 'the rules are back', boundMs)
})

names('the addresses come back when the network of the machine has restarted', async () => {
  const range = '10.96.0.10 via'
  assert.match(onHost(1, ['ip', 'route']), range)
  // One program does both, because the route may be back before the next one has started.
  const restart = "printf 'link set starling0 down\\nroute show\\n' | ip -batch -"
  assert.not.match(onHost(1, ['sh', '-c', restart]), range)
  const hasRoute = () => onHost(1, ['ip', 'route']).includes(range)
  await until(hasRoute, 'the route is back', boundMs)
  for (const answer of await answersNow()) assert.match(answer, /^n[23]$/)
})

names('an agent that stops leaves nothing behind', async () => {
  assert.match(onHost(1, ['ip', 'route']), '10.96.0.10 via')
  await agent(1).terminate()
  const routes = () => onHost(1, ['ip', 'route'])
  await until(() => !routes().includes('10.96.0.10 via'), 'the route is gone', boundMs)
  await until(() => !onHost(1, ['ip', 'link']).includes('starling0'), 'the link is gone', boundMs)
  if (hasNft) assert.is(onHost(1, ['nft', 'list', 'tables']), '')
})

names.run()
