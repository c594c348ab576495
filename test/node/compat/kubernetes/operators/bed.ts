/** The Kubernetes APIs of a test cluster in virtual time, with a garbage collector that runs when a test says so. */

import type { FastifyInstance } from 'fastify'
import * as assert from 'uvu/assert'
import { type Keyring, newKeyring } from '../../../../../node/cluster/identity/keyring.ts'
import { restoreCopy } from '../../../../../node/compat/kubernetes/controllers/copies.ts'
import { kubernetesDoor } from '../../../../../node/compat/kubernetes/mount.ts'
import type { Fields } from '../../../../../node/compat/kubernetes/objects/object.ts'
import { Store } from '../../../../../node/compat/kubernetes/store/store.ts'
import { deletionRoutes } from '../../../../../node/features/deletions/routes.ts'
import { apiOf, TestBackend } from '../../../api/backend.ts'
import { TestCluster } from '../../../api/cluster.ts'
import { type Asked, askOf } from '../../../api/fixture.ts'
import { TestControllers } from './controllers.ts'

export const crds = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'
export const widgets = '/apis/example.com/v1/namespaces/default/widgets'
export const configMaps = '/api/v1/namespaces/default/configmaps'
export const deployments = '/apis/apps/v1/namespaces/default/deployments'

type Headers = { readonly [name: string]: string }

export class Agent {
  readonly backend: TestBackend
  readonly failures: unknown[] = []
  url = ''
  readonly #cluster: TestCluster
  readonly controllers: TestControllers
  readonly #api: ReturnType<typeof apiOf>

  constructor(cluster: TestCluster, name: string, keyring: Keyring) {
    this.#cluster = cluster
    this.backend = new TestBackend(cluster, name, keyring)
    const store = new Store(this.backend, [])
    this.controllers = new TestControllers(cluster, store)
    const { gate } = this.controllers
    const routes = deletionRoutes(
      gate,
      () => cluster.view(name),
      (entry) => restoreCopy(store, gate.log, entry),
    )
    const { serve } = kubernetesDoor(this.backend, (error) => this.failures.push(error))
    this.#api = apiOf(this.backend, { routes, plugins: [(app: FastifyInstance) => serve(app)] })
  }

  async listen(): Promise<void> {
    this.url = (await this.#api.listen('127.0.0.1', 0)).url
  }

  close(): Promise<void> {
    return this.#api.close()
  }

  ask(method: string, path: string, body?: unknown, headers?: Headers): Promise<Asked> {
    return askOf(this.url, method, path, body, headers)
  }

  /** Resolves with the body of the answer, which must be a success. */
  async ok(method: string, path: string, body?: unknown, headers?: Headers): Promise<Fields> {
    const { status, text, json } = await this.ask(method, path, body, headers)
    assert.ok(status < 300, `${method} ${path}: ${status} ${text}`)
    return json
  }

  patch(path: string, body: unknown, type = 'merge-patch+json'): Promise<Asked> {
    return this.ask('PATCH', path, body, { 'content-type': `application/${type}` })
  }

  apply(path: string, manager: string, body: object): Promise<Asked> {
    return this.patch(`${path}?fieldManager=${manager}`, body, 'apply-patch+yaml')
  }

  async names(path: string): Promise<string[]> {
    return (await this.ok('GET', path)).items.map(({ metadata }: Fields) => metadata.name)
  }

  /** Runs the controllers until they write nothing more. */
  async collect(): Promise<void> {
    for (let quiet = 0; quiet < 3;) {
      const before = this.backend.view().digest()
      await this.controllers.run()
      this.#cluster.settle()
      quiet = before === this.backend.view().digest() ? quiet + 1 : 0
    }
  }
}

/** Returns a test. It fails also if an API has reported a failure of its own. */
export function withAgents(
  count: number,
  test: (agents: [Agent, Agent, Agent], cluster: TestCluster) => Promise<void>,
): () => Promise<void> {
  return async () => {
    const names = ['n1', 'n2', 'n3'].slice(0, count)
    const cluster = new TestCluster(names)
    cluster.changeNode('n1', { runtimes: ['process', 'docker'] })
    const keyring = newKeyring()
    const agents = names.map((name) => new Agent(cluster, name, keyring))
    try {
      for (const agent of agents) await agent.listen()
      await test(agents as [Agent, Agent, Agent], cluster)
    } finally {
      for (const agent of agents) await agent.close()
    }
    const [failure] = agents.flatMap(({ failures }) => failures)
    if (failure !== undefined) throw failure
  }
}

export function refused({ status, text, json }: Asked, code: number, ...parts: string[]): void {
  assert.is(status, code, text)
  for (const part of parts) assert.ok(json.message.includes(part), `${json.message} lacks ${part}`)
}

export const open = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true }

export function version(name: string, spec: object = open, more: object = {}): Fields {
  const openAPIV3Schema = { type: 'object', properties: { spec, status: open } }
  return { name, served: true, storage: name === 'v1', schema: { openAPIV3Schema }, ...more }
}

export function definition(versions = [version('v1')], kind = 'Widget', more: Fields = {}): Fields {
  const plural = `${kind.toLowerCase()}s`
  const names = { kind, plural, ...more.names }
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.example.com` },
    spec: { group: 'example.com', scope: 'Namespaced', versions, ...more, names },
  }
}

export function widget(name: string, spec: unknown = {}, metadata: object = {}): Fields {
  return { apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name, ...metadata }, spec }
}

export function deployment(name: string, metadata: object = {}, pod: object = {}): Fields {
  const labels = { app: name }
  const spec = { containers: [{ name: 'main', image: 'app:1' }], ...pod }
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name, ...metadata },
    spec: {
      replicas: 1,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec },
    },
  }
}

/** Lets the user do that in the whole cluster, and returns the headers that act as the user. */
export async function userWith(
  agent: Agent,
  name: string,
  rules: readonly object[],
): Promise<Headers> {
  const [rbac, metadata] = ['/apis/rbac.authorization.k8s.io/v1', { name }]
  await agent.ok('POST', `${rbac}/clusterroles`, { metadata, rules })
  await agent.ok('POST', `${rbac}/clusterrolebindings`, {
    metadata,
    roleRef: { kind: 'ClusterRole', name },
    subjects: [{ kind: 'User', name }],
  })
  return { 'impersonate-user': name }
}
