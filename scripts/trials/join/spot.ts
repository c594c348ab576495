/** A spot machine finds the cluster by a tag of a fake cloud, takes work by its labels, and drains before its end. */

import { LocalCluster, until } from '../../cluster/cluster.ts'
import { said, says } from '../../testbed/client/command-line.ts'
import { runningOf, sleeper } from '../../testbed/client/shapes.ts'
import { FakeClouds } from '../../testbed/fake-clouds.ts'
import { passed } from './bed.ts'

export async function trySpot(): Promise<void> {
  const cluster = await LocalCluster.start({ agents: 1 })
  const first = cluster.agents[0]!
  const fake = Object.assign(new FakeClouds(), { tagged: ['127.0.0.1'], isSpot: true })
  const runsOn = (node: string) =>
    until(
      async () => (await runningOf(first, 'web'))[0]?.node === node,
      `it runs on ${node}`,
      120_000,
    )
  try {
    const { token } = JSON.parse(await said(first, 'join-command --json'))
    const flags = [
      ...['--key', `${cluster.keyFile}.fetched`, '--listen', first.peer.replace('.1:', '.2:')],
      ...['--join', 'aws:role=agent', '--cloud', 'aws', '--labels', 'region=mine'],
    ]
    await cluster.add(flags, { ...(await fake.start()), STARLING_JOIN_TOKEN: token })
    const labels = { zone: 'eu-west-1b', region: 'mine', spot: 'true' }
    const constraints = Object.entries(labels).map(([attribute, value]) => ({
      attribute,
      operator: '=',
      value,
    }))
    await first.request('POST', '/v1/jobs', sleeper('web', 1, {}, { constraints }))
    passed('a spot machine joins by its tag, and takes work by its labels', await runsOn('n2'))
    await said(first, 'label n1 zone=eu-west-1b region=mine spot=true')
    fake.isEnding = true
    passed("its work moves at the cloud's notice", await runsOn('n1'))
    await says(first, 'nodes', /n2 .*drain/)
  } finally {
    await cluster.stop()
  }
}
