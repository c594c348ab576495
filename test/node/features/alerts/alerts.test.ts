/** Real cores and notifiers on virtual time. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { OpenAlerts } from '../../../../node/features/alerts/open-alerts.ts'
import { receiversOf } from '../../../../node/features/alerts/receivers.ts'
import { ownersOf } from '../../../../protocol/base/owner.ts'
import { Random } from '../../../../protocol/base/random.ts'
import { Alerts } from '../../../../scripts/controller-fuzzer/subjects/alerts.ts'
import { World } from '../../../../scripts/controller-fuzzer/world/world.ts'

const test = suite('alerts')
const [owner, second, third] = ownersOf('alerts', ['n1', 'n2', 'n3'])
const web = (command: string[], more = {}) => ({
  id: 'web',
  tasks: [{ name: 'main', process: { command } }],
  update: { minHealthyTime: '2s', order: 'stop-first' },
  ...more,
})

async function cluster(size = 3) {
  const world = new World(new Random(1), { probeIntervalMs: 4000 })
  const alerts = world.use(Alerts)
  for (let i = 0; i < size; i++) world.addMachine(i === 0 ? undefined : 'n1')
  await world.advance(10_000)
  world.spawn(alerts.setUp(world.node('n1')))
  await world.advance(30_000)
  /** Waits longer than the last of the senders. */
  const expect = async (...messages: string[]) => {
    await world.advance(200_000)
    assert.equal(alerts.messages.splice(0).sort(), messages.sort())
  }
  return { world, alerts, expect }
}

test('twenty good deployments cause no alert, and a bad one causes one', async () => {
  const { world, expect } = await cluster()
  for (let i = 0; i <= 20; i++) {
    world.agents.submit('n1', web(['sleep', `${i}`]))
    await world.advance(7000)
  }
  await expect()
  world.agents.submit('n1', web(['crash', '100', '1']))
  await expect('+version-failed web')
  world.agents.submit('n1', web(['sleep', '21']))
  await expect('-version-failed web')
})

test('a failed release is told, although the next one follows at once', async () => {
  const { world, expect } = await cluster()
  world.agents.submit('n1', web(['sleep', '1']))
  await expect()
  world.agents.submit('n1', web(['crash', '100', '1']))
  const state = () => world.agents.core('n1').view().job('web').deployment.state
  for (let i = 0; i < 4000 && state() !== 'reverted'; i++) await world.advance(50)
  world.agents.submit('n1', web(['sleep', '1']))
  await expect('+version-failed web', '-version-failed web')
})

test('a crash loop is told, although each outage is short', async () => {
  const { world, expect } = await cluster()
  const restart = { attempts: 100, delay: '10s', delayMax: '10s' }
  world.agents.submit('n1', web(['sleep', '1'], { restart, update: {} }))
  await expect()
  for (let i = 0; i < 8; i++) {
    const [{ member, body }] = world.agents.core('n1').view().allocations({ job: 'web' })
    world.agents.exit(member, body.id, 1)
    await world.advance(16_000)
  }
  await expect('+job-down web', '-job-down web')
})

test('a new service that waits for its migration is not down', async () => {
  const { world, expect } = await cluster()
  world.agents.submit('n1', { id: 'migrate', type: 'batch', tasks: web(['serve']).tasks })
  world.agents.submit('n1', web(['sleep', '1'], { after: { jobs: ['migrate'] } }))
  await expect()
})

test('a degraded service is not resolved by a restart, before its check could fail again', async () => {
  const { world, expect } = await cluster()
  const checks = [{ type: 'command', command: ['replicas'], for: 'alert', delay: '4m' }]
  const submit = (version) =>
    world.agents.submit('n1', web([], { tasks: [{ ...web([version]).tasks[0], checks }] }))
  submit('one')
  await expect()
  const [{ member, body }] = world.agents.core('n1').view().allocations({ job: 'web' })
  const report = { allocation: body.id, task: 'main', check: 0, passing: false, output: 'behind' }
  world.agents.tell(member, { type: 'check-reported', ...report })
  await expect('+service-degraded web')
  submit('two')
  await expect()
  await expect('-service-degraded web')
})

test('the loss of the sender is told once, with its service and the quorum', async () => {
  const { world, expect } = await cluster()
  const constraints = [{ attribute: 'node.name', operator: '=', value: owner }]
  world.agents.submit('n1', web(['sleep', '1'], { constraints }))
  await expect()
  world.powerOff(owner)
  await expect(`+down ${owner}`, '+job-down web', '+quorum-at-risk')
  world.powerOff(second)
  await expect(`+down ${second}`, '+quorum-lost')
  for (const id of [owner, second]) world.start(id)
  await expect(
    `-down ${owner}`,
    `-down ${second}`,
    '-job-down web',
    '-quorum-at-risk',
    '-quorum-lost',
  )
})

test('a system job is down while its only node is', async () => {
  const { world, expect } = await cluster()
  const constraints = [{ attribute: 'node.name', operator: '=', value: third }]
  world.agents.submit('n1', { id: 'web', type: 'system', tasks: web(['serve']).tasks, constraints })
  await expect()
  world.powerOff(third)
  await expect(`+down ${third}`, '+job-down web', '+quorum-at-risk')
  world.start(third)
  await expect(`-down ${third}`, '-job-down web', '-quorum-at-risk')
})

test('a disk, a backup and a certificate are told once, although all agents restart', async () => {
  const { world, alerts, expect } = await cluster()
  const keys = [`disk-low ${third}`, 'backup-stale', 'certificate-expiring shop.test']
  world.node(third).describe({ conditions: [{ code: 'disk-low', message: 'low' }] })
  const expiring = [{ host: 'shop.test', expiresAt: world.now }]
  alerts.facts = { backups: { staleAt: world.now }, expiring }
  await expect(...keys.map((key) => `+${key}`))
  for (const id of [owner, second, third]) {
    world.agents.kill(id)
    await world.advance(10_000)
    world.start(id)
  }
  await expect()
  world.node(third).describe({ conditions: [] })
  alerts.facts = {}
  await expect(...keys.map((key) => `-${key}`))
})

test('the alerts of both sides of a network partition end', async () => {
  const { world, expect } = await cluster()
  const keys = ['down n1', 'down n2', 'down n3', 'quorum-at-risk', 'quorum-lost']
  world.network.partition(['n1'], ['n2', 'n3'])
  await expect(...keys.map((key) => `+${key}`))
  world.network.healAll()
  await expect(...keys.map((key) => `-${key}`))
})

test('the late record of an old end does not lose the end of a new alert', async () => {
  const { world, expect } = await cluster()
  const [late, other] = [owner, second].map((id) => new OpenAlerts(world.node(id).backend))
  const finding = { cause: 'backup-stale', severity: 'warning', say: 'Old.', todo: 'Look.' }
  const alert = { receiver: 'chat', finding, isSent: true }
  const settle = async (write: Promise<void>) => {
    world.spawn(write)
    await world.advance(2000)
  }
  await settle(late.write([alert]))
  world.agents.fillDisk(owner, true)
  await settle(late.write([], late.all()))
  await settle(other.write([], other.all()))
  await settle(other.write([alert]))
  world.agents.fillDisk(owner, false)
  await world.advance(10_000)
  await settle(late.write([]))
  await expect('-backup-stale')
  assert.equal(other.all(), [])
})

test('open alerts are dropped with their receiver, but not by a node that lacks it', async () => {
  const { world, alerts } = await cluster()
  const [behind, current] = ['n1', 'n2'].map((id) => world.node(id).backend)
  const open = () => new OpenAlerts(behind).all().map(({ finding }) => finding.cause)
  world.network.partition(['n1'], ['n2', 'n3'])
  world.spawn(receiversOf(current).write([{ name: 'new', type: 'slack', url: 'https://new.test' }]))
  // An interrupted synchronization has brought the alert, but not its receiver.
  const finding = { cause: 'backup-stale', severity: 'warning', say: 'Old.', todo: 'Look.' }
  world.spawn(new OpenAlerts(behind).write([{ receiver: 'new', finding, isSent: true }]))
  await world.advance(200_000)
  world.network.healAll()
  await world.advance(200_000)
  assert.ok(alerts.messages.includes('-backup-stale'))
  assert.equal(open(), [])
})

test('a lone node with a full disk sends each message once', async () => {
  const { world, expect } = await cluster(1)
  world.agents.fillDisk('n1', true)
  world.node('n1').describe({ conditions: [{ code: 'disk-full', message: 'full' }] })
  await expect('+disk-full n1')
  world.agents.fillDisk('n1', false)
  world.node('n1').describe({ conditions: [] })
  await expect('-disk-full n1')
})

test('many problems of one cause hide no other problem', async () => {
  const { world, alerts, expect } = await cluster(1)
  const hosts = Array.from({ length: 140 }, (_, i) => `shop${1000 + i}.test`)
  const expire = (some) => {
    alerts.facts = { expiring: some.map((host) => ({ host, expiresAt: world.now })) }
  }
  const firing = (some) => some.map((host) => `+certificate-expiring ${host}`)
  expire(hosts.slice(100))
  await expect(...firing(hosts.slice(100)))
  // The open alerts stay open, although other hosts now come first.
  expire(hosts)
  await expect(...firing(hosts.slice(0, 88)))
  world.node('n1').describe({ conditions: [{ code: 'disk-low', message: 'low' }] })
  await expect('+disk-low n1')
})

test.run()
