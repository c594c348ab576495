/** The guestbook and the Online Boutique, from manifests with the published fields and stand-in images. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { eventually, type Kubectl, patience } from './bed.ts'

const manifests = new URL('../../testbed/samples/manifests/', import.meta.url)

/** What the real images have built in: their ports, and the names that they call. */
const builtIn: readonly (readonly [image: RegExp, env: string[]])[] = [
  [/gb-frontend/, ['PORT=80', 'MASTER_ADDR=redis-master:6379', 'REPLICA_ADDR=redis-replica:6379']],
  [/gb-redisslave/, ['PORT=6379', 'MASTER_ADDR=redis-master:6379']],
  [/redis/, ['PORT=6379']],
  [/cartservice/, ['PORT=7070']],
]

async function install(kubectl: Kubectl, name: string): Promise<void> {
  const file = new URL(`${name}.yaml`, manifests).pathname
  for (const [, image = ''] of readFileSync(file, 'utf8').matchAll(/ image: (\S+)/g))
    await kubectl.addImage(image, builtIn.find(([pattern]) => pattern.test(image))?.[1] ?? [])
  await kubectl.say(`create namespace ${name}`)
  await kubectl.say(`-n ${name} apply -f`, file)
  await kubectl.say(`-n ${name} wait deployment --all --for=condition=Available ${patience}`)
}

export async function guestbook(kubectl: Kubectl): Promise<void> {
  await install(kubectl, 'guestbook')
  const inside = (script: string) => kubectl.inside('-n guestbook deploy/redis-master', script)
  const chain =
    /^frontend-\S+ on n\d\nredis-master-\S+ on n\d\nredis-replica-\S+ on n\d\nredis-master-\S+ on n\d$/
  for (const host of ['frontend', 'frontend.guestbook.svc.cluster.local'])
    await eventually(`${host} answers`, () => inside(`fetch http://${host}/calls`), chain)
  const byVariables = 'fetch http://$REDIS_MASTER_SERVICE_HOST:$REDIS_MASTER_SERVICE_PORT'
  assert.match(await kubectl.inside('-n guestbook deploy/frontend', byVariables), /^redis-master-/)
  const port = await kubectl.say(
    '-n guestbook get service frontend -o jsonpath={.spec.ports[0].nodePort}',
  )
  for (const machine of [2, 3])
    await eventually(
      'the node port answers',
      () => kubectl.fetch(`http://10.66.0.${machine}:${port}`),
      /^frontend-/,
    )
  await requireAllMachines(kubectl, 'guestbook')
}

export async function shop(kubectl: Kubectl): Promise<void> {
  await install(kubectl, 'online-boutique')
  const services = [
    'frontend',
    'redis-cart',
    ...'ad cart checkout currency email payment productcatalog recommendation shipping'
      .split(' ')
      .map((name) => `${name}service`),
  ]
  const ask = () =>
    kubectl.inside('-n online-boutique deploy/loadgenerator', 'fetch http://$FRONTEND_ADDR/calls')
  const all = new RegExp(services.map((name) => `(?=[^]*(^|\n)${name}-\\S+ on n)`).join(''))
  await eventually('one request reaches all services of the shop', ask, all)
  await requireAllMachines(kubectl, 'online-boutique')
}

async function requireAllMachines(kubectl: Kubectl, namespace: string): Promise<void> {
  const nodes = await kubectl.say(`-n ${namespace} get pods -o jsonpath={.items[*].spec.nodeName}`)
  assert.deepEqual([...new Set(nodes.split(' '))].sort(), ['n1', 'n2', 'n3'])
  await kubectl.say(`delete namespace ${namespace} ${patience}`)
}
