/** An agent learns from its cloud its labels, the other machines, and the end of a spot machine. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { joinProblem } from '../../../../node/cluster/network/join/problem.ts'
import { SpotWatch } from '../../../../node/features/cloud/spot-watch.ts'
import { describeMachine, detectCloud } from '../../../../node/features/cloud/this-machine.ts'
import { findAgents, searchOf } from '../../../../node/features/join/find.ts'
import { FakeClouds } from '../../../../scripts/testbed/fake-clouds.ts'
import { CoreBehind } from '../../core-behind.ts'

const clouds = suite('clouds')
const fake = new FakeClouds()
Object.assign(process.env, await fake.start())
clouds.before.each(() => void Object.assign(fake, new FakeClouds()))

clouds('the metadata services give the labels', async () => {
  const cases = [
    ['aws', 'region=eu-west-1 zone=eu-west-1b machine-type=m7g.large'],
    ['gce', 'region=europe-west4 zone=europe-west4-a machine-type=e2-medium'],
    ['digitalocean', 'region=ams3'],
  ] as const
  for (const [cloud, expected] of cases) {
    const { labels, spot } = await describeMachine(cloud)
    const pairs = Object.entries(labels).map((pair) => pair.join('='))
    assert.is(pairs.join(' '), `cloud=${cloud} ${expected} spot=false`)
    assert.is(spot, undefined)
  }
})

clouds(
  'a tag leads to the private addresses of the other running machines, on all pages',
  async () => {
    fake.tagged = ['10.0.0.1', '10.0.0.2', '10.0.0.3']
    const find = (entry: string) =>
      findAgents(entry, { cluster: 'c', host: '10.0.0.2', port: 7 }).then(
        (found) => found.sort().join(' '),
        (error) => Object.values(joinProblem(error)).join('; '),
      )
    for (const entry of ['aws:role=agent', 'gce:agent', 'digitalocean:agent']) {
      fake.isForbidden = false
      assert.is(await find(entry), '/ip4/10.0.0.1/tcp/7 /ip4/10.0.0.3/tcp/7')
      assert.match(await find(`${entry}s`), /no other running machine has this tag/)
      fake.isForbidden = true
      assert.match(
        await find(entry),
        /status 403; .*(DescribeInstances|instances.list|droplet:read)/,
      )
    }
  },
)

clouds('a machine may have the name of a cloud, and a tag of AWS has a value', () => {
  for (const entry of ['gce:4601', 'aws:role', 'gce:', 'azure:x'])
    assert.is(searchOf(entry), undefined)
})

for (const cloud of ['aws', 'gce'] as const)
  clouds(`a spot machine of ${cloud} drains at the notice, and ends only that drain`, async () => {
    fake.isSpot = true
    const [agent, data] = [new CoreBehind(), mkdtempSync(join(tmpdir(), 'starling-spot-'))]
    const spot = (await describeMachine(cloud)).spot!
    /** Each look is that of a new agent, as after a restart of the machine. */
    const drainsWith = async (isEnding: boolean) => {
      fake.isEnding = isEnding
      await new SpotWatch({ spot, agent, data, logger: { info() {}, warn() {} } }).reconcile()
      return agent.view().node('a')!.draining
    }
    try {
      assert.not.ok(await drainsWith(false))
      assert.ok(await drainsWith(true))
      assert.ok(agent.view().node('a')!.drainUntil! < agent.view().time() + spot.noticeMs)
      assert.not.ok(await drainsWith(false))
      await agent.request({ type: 'drain-node', member: 'a', draining: true, copies: null })
      assert.ok(await drainsWith(true))
      assert.ok(await drainsWith(false), "a person's drain stays")
    } finally {
      rmSync(data, { recursive: true })
    }
  })

clouds("EC2's Xen instances are detected, and other Xen guests are not", async () => {
  const sys = mkdtempSync(join(tmpdir(), 'starling-sys-'))
  try {
    for (const path of ['class/dmi/id', 'hypervisor'])
      mkdirSync(join(sys, path), { recursive: true })
    writeFileSync(join(sys, 'class/dmi/id/sys_vendor'), 'Xen\n')
    writeFileSync(join(sys, 'hypervisor/uuid'), 'ec2a0b1c-0000\n')
    assert.is(await detectCloud(sys), 'aws')
    writeFileSync(join(sys, 'hypervisor/uuid'), '1ec20b1c-0000\n')
    assert.is(await detectCloud(sys), undefined)
  } finally {
    rmSync(sys, { recursive: true })
  }
})

clouds.run()
