/** A machine joins with a token, finds the cluster by a tag of its cloud, takes work, and drains before its end. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { statSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { program } from '../../../scripts/cluster/checkout.ts'
import { LocalCluster, until } from '../../../scripts/cluster/cluster.ts'
import { FakeClouds } from '../../node/cloud/fake-clouds.ts'
import { said } from '../command-line.ts'
import { runningOf, sleeper } from '../shapes.ts'

const joining = suite('joining with a token')
const waitMs = 120_000

joining('a spot machine joins by its tag, takes work, and drains at the notice', async () => {
  const cluster = await LocalCluster.start({ agents: 1 })
  const first = cluster.agents[0]!
  const fake = Object.assign(new FakeClouds(), { tagged: ['127.0.0.1'], isSpot: true })
  const line = await said(first, 'join-command --uses 3')
  assert.match(line, new RegExp(`^starling agent --join ${first.peer} --join-token \\S+\n$`))
  const data = join(cluster.directory, 'spot')
  const flags = [
    ...['--data', data, '--name', 'spot', '--api', '127.0.0.1:0', '--runtime', 'process'],
    ...['--listen', first.peer.replace('127.0.0.1', '127.0.0.2'), '--names', 'off'],
    ...['--join', 'aws:role=agent', '--cloud', 'aws', '--labels', 'region=mine'],
  ]
  const token = line.trim().split(' ').at(-1)
  const env = { ...process.env, ...(await fake.start()), STARLING_JOIN_TOKEN: token }
  const second = spawn(program, ['agent', ...flags], {
    env,
    stdio: ['ignore', 'ignore', 'inherit'],
  })
  const ended = once(second, 'exit')
  try {
    const labels = { zone: 'eu-west-1b', region: 'mine', spot: 'true' }
    const constraints = Object.entries(labels).map(([attribute, value]) => ({
      attribute,
      operator: '=',
      value,
    }))
    await first.request('POST', '/v1/jobs', sleeper('web', 1, {}, { constraints }))
    await until(async () => (await runningOf(first, 'web')).length === 1, 'it takes work', waitMs)
    assert.is(statSync(join(data, 'cluster.key')).mode & 0o777, 0o600)
    assert.match(await said(first, 'join-tokens'), /valid +1\/3 .* spot\n/)
    fake.isEnding = true
    const drains = async () => (await first.get<{ draining: boolean }>('/v1/nodes/spot')).draining
    await until(drains, 'it drains', waitMs, 250)
  } finally {
    await first.request('DELETE', '/v1/jobs/web')
    second.kill('SIGTERM')
    await ended
    await cluster.stop()
  }
})

joining.run()
