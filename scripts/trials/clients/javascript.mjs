/** Uses the cluster with the library for JavaScript. Each line that it prints is a thing that has worked. */
import assert from 'node:assert/strict'
import { createRequire } from 'node:module'
import { PassThrough } from 'node:stream'

const k8s = createRequire(import.meta.url)(process.argv[2])
const config = new k8s.KubeConfig()
config.loadFromDefault()
const [core, apps] = [config.makeApiClient(k8s.CoreV1Api), config.makeApiClient(k8s.AppsV1Api)]
const namespace = 'javascript'
const web = { name: 'web', namespace }

function check(name, holds) {
  assert.ok(holds, name)
  process.stdout.write(`client-node: ${name}\n`)
}

/** Resolves when the stream that `act` gets has been given this text. */
async function says(wanted, act) {
  const output = new PassThrough()
  let said = ''
  await act(output)
  for await (const bytes of output) {
    said += bytes
    if (said.includes(wanted)) return true
  }
  return false
}

check('list', (await core.listNode()).items.length === 3)
await core.createNamespace({ body: { metadata: { name: namespace } } })

const path = `/api/v1/namespaces/${namespace}/pods`
const informer = k8s.makeInformer(config, path, () => core.listNamespacedPod({ namespace }))
const running = new Promise((resolve) => {
  for (const verb of ['add', 'update'])
    informer.on(verb, (pod) => pod.status.phase === 'Running' && resolve(pod.metadata.name))
})
const deleted = new Promise((resolve) => informer.on('delete', resolve))
await informer.start()

const labels = { app: 'web' }
const containers = [{ name: 'web', image: 'nginx:1.16.0' }]
const template = { metadata: { labels }, spec: { containers, terminationGracePeriodSeconds: 1 } }
const body = { metadata: web, spec: { selector: { matchLabels: labels }, template } }
check('create', (await apps.createNamespacedDeployment({ namespace, body })).spec.replicas === 1)
const pod = await running
check('informer', pod.startsWith('web-'))

const live = await apps.readNamespacedDeployment(web)
check('read', live.metadata.creationTimestamp instanceof Date)
live.metadata.labels = { a: '1' }
check('replace', (await apps.replaceNamespacedDeployment({ ...web, body: live })).metadata.labels.a)
const patch = [{ op: 'add', path: '/metadata/labels/b', value: '2' }]
check('patch', (await apps.patchNamespacedDeployment({ ...web, body: patch })).metadata.labels.b)

const settings = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings', namespace } }
const objects = k8s.KubernetesObjectApi.makeApiClient(config)
const apply = [undefined, undefined, 'trial', false, k8s.PatchStrategy.ServerSideApply]
const applied = await objects.patch({ ...settings, data: { a: '1' } }, ...apply)
check('apply', applied.metadata.managedFields[0].manager === 'trial')

const follow = (output) => new k8s.Log(config).log(namespace, pod, 'web', output, { follow: true })
check('log', await says('serving', follow))

const status = Promise.withResolvers()
const command = ['sh', '-c', 'cat; exit 7']
const exec = async (output) => {
  const input = new PassThrough()
  const streams = [output, null, input, false, status.resolve]
  await new k8s.Exec(config).exec(namespace, pod, 'web', command, ...streams)
  input.end('piped')
}
check(
  'exec',
  (await says('piped', exec)) && (await status.promise).details.causes[0].message === '7',
)

const forward = async (output) => {
  const input = new PassThrough()
  await new k8s.PortForward(config).portForward(namespace, pod, [80], output, null, input)
  input.write('GET / HTTP/1.0\r\n\r\n')
}
check('port-forward', await says('hello', forward))

const { items } = await new k8s.Metrics(config).getPodMetrics(namespace)
check('metrics', items[0].containers[0].name === 'web')

const scale = await apps.readNamespacedDeploymentScale(web)
await apps.replaceNamespacedDeploymentScale({ ...web, body: { ...scale, spec: { replicas: 0 } } })
check('scale', (await deleted).metadata.name === pod)

await apps.deleteNamespacedDeployment(web)
check('delete', (await apps.readNamespacedDeployment(web).catch(({ code }) => code)) === 404)
await core.deleteNamespace({ name: namespace })
process.exit(0)
