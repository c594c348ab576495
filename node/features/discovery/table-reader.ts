/** Keeps the table of names up to date. It reads again only the jobs and nodes that have changed. */
import type { JobId, MemberId } from '../../../protocol/base/id.ts'
import { isPresent } from '../../../protocol/base/member-state.ts'
import { isSameContent, type Value } from '../../../protocol/base/value.ts'
import { byPort } from '../../../protocol/commands/node-ports.ts'
import type { Changes, Follower } from '../../../protocol/contract/changes.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { jobKey, jobOfKey } from '../../../protocol/discovery/holders.ts'
import { resolverOf } from '../../../protocol/discovery/service-addresses.ts'
import { folderOf } from '../../../protocol/records/job/job-id.ts'
import { serviceIn } from '../../../protocol/records/job/service.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import { servicePrefix } from '../../../protocol/records/service-documents.ts'
import { serviceOfKey } from '../../../protocol/views/service.ts'
import { forEachInSlices } from '../../base/slices.ts'
import type { Demand } from '../../tasks/services/resolver/resolution.ts'
import { aliasNameOf, readAlias, readJob, readNode, readService, toNamed } from './read-table.ts'
import type { NamedNode, NamedService, NameTable } from './table.ts'
import type { TableChanges } from './table-changes.ts'

/** One part of the table, with its entries that have changed. */
class Part<T> {
  readonly entries = new Map<string, T>()
  readonly #changed = new Set<string>()

  /** Undefined removes the entry. */
  set(key: string, entry: T | undefined): void {
    const held = this.entries.get(key)
    if (held === undefined && entry === undefined) return
    if (held !== undefined && entry !== undefined && isSameContent(held as Value, entry as Value))
      return
    if (entry === undefined) this.entries.delete(key)
    else this.entries.set(key, entry)
    this.#changed.add(key)
  }

  takeChanges(): TableChanges['jobs'] {
    const changed = [...this.#changed].map((key) => [key, this.entries.get(key) ?? null])
    this.#changed.clear()
    return Object.fromEntries(changed)
  }
}

/** The entries that a job has, besides its own. */
interface Names {
  readonly services: readonly string[]
  readonly slots: readonly string[]
  readonly nodePorts: readonly number[]
}

const noNames: Names = { services: [], slots: [], nodePorts: [] }

type DemandOf = (subject: string) => Demand | undefined

/** Returns the nodes that the record forgets or revokes. Their instances are no last resort any more. */
function removedBy(view: ClusterView, key: string): readonly MemberId[] {
  if (kinds.forgotten.isKindOf(key)) return kinds.forgotten.idsOf(key)
  if (!kinds.rotation.isKindOf(key)) return []
  const { revoked = [] } = kinds.rotation.read(view.record(key)?.body ?? null) ?? {}
  return revoked.map(({ member }) => member)
}

export class TableReader {
  readonly #demandOf: DemandOf
  readonly #view: () => ClusterView
  readonly #follower: Follower
  readonly #services = new Part<NamedService>()
  readonly #slots = new Part<NamedService>()
  readonly #resolvers = new Part<string>()
  readonly #nodes = new Part<NamedNode>()
  readonly #jobs = new Part<NameTable['jobs'][string]>()
  readonly #aliases = new Part<string>()
  readonly #demands = new Part<Demand>()
  readonly #touched = new Set<string>()
  readonly #names = new Map<JobId, Names>()
  /** These nodes are there without an agent. That ends at a time, and with no change. */
  readonly #away = new Set<MemberId>()
  /** The address of these jobs depends on other jobs. */
  #moved: readonly JobId[] = []
  #subscribed: readonly string[] = []

  constructor(view: () => ClusterView, demandOf: DemandOf = () => undefined) {
    this.#view = view
    this.#demandOf = demandOf
    this.#follower = view().follow()
  }

  close(): void {
    this.#follower.close()
  }

  /** The next update reads this service or `jobKey` again. */
  touch(subject: string): void {
    this.#touched.add(subject)
  }

  get nodes(): NameTable['nodes'] {
    return Object.fromEntries(this.#nodes.entries)
  }

  /** Returns the parts of the table that change, as of the last update. */
  parts(): Pick<NameTable, keyof TableChanges> {
    const [aliases, demands] = [this.#aliases.entries, this.#demands.entries]
    return {
      services: [...this.#services.entries.values()],
      slots: [...this.#slots.entries.values()],
      resolvers: Object.fromEntries(this.#resolvers.entries),
      nodes: this.nodes,
      jobs: Object.fromEntries(this.#jobs.entries),
      ...(aliases.size > 0 && { aliases: Object.fromEntries(aliases) }),
      ...(demands.size > 0 && { demands: Object.fromEntries(demands) }),
    }
  }

  /**
   * Resolves with the entries that have changed, if there are any. Two updates must not overlap. `subscribed` are the
   * services that change without a record.
   */
  async update(subscribed: readonly string[] = []): Promise<TableChanges | undefined> {
    const view = this.#view()
    const changes = this.#follower.take() ?? this.#everything(view)
    const jobs = new Set([...changes.jobs, ...this.#moved])
    this.#moved = view.movedAddresses().map(({ job }) => job)
    for (const job of this.#moved) jobs.add(job)
    const removed = [...changes.keys].flatMap((key) => removedBy(view, key))
    await forEachInSlices([...changes.members, ...this.#away, ...removed], (member) => {
      for (const job of this.#readNode(view, member)) jobs.add(job)
    })
    const services = new Set([...changes.keys].flatMap((key) => serviceOfKey(key) ?? []))
    for (const name of [...this.#subscribed, ...subscribed]) services.add(name)
    this.#subscribed = subscribed
    for (const subject of this.#touched) {
      const job = jobOfKey(subject)
      if (job === undefined) services.add(subject)
      else jobs.add(job)
    }
    this.#touched.clear()
    // Whether an address is external depends on the mesh, and on the ports of this node's tasks.
    if (changes.jobs.size + changes.members.size > 0)
      for (const name of view.writtenServices()) services.add(name)
    this.#resolvers.set('', view.address(resolverOf('')))
    await forEachInSlices(jobs, (job) => {
      for (const name of this.#readJob(view, job)) services.add(name)
    })
    await forEachInSlices(services, (name) => {
      this.#services.set(name, readService(view, name))
      this.#demands.set(name, this.#demandOf(name))
    })
    await forEachInSlices(changes.keys, (key) => this.#readAlias(view, key))
    return this.#takeChanges()
  }

  #everything(view: ClusterView): Changes {
    const aliases = [...this.#aliases.entries.keys()].map((name) => `${name}.cname`)
    const held = [
      ...this.#names.keys(),
      ...this.#jobs.entries.keys(),
      ...[...this.#demands.entries.keys()].flatMap((subject) => jobOfKey(subject) ?? []),
    ]
    // A job that is gone may have been the last one of its folder.
    for (const folder of [...this.#resolvers.entries.keys()])
      this.#resolvers.set(folder, view.address(resolverOf(folder)))
    return {
      keys: new Set([
        ...view.keys(kinds.variable.prefix),
        ...view.keys(kinds.document.key(servicePrefix)),
        ...[...this.#services.entries.keys()].map((name) =>
          kinds.document.key(servicePrefix + name),
        ),
        ...aliases.map((name) => kinds.variable.key(name)),
      ]),
      jobs: new Set([...view.jobIds(), ...view.placedJobIds(), ...held]),
      members: new Set([...view.nodes().map(({ id }) => id), ...this.#nodes.entries.keys()]),
    }
  }

  /** Returns the jobs whose instances have come, gone or moved with it. */
  #readNode(view: ClusterView, member: MemberId): JobId[] {
    const node = view.node(member)
    const before = this.#nodes.entries.get(member)
    const after = node && readNode(node, view.time(), view.blockOf(member))
    this.#nodes.set(member, after)
    if (after !== undefined && !isPresent(node!.state)) this.#away.add(member)
    else this.#away.delete(member)
    if (before !== undefined && before.host === after?.host) return []
    return view.allocations({ member }).map(({ body }) => body.job)
  }

  /** Returns the services that have to be read again. */
  #readJob(view: ClusterView, id: JobId): string[] {
    const before = this.#names.get(id) ?? noNames
    const slots = view.slots(id)
    const offered = view.specs(id)?.activeSpec.services ?? []
    const after: Names = {
      services: [...offered.map(({ name }) => serviceIn(id, name)), ...view.writtenServices(id)],
      slots: slots.map(({ name }) => name),
      nodePorts: offered.flatMap(({ nodePort }) => nodePort ?? []),
    }
    if (after.services.length + after.slots.length > 0) this.#names.set(id, after)
    else this.#names.delete(id)
    for (const name of before.slots.slice(slots.length)) this.#slots.set(name, undefined)
    for (const slot of slots) this.#slots.set(slot.name, toNamed(slot))
    this.#jobs.set(
      id,
      readJob(view, id, slots, (member) => this.#nodes.entries.has(member)),
    )
    this.#demands.set(jobKey(id), this.#demandOf(jobKey(id)))
    this.#resolvers.set(folderOf(id), view.address(resolverOf(folderOf(id))))
    // A node port may have passed to a service of another job.
    const rivals = [...before.nodePorts, ...after.nodePorts]
      .flatMap((port) => view.index(byPort).idsWith(String(port)))
      .flatMap((other) => this.#names.get(other)?.services ?? [])
    return [...before.services, ...after.services, ...rivals]
  }

  #readAlias(view: ClusterView, key: string): void {
    if (!kinds.variable.isKindOf(key)) return
    const [variable] = kinds.variable.idsOf(key)
    const name = aliasNameOf(variable)
    if (name !== undefined) this.#aliases.set(name, readAlias(view, variable))
  }

  #takeChanges(): TableChanges | undefined {
    const changes: TableChanges = {
      services: this.#services.takeChanges(),
      slots: this.#slots.takeChanges(),
      resolvers: this.#resolvers.takeChanges(),
      nodes: this.#nodes.takeChanges(),
      jobs: this.#jobs.takeChanges(),
      aliases: this.#aliases.takeChanges(),
      demands: this.#demands.takeChanges(),
    }
    return Object.values(changes).some((each) => Object.keys(each).length > 0) ? changes : undefined
  }
}
