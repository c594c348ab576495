/** Each kind of volume, and variables from config maps and secrets, as real containers see them. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { eventually, type Kubectl, patience } from './bed.ts'
import { container, mounts, object, pod, script, service, workload } from './objects.ts'

const settings = (data: object) =>
  object('ConfigMap', 'settings', { data: { 'App.conf': 'first', LEVEL: 'info', ...data } })

function podWithFiles(hostPath: string) {
  const podName = { path: 'about/name', fieldRef: { fieldPath: 'metadata.name' } }
  const sources = [
    { downwardAPI: { items: [podName] } },
    { configMap: { name: 'nowhere', optional: true } },
  ]
  const main = container('main', {
    securityContext: { readOnlyRootFilesystem: true },
    envFrom: [{ configMapRef: { name: 'settings' }, prefix: 'MY_' }],
    env: [
      { name: 'PASSWORD', valueFrom: { secretKeyRef: { name: 'keys', key: 'password' } } },
      { name: 'URL', value: 'db://$(PASSWORD)@$(MY_LEVEL)' },
    ],
    volumeMounts: [
      ...mounts({
        settings: '/etc/app',
        keys: '/etc/app/keys',
        projected: '/etc/pod',
        memory: '/tmp',
        host: '/host',
      }),
      { name: 'settings', mountPath: '/etc/one.conf', subPath: 'App.conf' },
      { name: 'shared', mountPath: '/inner', subPath: 'inner', readOnly: true },
    ],
  })
  return pod('files', {
    securityContext: { runAsUser: 1000, fsGroup: 2000 },
    initContainers: [
      script('fill', 'mkdir -p /all/inner; echo filled > /all/inner/note', {
        volumeMounts: mounts({ shared: '/all' }),
      }),
    ],
    containers: [main],
    volumes: [
      { name: 'settings', configMap: { name: 'settings' } },
      { name: 'keys', secret: { secretName: 'keys', defaultMode: 0o400 } },
      { name: 'projected', projected: { sources } },
      { name: 'shared', emptyDir: {} },
      { name: 'memory', emptyDir: { medium: 'Memory', sizeLimit: '8Mi' } },
      { name: 'host', hostPath: { path: hostPath, type: 'DirectoryOrCreate' } },
    ],
  })
}

export async function files(kubectl: Kubectl): Promise<void> {
  const inside = (text: string) => kubectl.inside('files', text)
  const hostPath = join(kubectl.directory, 'made-for-the-pod')
  // The pod comes first, and has to wait for the others.
  await kubectl.apply(podWithFiles(hostPath))
  const keys = { stringData: { password: 'hunter2' }, data: { 'key.der': '/wD+' } }
  await kubectl.apply(settings({ large: 'x'.repeat(40_000) }), object('Secret', 'keys', keys))
  await kubectl.say(`wait pod/files --for=condition=Ready ${patience}`)
  const seen = {
    'cat /etc/app/App.conf /etc/one.conf /etc/pod/about/name /inner/note': 'firstfirstfilesfilled',
    'wc -c < /etc/app/large': '40000',
    'base64 /etc/app/keys/key.der; stat -L -c %a:%g /etc/app/keys/password': '/wD+\n440:2000',
    'echo $URL ${HOST:-no host}': 'db://hunter2@info no host',
    'for at in / /inner/ /etc/app/ /tmp/; do touch ${at}new 2>/dev/null && echo $at; done; true':
      '/tmp/',
    'grep -c " /tmp tmpfs .*size=8192k" /proc/mounts && test -d /host -a ! -e /volumes': '1',
  }
  for (const [text, wanted] of Object.entries(seen)) assert.equal(await inside(text), wanted, text)
  await inside('touch /tmp/same-pod')
  await kubectl.apply(settings({ 'App.conf': 'second', added: '+' }))
  const changed = 'cat /etc/app/App.conf /etc/app/added /etc/one.conf; ls /tmp/same-pod /etc/app'
  await eventually(
    'the files follow',
    () => inside(changed),
    /^second\+first\/tmp\/same-pod\s+\/etc\/app:\sApp.conf\sLEVEL\sadded\skeys$/,
  )
  await kubectl.say('delete pod files')
}

export async function claims(kubectl: Kubectl): Promise<void> {
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'notes' } }]
  const containers = [
    script('main', 'hostname >> /data/pods; exec stand-in', {
      volumeMounts: mounts({ data: '/data' }),
    }),
  ]
  assert.match(
    await kubectl.apply(workload('Deployment', 'notes', {}, { containers, volumes })),
    /the pods wait/,
  )
  await kubectl.apply(object('PersistentVolumeClaim', 'notes', { spec: claim }))
  await kubectl.say(`rollout status deploy/notes ${patience}`)
  await kubectl.say('rollout restart deploy/notes')
  const lines = () => kubectl.inside('deploy/notes', 'sort -u /data/pods | wc -l')
  await eventually('the next pod has the volume of the first', lines, /^2$/)
  await kubectl.say('scale deploy/notes --replicas=2')
  await kubectl.say(`rollout status deploy/notes ${patience}`)
  const nodes = () => kubectl.say('get pods -l app=notes -o jsonpath={.items[*].spec.nodeName}')
  await eventually('both pods run on the node of the volume', nodes, /^(\S+) \1$/)
  await kubectl.apply(pod('reader', { containers, volumes }))
  const written = () => kubectl.inside('deploy/notes', 'cat /data/pods')
  await eventually('another pod shares the volume', written, /^notes.*^reader$/ms)
  await kubectl.say('delete pod reader')
  await kubectl.say('scale deploy/notes --replicas=0')
  await kubectl.say(`delete pvc notes ${patience}`)
  await kubectl.say('delete deploy/notes')
}

const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '10Mi' } } }

export async function statefulSet(kubectl: Kubectl): Promise<void> {
  const main = script('main', 'hostname >> /data/starts; exec stand-in', {
    ...{ ports: [{ containerPort: 8080 }], volumeMounts: mounts({ data: '/data' }) },
    env: [{ name: 'LISTEN_ON', valueFrom: { fieldRef: { fieldPath: 'status.podIP' } } }],
  })
  const spec = {
    replicas: 3,
    serviceName: 'db',
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
  }
  await kubectl.apply(
    service('db', { clusterIP: 'None', ports: [{ port: 8080 }] }),
    workload('StatefulSet', 'db', spec, { containers: [main] }),
  )
  await kubectl.say(`rollout status statefulset/db ${patience}`)
  const calls =
    'hostname -f; for name in db-1.db db-2.db.default.svc.cluster.local $LISTEN_ON; do fetch http://$name:8080; done'
  await eventually(
    'the pods find each other',
    () => kubectl.inside('db-0', calls),
    /^db-0.db.default.svc.cluster.local\ndb-1\ndb-2\ndb-0$/,
  )
  const addresses = () => kubectl.inside('db-0', 'nslookup -type=a db | grep -c "^Address: 10\\.1"')
  await eventually('the headless service has all of them', addresses, /^3$/)
  await kubectl.say('delete pod db-1 --wait=false')
  await eventually(
    'a pod keeps its volume',
    () => kubectl.inside('db-1', 'cat /data/starts'),
    /^db-1\ndb-1$/,
  )
  await kubectl.say('delete pvc data-db-1 --wait=false')
  assert.equal(await kubectl.inside('db-1', 'cat /data/starts'), 'db-1\ndb-1')
  await kubectl.say('delete pod db-1 --wait=false')
  await eventually(
    'a pod whose claim is deleted begins anew',
    () => kubectl.inside('db-1', 'cat /data/starts'),
    /^db-1$/,
  )
  const claims = () => kubectl.say('get pvc --no-headers -l app=db')
  await eventually('it has a new claim', claims, /^(data-db-\d +Bound.*\n?){3}$/)
  await kubectl.say(
    'patch pvc data-db-1 -p',
    '{"spec":{"resources":{"requests":{"storage":"20Mi"}}}}',
  )
  await kubectl.say('delete statefulset/db service/db')
  assert.equal((await kubectl.say(`delete pvc -l app=db ${patience}`)).match(/deleted/g)?.length, 3)
}

/** The old pods take different times to stop, and a hook of each writes down when it has. */
export async function recreate(kubectl: Kubectl): Promise<void> {
  const note = (text: string) => ({ exec: { command: ['sh', '-c', `${text} >> /host/order`] } })
  const lifecycle = {
    postStart: note('echo -n +'),
    preStop: note('sleep $((STARLING_SLOT * 8)); echo -n -'),
  }
  const containers = [container('main', { lifecycle, volumeMounts: mounts({ host: '/host' }) })]
  const volumes = [{ name: 'host', hostPath: { path: join(kubectl.directory, 'hooks') } }]
  const spec = { replicas: 2, strategy: { type: 'Recreate' } }
  await kubectl.apply(
    workload('Deployment', 'whole', spec, {
      containers,
      volumes,
      terminationGracePeriodSeconds: 120,
    }),
  )
  await kubectl.say(`rollout status deploy/whole ${patience}`)
  await kubectl.say('rollout restart deploy/whole')
  const order = async () => readFileSync(join(kubectl.directory, 'hooks/order'), 'utf8')
  await eventually('both pods are replaced', order, /^.{6}$/)
  assert.equal(await order(), '++--++')
  await kubectl.say('delete deploy/whole --wait=false')
}
