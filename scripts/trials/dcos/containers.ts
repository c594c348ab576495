/** Apps and a pod in real containers, on one machine that has a network and an engine of its own. */
import assert from 'node:assert/strict'
import { until } from '../../cluster/cluster.ts'
import { image } from '../../testbed/docker-engine.ts'
import { StackBed } from '../compose/bed.ts'
import { patienceMs } from './bed.ts'

const small = { cpus: 0.05, mem: 32 }
const secrets = { key: { source: '/shop/key' } }
/** The `wget` of a static busybox crashes. */
const get = (place: string) => `printf 'GET / HTTP/1.0\\r\\n\\r\\n' | nc ${place} | tail -n 1`
const again = (line: string) => `while :; do echo "${line}"; sleep 1; done`

const server = {
  ...{
    id: '/shop/web',
    ...small,
    secrets,
    cmd: 'cp /key /data/index.html; httpd -f -p 80 -h /data',
  },
  healthChecks: [{ protocol: 'MESOS_HTTP', delaySeconds: 0 }],
  container: {
    docker: {
      ...{ image, network: 'BRIDGE' },
      portMappings: [{ containerPort: 80, labels: { VIP_0: '/shop/front:8080' } }],
    },
    volumes: [
      { containerPath: 'data', mode: 'RW', persistent: { size: 1 } },
      { containerPath: '/data', hostPath: 'data', mode: 'RW' },
      { containerPath: '/key', secret: 'key' },
    ],
  },
}

const virtual = 'shopfront.marathon.l4lb.thisdcos.directory 8080'

const client = {
  ...{ id: '/shop/client', ...small, dependencies: ['web'], networks: [{ mode: 'container' }] },
  cmd: again(`$(hostname) $(ls -d $MESOS_SANDBOX) $(${get('web 80')}) $(${get(virtual)})`),
  container: { docker: { image, parameters: [{ key: 'hostname', value: 'asker' }] } },
}

const inPod = (name: string, shell: string) => ({
  ...{ name, resources: small, image: { kind: 'DOCKER', id: image } },
  ...{ exec: { command: { shell } }, volumeMounts: [{ name: 'shared', mountPath: '/shared' }] },
})

const pod = {
  ...{ id: '/pair', networks: [{ mode: 'container/bridge' }], volumes: [{ name: 'shared' }] },
  containers: [
    inPod('server', 'httpd -f -p 80 -h /shared'),
    inPod('client', `echo shared >/shared/index.html; ${again(`got $(${get('127.0.0.1 80')})`)}`),
  ],
}

/** The file is in the sandbox, and also in a directory of the image, which keeps its owner. */
const fetching = (uri: string) => ({
  ...{
    id: '/fetches',
    ...small,
    uris: [uri],
    user: '1000',
    networks: [{ mode: 'container/bridge' }],
  },
  cmd: again('$(cat $MESOS_SANDBOX/ping) $(cat /etc/settings) $(stat -c %u /etc) $PWD'),
  container: { docker: { image }, volumes: [{ containerPath: '/etc/settings', hostPath: 'ping' }] },
})

/** Resolves when the containers have said that they have reached each other. */
export async function tryContainers(): Promise<void> {
  const bed = await StackBed.start({ agents: 1 })
  const agent = bed.cluster.agents[0]!
  const write = async (method: string, path: string, body: object) => {
    const answer = await agent.request(method, path, body)
    assert.ok(answer.ok, await answer.text())
  }
  const says = async (job: string, words: string) => {
    const logs = async () => (await agent.request('GET', `/v1/jobs/${job}/logs?tail=5`)).text()
    await until(async () => (await logs()).includes(words), words, patienceMs).catch(async () => {
      assert.fail(`${await logs()}\n${JSON.stringify(await agent.get('/v2/queue'))}`)
    })
  }
  try {
    await write('PUT', '/v1/secrets/shop%2Fkey', { value: 'sesame' })
    await write('POST', '/v2/groups', { id: '/shop', apps: [client, server] })
    await write('POST', '/v2/pods', pod)
    await says('shop%2Fclient', 'asker /mnt/mesos/sandbox sesame sesame')
    await says('pair', 'got shared')
    await write('POST', '/v2/apps', fetching(`${agent.api}/ping`))
    await says('fetches', 'pong pong 0 /')
  } finally {
    await bed.stop()
  }
}
