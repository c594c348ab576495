/** An informer of the library for JavaScript. It prints each event of the ConfigMaps in `default`, and each list. */
import { createRequire } from 'node:module'

const k8s = createRequire(import.meta.url)(process.argv[2])
const config = new k8s.KubeConfig()
config.loadFromDefault()
const print = (line) => process.stdout.write(`${line}\n`)

const informer = k8s.makeInformer(config, '/api/v1/namespaces/default/configmaps', () => {
  print('list')
  return config.makeApiClient(k8s.CoreV1Api).listNamespacedConfigMap({ namespace: 'default' })
})
for (const verb of ['add', 'update', 'delete'])
  informer.on(verb, ({ metadata, data }) => print(`${verb} ${metadata.name} ${data?.value ?? ''}`))
// The library leaves it to its users to start again, and its documentation does it in this way.
informer.on('error', () => {
  print('error')
  setTimeout(() => informer.start(), 1000)
})
await informer.start()
print('started')
