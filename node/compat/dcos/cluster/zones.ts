/** Keeps the zone that Mesos-DNS answers from. A request reads again only what has changed since the last one. */
import PQueue from 'p-queue'
import { LruMap } from 'toad-cache'
import { remembered } from '../../../../protocol/base/remembered.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { rangeOf } from '../../../../protocol/discovery/address-range.ts'
import type { Grant } from '../../../../protocol/records/access-token.ts'
import { covers } from '../../../api/auth/caller.ts'
import type { Backend } from '../../../api/backend.ts'
import { Zone, type ZoneTable } from '../../../features/discovery/dns/zone.ts'
import { readOwnParts } from '../../../features/discovery/read-table.ts'
import { TableReader } from '../../../features/discovery/table-reader.ts'

export interface KnownZone {
  readonly zone: Zone
  readonly nodes: ZoneTable['nodes']
}

const zonesOf = remembered((view: ClusterView) => new Zones(view))
/** A zone is kept for so many different sets of folders. */
const zonesMax = 16

/** Resolves with the names in the folders of the caller. */
export function zoneFor(backend: Backend, caller: Grant): Promise<KnownZone> {
  return zonesOf(backend.view()).of(caller, backend.api())
}

class Zones {
  readonly #view: ClusterView
  readonly #reader: TableReader
  readonly #byFolders = new LruMap<KnownZone>(zonesMax)
  /** Two updates of the reader must not overlap. */
  readonly #queue = new PQueue({ concurrency: 1 })

  constructor(view: ClusterView) {
    this.#view = view
    this.#reader = new TableReader(() => view)
  }

  of(caller: Grant, api: string): Promise<KnownZone> {
    return this.#queue.add(() => this.#read(caller, api))
  }

  async #read(caller: Grant, api: string): Promise<KnownZone> {
    if ((await this.#reader.update()) !== undefined) this.#byFolders.clear()
    const key = JSON.stringify(caller.folders)
    const known = this.#byFolders.get(key)
    if (known !== undefined) return known
    const table = this.#tableFor(caller, api)
    const fresh = { zone: new Zone(table), nodes: table.nodes }
    this.#byFolders.set(key, fresh)
    return fresh
  }

  #tableFor(caller: Grant, api: string): ZoneTable {
    const { self } = this.#view
    const range = rangeOf(this.#view.node(self)?.body ?? {})
    const whole = { ...readOwnParts(self, api, range), ...this.#reader.parts() }
    if (caller.folders === null) return whole
    const visible = <T>(all: { readonly [name: string]: T }) =>
      Object.fromEntries(Object.entries(all).filter(([name]) => covers(caller, name)))
    return {
      ...whole,
      services: whole.services.filter(({ name }) => covers(caller, name)),
      jobs: visible(whole.jobs),
      aliases: visible(whole.aliases ?? {}),
    }
  }
}
