/** The Kubernetes API of a test cluster in virtual time, and random changes of what it serves. */

import * as fc from 'fast-check'
import { kubernetesDoor } from '../../../../node/compat/kubernetes/mount.ts'
import { Store } from '../../../../node/compat/kubernetes/store/store.ts'
import { apiOf, TestBackend } from '../../api/backend.ts'
import { TestCluster } from '../../api/cluster.ts'
import { type Asked, askOf } from '../../api/fixture.ts'
import { TestControllers } from './operators/controllers.ts'

export class World {
  readonly cluster = new TestCluster(['n1'])
  readonly backend = new TestBackend(this.cluster, 'n1')
  readonly store = new Store(this.backend, [])
  readonly failures: unknown[] = []
  readonly controllers = new TestControllers(this.cluster, this.store)
  readonly #api = apiOf(this.backend, {
    plugins: [kubernetesDoor(this.backend, (error) => this.failures.push(error)).serve],
  })
  url = ''

  /** Throws the first failure of the API, if there was one. */
  static async run(test: (world: World) => Promise<void>): Promise<void> {
    const world = new World()
    world.cluster.changeNode('n1', { runtimes: ['process', 'docker'] })
    world.url = (await world.#api.listen('127.0.0.1', 0)).url
    try {
      await world.ask('POST', '/api/v1/namespaces', { metadata: { name: 'shop' } })
      await test(world)
    } finally {
      await world.#api.close()
    }
    if (world.failures.length > 0) throw world.failures[0]
  }

  ask(method: string, path: string, body?: object): Promise<Asked> {
    return askOf(this.url, method, path, body)
  }

  async put(namespace: string, object: Manifest): Promise<Asked> {
    const path = pathOf(namespace, object)
    const made = await this.ask('POST', path, object)
    return made.status === 409 ? this.ask('PUT', `${path}/${object.metadata.name}`, object) : made
  }

  /** Resolves with the type and the name of the first events. `path` has a query. */
  async watch(path: string, count: number): Promise<string[]> {
    const { body } = await fetch(`${this.url}${path}&watch=1`, {
      signal: AbortSignal.timeout(60_000),
    })
    let text = ''
    for await (const chunk of body!) {
      text += Buffer.from(chunk).toString()
      if (text.split('\n').length > count) break
    }
    const events = text.split('\n', count).map((line) => JSON.parse(line))
    return events.map(({ type, object }) => `${type} ${object.metadata.name ?? object.code}`)
  }

  /** Runs the controllers until they write nothing more. */
  async tend(): Promise<void> {
    for (let before = ''; before !== this.cluster.view().digest();) {
      before = this.cluster.view().digest()
      await this.controllers.run()
      this.cluster.settle()
    }
  }

  submit(id: string, more: object = {}): void {
    const ports = [{ name: 'http' }]
    const spec = { id, count: 0, tasks: [{ name: 'main', process: { command: ['x'] }, ports }] }
    const command = { type: 'submit-job', mode: 'upsert', ifMatch: null, copies: null } as const
    this.cluster.request({ ...command, spec: { ...spec, ...more } })
  }
}

export interface Manifest {
  readonly apiVersion: string
  readonly kind: string
  readonly metadata: { readonly name: string }
  readonly spec: object
}

export function pathOf(namespace: string, { apiVersion, kind }: Manifest): string {
  const group = apiVersion === 'v1' ? '/api/v1' : `/apis/${apiVersion}`
  return `${group}/namespaces/${namespace}/${kind.toLowerCase()}s`
}

type Labels = { [key: string]: string }

export function workload(
  kind: string,
  name: string,
  labels: Labels,
  replicas = 0,
  claim?: string,
): Manifest {
  const volumeMounts = claim || kind === 'StatefulSet' ? [{ name: 'data', mountPath: '/d' }] : []
  const containers = [
    { name: 'main', image: 'app', ports: [{ name: 'http', containerPort: 80 }], volumeMounts },
  ]
  const volumes =
    claim && kind !== 'StatefulSet'
      ? [{ name: 'data', persistentVolumeClaim: { claimName: claim } }]
      : []
  const template = { metadata: { labels: { ...labels, own: name } }, spec: { containers, volumes } }
  const claims = kind === 'StatefulSet' && {
    serviceName: name,
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claimSpec }],
  }
  const spec = { replicas, selector: { matchLabels: { own: name } }, template, ...claims }
  return { apiVersion: 'apps/v1', kind, metadata: { name }, spec }
}

export function service(name: string, selector: Labels): Manifest {
  const spec = { selector, ports: [{ port: 80, targetPort: 'http' }] }
  return { apiVersion: 'v1', kind: 'Service', metadata: { name }, spec }
}

const claimSpec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } }

/** Several of them begin with another, so that the objects of different stems lie between each other. */
const name = fc.constantFrom('a', 'a-0', 'a-b', 'a.b', 'ab')
const claimName = fc.constantFrom('x', 'data-a-0')
const namespace = fc.constantFrom('default', 'shop', 'shop')
const labels = fc.dictionary(fc.constantFrom('app', 'tier'), fc.constantFrom('p', 'q'))
const selector = fc.oneof(
  { weight: 4, arbitrary: labels },
  name.map((own): Labels => ({ own })),
  name.map((each): Labels => ({ 'starling/job': each })),
  fc.constant<Labels>({ 'statefulset.kubernetes.io/pod-name': 'a-0' }),
)

const workloads = fc
  .tuple(
    fc.constantFrom('Deployment', 'Deployment', 'StatefulSet'),
    name,
    labels,
    fc.nat(2),
    fc.option(claimName, { nil: undefined, freq: 2 }),
  )
  .map((parts) => workload(...parts))

const surroundings: fc.Arbitrary<Manifest> = fc.oneof(
  { weight: 3, arbitrary: fc.tuple(name, selector).map((parts) => service(...parts)) },
  fc.tuple(name, selector).map(([name, matchLabels]) => ({
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata: { name },
    spec: { selector: { matchLabels }, minAvailable: 5 },
  })),
  claimName.map((name) => ({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name },
    spec: claimSpec,
  })),
  fc.tuple(name, name).map(([name, target]) => ({
    apiVersion: 'autoscaling/v2',
    kind: 'HorizontalPodAutoscaler',
    metadata: { name },
    spec: { scaleTargetRef: { kind: 'Deployment', name: target }, maxReplicas: 2 },
  })),
)

export const changes = fc.oneof(
  {
    weight: 6,
    arbitrary: fc.record({
      type: fc.constant('put' as const),
      namespace,
      object: fc.oneof(workloads, surroundings),
    }),
  },
  {
    weight: 2,
    arbitrary: fc.record({
      type: fc.constant('delete' as const),
      namespace,
      object: fc.oneof(workloads, surroundings),
    }),
  },
  fc.record({
    type: fc.constant('submit' as const),
    namespace,
    name,
    labels,
    count: fc.nat(2),
    offered: name,
  }),
)

export type Change = typeof changes extends fc.Arbitrary<infer T> ? T : never

/** A change may be refused, as that of a workload whose claim is taken. */
export async function apply(world: World, change: Change): Promise<void> {
  const { namespace } = change
  if (change.type === 'put') await world.put(namespace, change.object)
  else if (change.type === 'delete')
    await world.ask('DELETE', `${pathOf(namespace, change.object)}/${change.object.metadata.name}`)
  else {
    const { name, labels, count, offered } = change
    const services = [{ name: offered, port: 'http' }]
    world.submit(namespace === 'default' ? name : `${namespace}/${name}`, {
      labels,
      count,
      services,
    })
  }
}
