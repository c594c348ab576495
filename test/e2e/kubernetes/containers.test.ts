/** What only real containers can show of a pod: shared processes, and the logs that a collector finds. */
import { once } from 'node:events'
import Docker from 'dockerode'
import * as assert from 'uvu/assert'
import { WebSocket } from 'ws'
import { LocalCluster, until } from '../../../scripts/cluster/cluster.ts'
import { suiteInsideEngine } from '../beds/engine.ts'

const [containers, bed] = await suiteInsideEngine('e2e/kubernetes/containers')
const boundMs = 90_000
const pods = '/api/v1/namespaces/default/pods'
let cluster: LocalCluster

containers.before(async () => {
  const flags = ['--host-paths', '/var/log/pods:ro']
  cluster = await LocalCluster.start({ agents: 1, runtime: 'docker', flags })
})

containers.after(async () => {
  await cluster?.stop()
})

function container(name: string, script: string, more: object = {}) {
  return { name, image: bed!.image, command: ['sh', '-c', script], ...more }
}

async function create(name: string, spec: object): Promise<void> {
  const pod = { metadata: { name }, spec: { terminationGracePeriodSeconds: 1, ...spec } }
  const answer = await cluster.agents[0]!.request('POST', pods, pod)
  assert.ok(answer.ok, await answer.text())
}

async function logMatches(pod: string, name: string, wanted: RegExp): Promise<void> {
  let log = ''
  const matches = async () => {
    const answer = await cluster.agents[0]!.request('GET', `${pods}/${pod}/log?container=${name}`)
    log = await answer.text()
    return wanted.test(log)
  }
  await until(matches, `the log of ${pod} matches ${wanted}`, boundMs, 200).catch((error) => {
    throw new Error(`${error.message}: ${log.slice(-1000)}`)
  })
}

containers('a container signals another one of its pod, as the reloader of NATS does', async () => {
  // Kubernetes turns `$$` into `$`.
  const server = 'trap "echo reloaded >&2" HUP; echo $$$$ >/shared/pid; while :; do sleep 0.1; done'
  const reloader =
    'until [ -s /shared/pid ]; do sleep 0.1; done; kill -HUP $(cat /shared/pid); sleep 600'
  const mounts = { volumeMounts: [{ name: 'shared', mountPath: '/shared' }] }
  await create('nats', {
    shareProcessNamespace: true,
    volumes: [{ name: 'shared', emptyDir: {} }],
    containers: [container('server', server, mounts), container('reloader', reloader, mounts)],
  })
  await logMatches('nats', 'server', /^reloaded\n$/)
})

containers(
  'a collector that is not root reads the logs of other pods, and cannot change them',
  async () => {
    const script = `until grep reloaded /var/log/containers/nats_default_server-*.log; do sleep 0.2; done 2>/dev/null
touch /var/log/positions && ! touch /var/log/pods/x 2>/dev/null && ls /var/log/pods/default_nats_*/server; sleep 600`
    const more = {
      volumeMounts: [{ name: 'logs', mountPath: '/var/log' }],
      securityContext: { runAsUser: 1000 },
    }
    await create('collector', {
      volumes: [{ name: 'logs', hostPath: { path: '/var/log' } }],
      containers: [container('main', script, more)],
    })
    await logMatches('collector', 'main', /^\d{4}-\S+\.\d{9}Z stderr F reloaded\n0\.log\n$/)
  },
)

containers('a projected token for another audience is valid only for that', async () => {
  const sources = [{ serviceAccountToken: { path: 'token', audience: 'vault' } }]
  const mounts = { volumeMounts: [{ name: 'own', mountPath: '/own' }] }
  await create('client', {
    volumes: [{ name: 'own', projected: { sources } }],
    containers: [container('main', 'cat /own/token; echo; sleep 600', mounts)],
  })
  await logMatches('client', 'main', /^ey/)
  const [agent] = cluster.agents
  const token = (await (await agent!.request('GET', `${pods}/client/log`)).text()).trim()
  const userFor = async (audiences?: string[]) => {
    const path = '/apis/authentication.k8s.io/v1/tokenreviews'
    const answer = await agent!.request('POST', path, { spec: { token, audiences } })
    return (await answer.json()).status.user.username
  }
  assert.is(await userFor(['vault']), 'system:serviceaccount:default:default')
  assert.is(await userFor(), undefined)
})

async function podWhen(name, isWanted) {
  let pod = {}
  const look = async () => {
    pod = await cluster.agents[0].get(`${pods}/${name}`)
    return isWanted(pod.status)
  }
  await until(look, `${name}: ${isWanted}`, boundMs, 200)
  return pod
}

containers('a container outlives a failed one, and sees a new annotation', async () => {
  const fieldRef = { fieldPath: "metadata.annotations['go']" }
  const waiting = container(
    'wait',
    'until [ -s /d/go ]; do sleep 0.1; done; cat /d/go; echo "[$GO]"',
    {
      volumeMounts: [{ name: 'd', mountPath: '/d' }],
      env: [{ name: 'GO', valueFrom: { fieldRef } }],
    },
  )
  await create('step', {
    restartPolicy: 'Never',
    volumes: [{ name: 'd', downwardAPI: { items: [{ path: 'go', fieldRef }] } }],
    containers: [container('main', 'exit 3'), waiting],
  })
  const pod = await podWhen(
    'step',
    ({ containerStatuses: all }) => all?.[0].state.terminated && all[1].started,
  )
  const metadata = { name: 'step', annotations: { go: '{starling.node}' } }
  const answer = await cluster.agents[0].request('PUT', `${pods}/step`, { ...pod, metadata })
  assert.ok(answer.ok, await answer.text())
  const { status } = await podWhen('step', ({ phase }) => phase === 'Failed')
  assert.equal(
    status.containerStatuses.map(({ state }) => state.terminated.exitCode),
    [3, 0],
  )
  await logMatches('step', 'wait', /^\{starling.node\}\[\]\n$/)
})

containers('a pod that never restarts waits for its image', async () => {
  const late = { image: 'local/late:1', imagePullPolicy: 'Never' }
  await create('late', { restartPolicy: 'Never', containers: [container('main', 'true', late)] })
  const { status } = await podWhen(
    'late',
    ({ containerStatuses: all }) => all?.[0].state.waiting?.message,
  )
  assert.is(status.phase, 'Pending')
  await new Docker().getImage(bed.image).tag({ repo: 'local/late', tag: '1' })
  await podWhen('late', ({ phase }) => phase === 'Succeeded')
})

for (const restartPolicy of ['Always', 'Never'])
  containers(`a new image replaces one container in place, with ${restartPolicy}`, async () => {
    const name = `swap-${restartPolicy.toLowerCase()}`
    const both = ['a', 'b'].map((each) =>
      container(each, 'sleep 999', { imagePullPolicy: 'Never' }),
    )
    await create(name, { restartPolicy, containers: both })
    const pod = await podWhen(name, ({ containerStatuses: all }) =>
      all?.every(({ started }) => started),
    )
    const setImage = async (image) => {
      pod.spec.containers[0].image = image
      const answer = await cluster.agents[0].request('PUT', `${pods}/${name}`, {
        ...pod,
        metadata: { name },
      })
      assert.ok(answer.ok, await answer.text())
    }
    await setImage('default/absent:1')
    const waiting = await podWhen(
      name,
      ({ containerStatuses: [a] }) => a.state.waiting?.reason === 'ImagePullBackOff',
    )
    assert.match(waiting.status.containerStatuses[0].state.waiting.message, 'default/absent:1')
    await new Docker().getImage(bed.image).tag({ repo: 'local/next', tag: '2' })
    await setImage('local/next:2')
    const { status } = await podWhen(name, ({ containerStatuses: [a] }) => a.started)
    const [a, b] = status.containerStatuses
    const { Config } = await new Docker().getContainer(a.containerID.split('//')[1]).inspect()
    assert.equal([a.image, Config.Image], ['local/next:2', 'local/next:2'])
    assert.ok(a.restartCount > 0)
    assert.is(a.lastState.terminated.exitCode, 143)
    assert.equal([b.containerID, b.restartCount], [pod.status.containerStatuses[1].containerID, 0])
  })

containers('any user can leave a termination message, of up to 4 KiB', async () => {
  const securityContext = { runAsUser: 1000, readOnlyRootFilesystem: true }
  await create('last-words', {
    restartPolicy: 'Never',
    containers: [
      container('a', 'printf 42 > /dev/termination-log', { securityContext }),
      container('b', 'yes | head -c 9000 > /out/result; exit 1', {
        terminationMessagePath: '/out/result',
      }),
    ],
  })
  const { status } = await podWhen('last-words', ({ phase }) => phase === 'Failed')
  assert.equal(
    status.containerStatuses.map(({ state }) => state.terminated.message),
    ['42', 'y\n'.repeat(2048)],
  )
})

containers('a forwarded port sends no message of over 64 KiB', async () => {
  await create('large', {
    containers: [container('main', 'head -c 1000000 /dev/zero > f; httpd; echo up; sleep 999')],
  })
  await logMatches('large', 'main', /^up/)
  const url = `${cluster.agents[0].api}${pods}/large/portforward?ports=80`
  const socket = new WebSocket(url, 'v4.channel.k8s.io', { maxPayload: 65_536 })
  let bytes = 0
  socket.on('open', () => socket.send(Buffer.from('\0GET /f HTTP/1.0\r\n\r\n')))
  socket.on('message', (message) => {
    bytes += message.length
  })
  await once(socket, 'close')
  assert.ok(bytes > 1_000_000)
})

containers.run()
