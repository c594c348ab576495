/** `starling forward` leads to a container through an agent that does not run it, with a token that has a role. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { program } from '../../cluster/checkout.ts'
import { until } from '../../cluster/cluster.ts'
import { runningOf } from '../../testbed/client/shapes.ts'
import { step } from '../compose/bed.ts'
import { type Bed, boundMs, note, run, taskOf } from './bed.ts'

const serve = `mkdir /www; echo $STARLING_NODE >/www/node; head -c 50000000 /dev/urandom >/www/large
  sha256sum </www/large >/www/sum; httpd -p 127.0.0.1:81 -h /www; exec httpd -f -p 80 -h /www`

export async function tryForward(bed: Bed): Promise<void> {
  const { machines } = bed
  const checks = [{ type: 'http', port: 'http', path: '/node', interval: '1s' }]
  const task = { ...taskOf('docker', serve), ports: [{ name: 'http', container: 80 }], checks }
  const constraints = [{ attribute: 'node.name', operator: '!=', value: 'n1' }]
  const update = { minHealthyTime: '1s' }
  await run(bed, {
    id: 'shop/web',
    tasks: [{ ...task, resources: { memory: 256 } }],
    services: [{ name: 'web', port: 'http' }],
    constraints,
    update,
  })
  const token = (await machines.starling('token --role operate --folder shop --name alice')).trim()
  const words = ['forward', '--api', machines.cluster.agents[0]!.api, '--token', token, 'shop/web']
  const [first, ...rest] = [
    ...machines.network.options.wrap(0),
    program,
    ...words,
    '8080:http',
    '8081:81',
  ]
  const forwarder = spawn(first!, rest, { stdio: ['ignore', 'pipe', 'inherit'] })
  try {
    await once(forwarder.stdout, 'data')
    await useAndMove(bed)
    await step(
      'the audit log has the connections, and the command ends with its token',
      async () => {
        assert.match(
          await machines.starling('audit --folder shop'),
          /alice.* 101 .*forward\?port=http/,
        )
        await machines.starling(`tokens revoke ${token.split('_')[1]}`)
        await machines.run(['curl', '--noproxy', '*', 'http://127.0.0.1:8080/node'])
        await until(() => forwarder.exitCode === 1, 'it ends', boundMs)
      },
    )
  } finally {
    forwarder.kill()
  }
}

async function useAndMove({ machines }: Bed): Promise<void> {
  const shell = async (script: string) =>
    (
      await machines.output(['sh', '-ec', `get() { curl -fsS --noproxy '*' "$@"; }; ${script}`])
    ).trim()
  const node = async () => (await runningOf(machines.cluster.agents[0]!, 'shop/web'))[0]!.node
  await step('a named port of a container is reached, and one on its loopback', async () => {
    assert.equal(await shell('get localhost:8080/node'), await node())
    assert.equal(await shell('get localhost:8081/node'), await node())
    const startedAt = performance.now()
    const sum = await shell('get localhost:8080/large | sha256sum')
    note(`50 MB took ${Math.round(performance.now() - startedAt)} ms`)
    assert.equal(sum, await shell('get localhost:8080/sum'))
  })
  await step('300 connections, 60 at a time, are all answered', async () => {
    const answers = await shell(
      "get -Z --parallel-immediate --parallel-max 60 'localhost:8080/node?[1-300]'",
    )
    assert.equal(answers.split('\n').length, 300)
  })
  await step('no request fails while the node of the instance is drained', async () => {
    const before = await node()
    await machines.starling(`drain ${before}`)
    const answers = await shell(
      `while n=$(get localhost:8080/node) || exit; echo $n; [ $n = ${before} ]; do sleep 0.05; done`,
    )
    note(`${answers.split('\n').length} requests, the last one to ${answers.split('\n').at(-1)}`)
    await machines.starling(`drain ${before} --off`)
  })
}
