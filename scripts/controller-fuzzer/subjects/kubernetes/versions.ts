/** Checks that a computed object never ends with a lower version than a client has seen of it. */

import { isNotReady } from '../../../../node/cluster/checked-view.ts'
import { namedBy } from '../../../../node/compat/kubernetes/objects/object.ts'
import { resourceOfKind } from '../../../../node/compat/kubernetes/server/kinds.ts'
import { find, versionOf } from '../../../../node/compat/kubernetes/server/read.ts'
import { shownVersionsOf } from '../../../../node/compat/kubernetes/store/shown-versions.ts'
import type { State } from '../../../../node/compat/kubernetes/store/state.ts'
import { Store } from '../../../../node/compat/kubernetes/store/store.ts'
import { type MemberId, type Stamp, stampAt } from '../../../../protocol/base/id.ts'
import type { Node } from '../../world/node.ts'
import type { World } from '../../world/world.ts'
import { type Finding, objectsIn } from './ledger.ts'

export class SeenVersions {
  readonly #world: World
  /** By the agent that answered, and by the object's name and uid. */
  readonly #seen = new Map<MemberId, Map<string, Stamp>>()

  constructor(world: World) {
    this.#world = world
  }

  async read(node: Node): Promise<void> {
    const store = new Store(node.backend, [])
    const state = store.state()
    if (state.olderNode('hasNeighbours') || !node.backend.ready()) return
    const versions = [...versionsIn(state)]
    const isPersisted = await store.versions.record().then(
      () => true,
      () => false,
    )
    // A correction of the cluster's time takes back the versions that lie in the future.
    if (!isPersisted || state.stamp > stampAt(this.#world.now + 1000)) return
    const seen = this.#seen.get(node.id) ?? new Map<string, Stamp>()
    this.#seen.set(node.id, seen)
    for (const [key, version] of versions) {
      seen.set(key, Math.max(version, seen.get(key) ?? 0))
      this.#world.count('versions of computed objects')
    }
  }

  onDiskLost(member: MemberId): void {
    this.#seen.delete(member)
  }

  *findings(): Iterable<Finding> {
    for (const member of this.#world.destroyed) this.onDiskLost(member)
    for (const node of this.#world.nodes()) {
      const state = new Store(node.backend, []).state()
      if (state.olderNode('hasNeighbours')) return
      for (const [key, version] of versionsIn(state))
        for (const [member, seen] of this.#seen)
          if (version < (seen.get(key) ?? 0))
            yield [
              'versions',
              `${key} has ${version} at ${node.id}, and had ${seen.get(key)} at ${member}`,
            ]
      if (shownVersionsOf(node.backend.view()).unshared.size > 0)
        yield ['progress', `${node.id} has not shared its versions`]
    }
  }
}

function* versionsIn(state: State): Iterable<[string, Stamp]> {
  for (const [name, object] of objectsIn(state)) {
    const resource = resourceOfKind(state, object)
    if (resource === undefined || resource.source === 'documents') continue
    try {
      const held = find(state, { resource, ...namedBy(object) })
      if (held !== undefined) yield [`${name} ${held.object.metadata.uid}`, versionOf(held)]
    } catch (error) {
      if (!isNotReady(error)) throw error
    }
  }
}
