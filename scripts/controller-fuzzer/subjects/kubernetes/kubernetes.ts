/** The Kubernetes controllers, with clients that create, edit, adopt and delete objects at any agent. */

import { randomUUID } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import type { Backend } from '../../../../node/api/backend.ts'
import { isNotReady } from '../../../../node/cluster/checked-view.ts'
import { kubernetesControllers } from '../../../../node/compat/kubernetes/controllers/controllers.ts'
import { unrecordedReadiness } from '../../../../node/compat/kubernetes/controllers/node-readiness.ts'
import {
  planDeletion,
  planWrite,
  writtenPartOf,
} from '../../../../node/compat/kubernetes/kinds/deletion.ts'
import type { Held, Resource } from '../../../../node/compat/kubernetes/kinds/resource.ts'
import { withDefaults } from '../../../../node/compat/kubernetes/objects/defaults.ts'
import {
  type KubeObject,
  namedBy,
  ownedBy,
  timeAt,
  withMetadata,
} from '../../../../node/compat/kubernetes/objects/object.ts'
import { StatusError } from '../../../../node/compat/kubernetes/schema/status-error.ts'
import { documentIn } from '../../../../node/compat/kubernetes/server/consistency.ts'
import { empty } from '../../../../node/compat/kubernetes/server/empty.ts'
import {
  resourceOfDocument,
  resourceOfKind,
} from '../../../../node/compat/kubernetes/server/kinds.ts'
import { find } from '../../../../node/compat/kubernetes/server/read.ts'
import { alignmentOf } from '../../../../node/compat/kubernetes/store/align.ts'
import { originOf } from '../../../../node/compat/kubernetes/store/marks.ts'
import { noteFate, ownersOf } from '../../../../node/compat/kubernetes/store/owners.ts'
import { secretValue } from '../../../../node/compat/kubernetes/store/parts.ts'
import { Store } from '../../../../node/compat/kubernetes/store/store.ts'
import { settingsOf } from '../../../../node/compat/kubernetes/translate/settings.ts'
import type { MemberId } from '../../../../protocol/base/id.ts'
import { readBundle } from '../../../../protocol/records/bundle.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import type { Node } from '../../world/node.ts'
import type { Subject } from '../../world/subject.ts'
import type { World } from '../../world/world.ts'
import { type Finding, Ledger, objectsIn } from './ledger.ts'
import { definition, drawnKinds, manifestOf, shardedKinds } from './manifests.ts'
import { SeenVersions } from './versions.ts'

interface Target {
  readonly resource: Resource
  readonly held: Held
}

const dayMs = 86_400_000

export class Kubernetes implements Subject {
  readonly #world: World
  readonly #ledger = new Ledger()
  readonly #versions: SeenVersions
  readonly #beganAt: number
  /** The latest time that a controller has seen. */
  #latest = 0
  /** Each deletion of the definition hides what an earlier one has done, so a seed has few. */
  #uninstalls: number

  constructor(world: World) {
    this.#world = world
    this.#versions = new SeenVersions(world)
    this.#beganAt = world.now
    this.#uninstalls = world.random.pick([1, 1, 4])!
  }

  start(node: Node): void {
    const request: Backend['request'] = (command) => {
      for (const step of command.type === 'write-together' ? command.steps : []) {
        if (step.type !== 'delete-volume') continue
        this.#ledger.emptied.add(
          node
            .view()
            .volumes()
            .find(({ id }) => id === step.volume)!.name,
        )
        this.#world.count('volumes of collected claims')
      }
      if (command.type === 'write-together') {
        this.#world.count('writes of Kubernetes controllers')
        const names = command.documents.map(({ name, body }) => (body ? name : `-${name}`))
        this.#world.note(`${node.id} writes ${names} ${command.steps.map(({ type }) => type)}`)
      }
      return node.request(command)
    }
    const store = new Store({ ...node.backend, request }, [])
    node.controllers.run(...kubernetesControllers(store, node.gate, node.timers))
  }

  async setUp(node: Node): Promise<void> {
    const store = new Store(node.backend, [])
    await this.#create(store, definition)
    for (let i = 0; i < 6; i++) await this.#createAny(store).catch(ignoreRefusal)
  }

  async act(node: Node): Promise<void> {
    this.#latest = Math.max(this.#latest, node.view().time())
    const store = new Store(node.backend, [])
    for (let i = 0; i < 2; i++) await this.#change(store).catch(ignoreRefusal)
    await this.#versions.read(node)
  }

  /** A claim cannot go while a pod uses it, or may use it on a lost node. So the admin deletes those workloads. */
  async repair(node: Node): Promise<void> {
    const store = new Store(node.backend, [])
    for (; ; await node.sleep(5000))
      for (const { state, member, job } of node.view().volumes()) {
        const spec = node.view().specs(job)?.spec
        const uid = spec && originOf(spec)?.uid
        if (!uid || (state !== 'deleted' && !this.#world.destroyed.has(member))) continue
        this.#ledger.deleted.add(uid)
        const steps = [{ type: 'delete-job', job, ifMatch: null, copies: null }] as const
        await store.commit({ documents: [noteFate(uid, 'deleted')], steps })
      }
  }

  /** A lone node acknowledges a write with one copy. No controller is to blame if that is lost with its disk. */
  onRolledBack(member: MemberId): void {
    this.#versions.onDiskLost(member)
    for (const version of [...this.#ledger.versions.values()].flat())
      if (version.member === member && this.#world.copies((view) => view.record(version.key)) === 0)
        version.isAcknowledged = false
  }

  pending(): string | undefined {
    return [...this.#findings()][0]?.[1]
  }

  check(): void {
    for (const [checker, text] of this.#findings()) this.#world.fail(checker, text)
  }

  *#findings(): Iterable<Finding> {
    const { backend, gate } = this.#world.nodes()[0]!
    const state = new Store(backend, []).state()
    const isYoung = Math.max(this.#latest, state.now) < this.#beganAt + dayMs
    const copies = gate.log.entries().filter((entry) => gate.log.copyOf(entry) !== undefined)
    yield* this.#ledger.findings(state, this.#world.destroyed, isYoung ? copies : undefined)
    if (!state.view.minority() && !state.olderNode('hasNeighbours'))
      for (const { id } of state.view.nodeBriefs())
        if (unrecordedReadiness(state, id))
          yield ['progress', `the readiness of ${id} is not recorded`]
    yield* this.#versions.findings()
    for (const name of state.documents.incomplete()) yield ['S14 parts', `${name} lacks a part`]
    for (const [name, object] of objectsIn(state)) {
      if (object.kind === 'Deployment' && alignmentOf(state, name)?.steps?.length)
        yield ['progress', `${name} is not aligned`]
      if (object.data === undefined) continue
      const { variables, secrets } = settingsOf(object)
      const wanted = { ...variables, ...secrets }
      const head = Object.keys(wanted).at(-1)!
      const read = (each: string) => secretValue(state, each) ?? state.view.variable(each)?.value
      if (
        !isDeepStrictEqual(
          readBundle(head, read),
          readBundle(head, (each) => wanted[each]),
        )
      )
        yield ['S14 parts', `pods do not get the data of ${name}`]
    }
  }

  async #change(store: Store): Promise<void> {
    const { random } = this.#world
    const all = targetsIn(store)
    const defined = all.find(({ resource }) => resource.kind === definition.kind)
    const draw = random.below(12)
    // An edit of what is deleted elsewhere brings it back.
    const deleted = all.filter(({ held }) => this.#ledger.deleted.has(held.object.metadata.uid))
    const claimOwners = all.flatMap(({ held: { object } }) =>
      object.kind === 'PersistentVolumeClaim' ? ownersOf(object).map(({ uid }) => uid) : [],
    )
    const owning = all.filter(({ held }) => claimOwners.includes(held.object.metadata.uid))
    const target =
      random.pick(draw > 8 ? deleted : draw === 5 || draw === 6 ? owning : []) ?? random.pick(all)
    const isCutOff = this.#world
      .nodes()
      .some(({ id }) => !this.#world.reach(store.state().view.self, id))
    if (defined === undefined && draw < 6) return this.#create(store, definition)
    if (target === undefined || draw < 4) return this.#createAny(store)
    const isReinstalled = draw === 4 && isCutOff
    if ((isReinstalled || (draw < 7 && target === defined)) && this.#uninstalls-- <= 0) return
    if (isReinstalled) return this.#reinstall(store, all)
    if (draw < 7) return this.#delete(store, target)
    const object = writtenPartOf(target.resource, target.held)
    const isAdopted = draw === 7 && target !== defined
    const change = isAdopted ? this.#drawOwners(store, object) : { labels: { edit: random.hex(4) } }
    await this.#write(store, target.resource, withMetadata(object, change), target.held)
  }

  /** A definition without objects goes at once. One with objects waits for the collector. */
  async #reinstall(store: Store, all: readonly Target[]): Promise<void> {
    for (const kind of this.#world.random.chance(1, 2)
      ? ['Widget', definition.kind]
      : [definition.kind])
      for (const {
        resource,
        held: { object },
      } of all) {
        const held = resource.kind === kind && find(store.state(), { resource, ...namedBy(object) })
        if (held) await this.#delete(store, { resource, held })
      }
    await this.#create(store, definition)
    const world = this.#world
    for (const { backend } of world.nodes()) {
      const widget = manifestOf('Widget', `o${world.nextNumber()}`, 'default', world.random)
      world.spawn(this.#create(new Store(backend, []), widget).catch(ignoreRefusal))
    }
  }

  #drawOwners(store: Store, { metadata: { namespace, uid } }: KubeObject): object {
    const { random } = this.#world
    const candidates = targetsIn(store)
      .map(({ held }) => held.object)
      .filter(
        ({ metadata }) => (metadata.namespace ?? namespace) === namespace && metadata.uid !== uid,
      )
    const ownerReferences = random.sample(candidates, random.pick([0, 1, 1, 2])!).flatMap(ownedBy)
    return ownerReferences.length > 0 ? { ownerReferences } : {}
  }

  async #createAny(store: Store): Promise<void> {
    const { random } = this.#world
    const created = store
      .state()
      .documents.keysOf('namespaces')
      .map((key) => key.slice(1))
    const namespace = random.pick(['default', 'default', ...created])!
    const drawn = this.#world.hasShards ? [...drawnKinds, ...shardedKinds] : drawnKinds
    const [kind, name] = [random.pick(drawn)!, `o${this.#world.nextNumber()}`]
    for (const each of kind === 'PersistentVolumeClaim' ? [kind, 'Deployment'] : [kind]) {
      const object = manifestOf(each, name, namespace, random)
      await this.#create(store, withMetadata(object, this.#drawOwners(store, object)))
    }
  }

  async #create(store: Store, manifest: KubeObject): Promise<void> {
    const state = store.state()
    const resource = resourceOfKind(state, manifest)
    if (resource === undefined || find(state, { resource, ...namedBy(manifest) })) return
    const object = withMetadata(manifest, {
      uid: randomUUID(),
      creationTimestamp: timeAt(state.now),
      generation: 1,
    })
    await this.#write(store, resource, (resource.withDefaults ?? withDefaults)(object), undefined)
  }

  async #write(
    store: Store,
    resource: Resource,
    object: KubeObject,
    held: Held | undefined,
  ): Promise<void> {
    const state = store.state()
    const { uid, name, namespace, ownerReferences = [] } = object.metadata
    const plan = planWrite(state, resource, object, held)
    const key = kinds.document.key(documentIn({ resource, namespace }, name))
    const version = { object, key, member: state.view.self, at: state.now, isAcknowledged: false }
    this.#ledger.versions.set(uid, [...(this.#ledger.versions.get(uid) ?? []), version])
    const problem = await store.commit(plan)
    version.isAcknowledged = problem === undefined
    const owners = ownerReferences.map((owner: KubeObject) => `${owner.kind} ${owner.name}`)
    const what = `${object.kind} ${name} in ${namespace}, owned by [${owners}]`
    this.#world.note(
      `${version.member} ${held ? 'edits' : 'creates'} ${what}: ${problem?.code ?? 'ok'}`,
    )
    if (problem === undefined) this.#world.count(`writes of a ${object.kind}`)
  }

  async #delete(store: Store, { resource, held }: Target): Promise<void> {
    const { uid, name } = held.object.metadata
    const { deleted } = this.#ledger
    const isForeground = this.#world.random.chance(1, 4)
    const plan = planDeletion(store.state(), resource, held, { isForced: false, isForeground })
    deleted.add(uid)
    this.#world.note(
      `${store.state().view.self} deletes ${resource.kind} ${name}, foreground: ${isForeground}`,
    )
    if (resource.kind === 'Namespace')
      await empty(
        store,
        name,
        async (document) => void deleted.add(objectsIn(store.state()).get(document)?.metadata.uid),
      )
    await store.commit(plan)
  }
}

function targetsIn(store: Store): Target[] {
  const state = store.state().partial
  return [...objectsIn(state)].flatMap(([name, object]) => {
    const resource = resourceOfDocument(state, state.documents.get(name)!)
    const held = resource && find(state, { resource, ...namedBy(object) })
    return resource && held ? { resource, held } : []
  })
}

function ignoreRefusal(error: unknown): void {
  if (!(error instanceof StatusError) && !isNotReady(error)) throw error
}
