/**
 * Removes, changes or reverts each item of docs/operations/host-state.md on n2, in a seeded order. The controller is
 * paused meanwhile, so that flows begin under the wrong state. SEED picks another order and other variants, and
 * prints the times. ALL_FAULTS=1 runs every variant.
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Random } from '../../../protocol/base/random.ts'
import { until } from '../../../scripts/cluster/cluster.ts'
import { said, says } from '../../../scripts/testbed/client/command-line.ts'
import { whyNoEngine } from '../../../scripts/testbed/docker-engine.ts'
import { whyNoNetBed } from '../../../scripts/testbed/netbed.ts'
import { requiredInCi } from '../../../scripts/testbed/required-in-ci.ts'
import { skipIf } from '../../skip.ts'
import { boundMs, type Caller, container, job, outsider, PolicyBed, program } from './bed.ts'
import type { Outcome, Request } from './flows.ts'
import { faults } from './host-faults.ts'

const missing = ['nft', 'iptables', 'conntrack', 'wg', 'busybox'].find(
  (name) => spawnSync(name, ['--help']).error,
)
const reason = whyNoNetBed() ?? whyNoEngine() ?? requiredInCi(missing && `it needs ${missing}`)
const host = skipIf(reason, suite('e2e/host-state'))

const repairMs = 15_000
const flows = [process.execPath, '--no-warnings', join(import.meta.dirname, 'flows.ts')]
const children: ChildProcess[] = []
let bed: PolicyBed

host.after(async () => {
  for (const child of children) child.kill()
  await bed?.stop()
})

/** Starts a client, which also serves the ports. */
function endAt([first, ...rest]: Caller, ...ports: string[]) {
  const child = spawn(first!, [...rest, ...flows, 'serve', ...ports], {
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
  })
  children.push(child)
  const waiting: ((outcome: Outcome) => void)[] = []
  child.on('message', ([id, outcome]: [number, Outcome]) => waiting[id]!(outcome))
  return (request: Omit<Request, 'id'>) =>
    new Promise<Outcome>((resolve) => child.send({ ...request, id: waiting.push(resolve) - 1 }))
}

/** A TCP connection through NAT may be reset while its rules are missing, but it must not hang. */
type Expected = 'direct' | 'translated' | 'denied'
let rows: { name: string; ask: ReturnType<typeof endAt>; url: string; expected: Expected }[]
let variables: string
let keeper: number

async function wrongRows(...ages: Omit<Request, 'id' | 'url'>[]): Promise<string[]> {
  const asked = rows.flatMap(({ name, ask, url, expected }) =>
    ages.map(async (age) => {
      const outcome = await ask({ url, ...age })
      const mayClose =
        age.keep === 'during' || (age.keep && !age.renew && expected === 'translated')
      const works = outcome === 'answered' || (mayClose && outcome === 'closed')
      const isRight = expected === 'denied' ? outcome !== 'answered' : works
      return isRight ? [] : [`${name}, ${url}, ${age.keep ?? 'new'}: ${outcome}`]
    }),
  )
  return (await Promise.all(asked)).flat()
}

async function expectNone(what: string, limitMs: number, find: () => Promise<string[]>) {
  let wrong: string[] = []
  const isRight = async () => {
    wrong = await find()
    return wrong.length === 0
  }
  await until(isRight, what, limitMs).catch(() =>
    assert.unreachable(`${what}\n${wrong.join('\n')}`),
  )
}

const onSecond = (script: string) => bed.outputOn(1, ['sh', '-ec', `${variables}\n${script}`])

function repairsOf(kind: string, node = 2): number {
  return (
    readFileSync(bed.agent(node).logFile, 'utf8').split(`"host-state-repaired","kind":"${kind}`)
      .length - 1
  )
}

async function inject(script: string, isReported: () => boolean): Promise<void> {
  await expectNone(`before ${script}`, boundMs / 4, () =>
    wrongRows({ keep: 'before', renew: true }),
  )
  process.kill(keeper, 'SIGSTOP')
  try {
    await onSecond(script)
    await wrongRows({ keep: 'during', renew: true })
  } finally {
    process.kill(keeper, 'SIGCONT')
  }
  const startedAt = performance.now()
  await expectNone(script, repairMs, async () => [
    ...(await wrongRows({}, { keep: 'before' }, { keep: 'during' })),
    ...(isReported() ? [] : ['no repair was reported']),
  ])
  if (process.env.SEED)
    process.stdout.write(`${Math.round(performance.now() - startedAt)} ms: ${script}\n`)
}

function pidsLimitOf(pid: number): string {
  const groups = readFileSync(`/proc/${pid}/cgroup`, 'utf8')
  const [, controller, path] = /:(pids):(.*)/.exec(groups) ?? /^0:():(.*)/m.exec(groups)!
  return join('/sys/fs/cgroup', controller, path, 'pids.max')
}

/** It echoes on one port number, by TCP and UDP. */
function echo(
  id: string,
  node: number,
  port: number,
  ownAddress: boolean,
  isPublic: boolean,
  env = {},
) {
  const ports = ['tcp', 'udp'].map((protocol) => ({
    name: protocol,
    protocol,
    host: port,
    public: isPublic,
  }))
  const main = {
    ...program({ command: [...flows, 'serve', String(port)], ownAddress }),
    resources: { cpu: 10, memory: 128 },
    checks: [],
    env,
    ports,
  }
  const services = ports.map(({ name }) => ({ name: id.split('/')[1], port: name, listen: port }))
  return job(id, node, main, { services })
}

host('a cluster that nobody disturbs reports no repair', async () => {
  bed = new PolicyBed()
  await bed.start()
  await said(bed.agent(1), 'mesh on --wait')
  const start = async (...jobs: { id: string }[]) => {
    for (const each of jobs) await bed.send('POST', '/v1/jobs', each)
    return await Promise.all(jobs.map(({ id }) => bed.running(id, !id.startsWith('plain/'))))
  }
  const unchecked = { ...container(), checks: [] }
  const [db, web, cart, near] = await start(
    echo('shop/db', 2, 7001, true, false),
    echo('shop/web', 1, 7002, true, false),
    job('shop/cart', 2, unchecked),
    job('blog/near', 2, unchecked),
  )
  const named = async (pattern: RegExp) =>
    pattern.exec(await bed.outputOn(1, ['sh', '-c', 'ip route; ip link']))![1]
  const suffix = await named(/starling-(\w+)/)
  variables = `cd ${bed.cluster.directory}; wg=starling-${suffix}
    mesh='inet starling_mesh_${suffix}'; tasks='inet starling_tasks_${suffix}'
    db=${db!.ip}; near=${near!.ip}; node=${db!.allocation.host}; far=${web!.ip.replace(/\d+$/, '0/24')}
    veth=${await named(new RegExp(`${db!.ip} dev (\\w+)`))}; bridge=${await named(/(stv\w+-\w+)/)}
    pids=${pidsLimitOf(db!.allocation.tasks[0].pid)}
    service=${await bed.addressOf('shop/web')}; inside='${db!.from.join(' ')}'`
  await onSecond(
    'for t in "$mesh" "$tasks" "ip starling"; do echo delete table $t; nft list table $t; done >saved',
  )
  await said(bed.agent(1), 'isolate shop')
  await start(
    echo('blog/open', 2, 7003, true, true),
    echo('plain/open', 2, 7004, false, true),
    echo('plain/any', 2, 7008, false, true, { BIND: '0.0.0.0' }),
    echo('plain/private', 2, 7005, false, false),
  )
  keeper = Number(/pid=(\d+)/.exec(await onSecond('ss -xlp | grep starling/names-'))![1])
  const [fromDb, fromWeb, fromNear] = [db!, web!, near!].map(({ from }) => endAt(from))
  const [fromCart, outside] = [endAt(cart!.from, '7006'), endAt(bed.root(3), '7007')]
  const webs = `${await bed.addressOf('shop/web')}:7002`
  const table = [
    ['own folder, other node', fromWeb, `${db!.ip}:7001`, 'direct'],
    ['own folder, container to process', fromCart, `${db!.ip}:7001`, 'direct'],
    ['own folder, to a container', fromWeb, `${cart!.ip}:7006`, 'direct'],
    ['own folder, service here', fromWeb, `${await bed.addressOf('shop/db')}:7001`, 'translated'],
    ['own folder, service there', fromCart, webs, 'translated'],
    ['private port, member', fromWeb, `${db!.allocation.host}:7005`, 'direct'],
    ['to the outside', fromDb, `${outsider}:7007`, 'translated'],
    ['published, own address', outside, '10.66.0.2:7003', 'translated'],
    ['published, host network', outside, '10.66.0.2:7004', 'translated'],
    ['published, all addresses', outside, '10.66.0.2:7008', 'translated'],
    ['private port, outsider', outside, '10.66.0.2:7005', 'denied'],
    ['other folder', fromNear, `${db!.ip}:7001`, 'denied'],
    ['other folder, same bridge', fromNear, `${cart!.ip}:7006`, 'denied'],
    ['other folder, service', fromNear, webs, 'denied'],
    ['host process, other node', endAt(bed.root(1)), `${db!.ip}:7001`, 'denied'],
  ] as const
  rows = table.flatMap(([name, ask, place, expected]) =>
    ['tcp', 'udp'].map((protocol) => ({
      name,
      ask: ask!,
      url: `${protocol}://${place}`,
      expected,
    })),
  )
  await onSecond('echo 0 >/proc/sys/net/bridge/bridge-nf-call-iptables; iptables -P FORWARD DROP')
  await expectNone('at the start', boundMs / 4, () => wrongRows({}))
  const lines = [1, 2].flatMap((node) => bed.agent(node).log().split('\n'))
  assert.equal(
    lines.filter((line) => line.includes('host-state-repaired')),
    [],
  )
})

host('what others own stays, and so does the unused part of the ranges', async () => {
  const others = ['10.127.255.9', '10.111.255.9']
  for (const address of others)
    await bed.outputOn(2, ['ip', 'address', 'add', address, 'dev', 'eth0'])
  await onSecond(`ip route add 10.0.0.0/8 via ${outsider}; nft add table inet theirs`)
  const fromInstance = rows.find(({ name }) => name === 'to the outside')!.ask
  for (const ask of [fromInstance, endAt(bed.root(2))])
    for (const address of others)
      rows.push({ name: 'unused range', ask, url: `tcp://${address}:7007`, expected: 'translated' })
  await inject('ip route flush protocol 215; nft flush table $mesh', () => repairsOf('') > 1)
  assert.match(await onSecond('ip route; nft list tables'), /10\.0\.0\.0\/8 via.*inet theirs/s)
})

host('each item is repaired, and old and new flows are right again', async () => {
  const random = new Random(Number(process.env.SEED ?? 1))
  const drawn = faults.flatMap(([kind, ...variants]) =>
    (process.env.ALL_FAULTS ? variants : [random.pick(variants)]).map((script) => ({
      kind,
      script,
    })),
  )
  for (const { kind, script } of random.shuffle(drawn)) {
    const before = repairsOf(kind)
    await inject(script, () => kind === 'none' || repairsOf(kind) > before)
  }
  await says(bed.agent(1), 'doctor', /host state was repaired/)
  assert.match(
    await (await bed.agent(2).request('GET', '/metrics')).text(),
    /host_repairs_total\{kind="nftables"/,
  )
  assert.is(repairsOf('', 1), 0)
})

host("a ruleset that was saved with Docker's rules blocks no port", async () => {
  const published = (id: string) =>
    job(id, 2, container([{ name: 'open', container: 81, host: 8081 }]))
  await bed.send('POST', '/v1/jobs', published('first'))
  await bed.running('first')
  const before = repairsOf('iptables')
  await inject(
    '(echo flush ruleset; nft list ruleset) >all; nft -f all',
    () => repairsOf('iptables') > before,
  )
  await bed.send('DELETE', '/v1/jobs/first')
  await bed.send('POST', '/v1/jobs', published('second'))
  await bed.running('second')
  await bed.expect([['the next container', bed.root(3), '10.66.0.2:8081', true]])
  assert.is(repairsOf('iptables'), before + 1)
})

host('a repair ends a denied UDP flow that was tracked from its reply', async () => {
  const [cart, near] = [await bed.running('shop/cart'), await bed.running('blog/near')]
  const ask = endAt(near.from)
  const flow = { url: `udp://${cart.ip}:7006`, keep: 'reversed', localPort: 61_001 }
  assert.is(await ask(flow), 'silent')
  await onSecond(
    `conntrack -I -p udp -t 300 -s ${cart.ip} --sport 7006 -d ${near.ip} --dport 61001 2>&1`,
  )
  await until(async () => (await ask(flow)) === 'answered', 'it passes as a reply', repairMs)
  await inject('nft delete table $tasks', () => true)
  const isGone = async () => !(await onSecond('conntrack -L -p udp 2>&1')).includes('dport=61001')
  await until(isGone, 'the flow is deleted', repairMs)
  assert.is(await ask(flow), 'silent')
})

host('the rules are repaired while the agent is down, and reported when it is back', async () => {
  const before = repairsOf('nftables')
  rows = rows.filter(({ name }) => name !== 'own folder, service here')
  await bed.agent(2).kill()
  await inject('nft flush ruleset', () => true)
  bed.agent(2).start()
  await until(() => repairsOf('nftables') > before, 'the repair is reported', boundMs)
})

host('a ruleset that was saved with our tables can be loaded', async () => {
  await onSecond(
    'for t in "$mesh" "$tasks" "ip starling"; do nft list table $t; done | unshare --net nft -f -',
  )
})

host('a block in which the machine has its own address is not routed', async () => {
  const [own, neighbour] = [200, 201].map((last) => `$(echo $far | sed s,0/24,${last},)`)
  const leavesBy = (link: string) => async () =>
    (await onSecond(`ip route get ${neighbour} || true`)).includes(`dev ${link}`)
  await onSecond(`ip route flush $far protocol boot; ip address add ${own}/23 dev eth0`)
  process.kill(keeper, 'SIGKILL')
  await until(leavesBy('eth0'), 'the neighbour is reached', boundMs)
  await says(bed.agent(1), 'nodes', /is not routed/)
  await onSecond(`ip address delete ${own}/23 dev eth0`)
  await until(leavesBy('starling-'), 'the block is routed again', boundMs)
})

host.run()
