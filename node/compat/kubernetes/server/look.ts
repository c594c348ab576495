/** One look of the watches at the objects. Watches of the same kind share what it computes. */
import type { Millis, Stamp } from '../../../../protocol/base/id.ts'
import { TermIndex } from '../../../../protocol/placement/state/job-index.ts'
import { NotLoaded } from '../../../cluster/checked-view.ts'
import type { Reading } from '../../shared/reading.ts'
import type { Resource } from '../kinds/resource.ts'
import { keyOf, namedBy } from '../objects/object.ts'
import type { State } from '../store/state.ts'
import { parseKey, possibleStems, type Stems } from '../store/stems.ts'
import type { Store } from '../store/store.ts'
import type { Call } from './call.ts'
import type { Listings } from './listings.ts'
import { type Found, foundAt, type Objects, type Selection, versionedAt } from './read.ts'
import type { Seen } from './resume.ts'
import { everything, scanAll } from './scan.ts'
import { stemsTouched, type Touched } from './touched.ts'

/**
 * Time changes objects without a record, as when a roll-out passes its deadline. So each refresh also computes this
 * many stems of a kind in turn.
 */
const sweptMax = 200
/** It also computes this many stems of the objects that a client has, because such a stem may be gone. */
const sweptKnownMax = 20

/** The objects as a client was told them last. */
export class Known {
  readonly objects = new Map<string, Found>()
  /** Finds the keys of objects by their stems. */
  readonly byStem = new TermIndex(({ stem }: Found) => [stem])
  /** Since when the allocations of each stem have been unknown. Its objects stay as they are meanwhile. */
  unloaded: ReadonlyMap<string, Millis> = new Map()

  async update({ before, after, unloaded }: Compared, reading: Reading<State>): Promise<void> {
    this.unloaded = unloaded ?? new Map()
    await reading.forEach(before.keys(), (key) => {
      if (!after.has(key)) this.#set(key, undefined)
    })
    await reading.forEach(after, ([key, found]) => this.#set(key, found))
  }

  #set(key: string, found: Found | undefined): void {
    if (found === undefined) this.objects.delete(key)
    else this.objects.set(key, found)
    this.byStem.note(key, found)
  }
}

/** The same part of a client's objects: as it knows them, and as they are. */
export interface Compared {
  readonly before: Objects
  readonly after: Objects
  /** The stems that could not be compared. */
  readonly unloaded?: Known['unloaded']
}

/** What has happened since the look before. */
export interface News {
  readonly touched: Touched
  /** The number of the refresh, if this look is one. */
  readonly refresh: number | undefined
}

export class Look {
  readonly reading: Reading<State>
  /** These are of the beginning of the look, so they are not later than anything that it has read. */
  readonly now: Millis
  readonly stamp: Stamp
  readonly version: Stamp
  readonly writes: number
  readonly #scans = new Map<string, Promise<Objects>>()
  readonly #due = new Map<string, Promise<Stems>>()
  readonly #atStems = new Map<string, Objects>()
  readonly #unloaded = new Map<string, Set<string>>()

  constructor(store: Store, listings: Listings) {
    const state = store.state()
    this.reading = store.reading()
    this.now = state.now
    this.stamp = state.stamp
    this.writes = store.writes.count
    this.version = listings.newVersion(state)
  }

  /** Resolves with the objects that the watch selects, and with all that it has chosen them from. */
  async at(call: Call, { onlyName, isVisible, audience, has }: Selection): Promise<Seen> {
    // A scan subscribes to the jobs that it reads.
    const all = await once(this.#scans, [call.resource, call.namespace, onlyName, audience], () =>
      scanAll(call, { ...everything, onlyName, isVisible }, this.reading),
    )
    return { all, present: new Map(await this.reading.filter(all, ([, held]) => has(held))) }
  }

  /** It leaves out the stems whose allocations are unknown. To wait for them would delay all other events. */
  async compare(
    call: Call,
    selection: Selection,
    known: Known,
    news: News | undefined,
  ): Promise<Compared> {
    const skipped = once(this.#unloaded, [call.resource], () => new Set<string>())
    const resource = skippingUnloaded(call.resource, skipped)
    const compared = await this.#compareLoaded({ ...call, resource }, selection, known, news)
    if (skipped.size === 0) return compared
    const stems = [...skipped].filter((stem) => isWatched(stem, call, selection))
    const unloaded = new Map(stems.map((stem) => [stem, known.unloaded.get(stem) ?? this.now]))
    const isInDoubt = ({ stem }: Found): boolean =>
      selection.onlyName === undefined ? unloaded.has(stem) : unloaded.size > 0
    const { before, after } = compared
    const certain = await this.reading.filter(
      before,
      ([key, found]) => after.has(key) || !isInDoubt(found),
    )
    return { before: new Map(certain), after, unloaded }
  }

  /** With `news` it computes only the objects that may have changed, if the kind tells which those are. */
  async #compareLoaded(
    call: Call,
    selection: Selection,
    known: Known,
    news: News | undefined,
  ): Promise<Compared> {
    const { resource, namespace } = call
    if (news === undefined || resource.source === undefined || selection.onlyName !== undefined)
      return { before: known.objects, after: (await this.at(call, selection)).present }
    // Time does not change a document, and a sweep would unpack the large ones every second.
    const recent = resource.source === 'documents' ? { ...news, refresh: undefined } : news
    const due = await once(this.#due, [resource, namespace], () => this.#dueStems(call, recent))
    const stems = new Set([
      ...(await this.reading.filter(due, (stem) => selection.isVisible(parseKey(stem)))),
      ...known.unloaded.keys(),
      ...swept(known.byStem.terms(), sweptKnownMax, recent),
    ])
    const keys = await this.reading.flatMap(stems, (stem, state) => [
      ...known.byStem.idsWith(stem),
      ...this.#atStem(state, resource, stem).keys(),
    ])
    const [before, after] = [new Map<string, Found>(), new Map<string, Found>()]
    await this.reading.forEach(new Set(keys.sort()), (key, state) => {
      const [earlier, found] = [known.objects.get(key), this.#find(state, resource, key)]
      if (earlier !== undefined) before.set(key, earlier)
      if (found !== undefined && selection.has(found)) after.set(key, found)
    })
    return { before, after }
  }

  async #dueStems({ resource, namespace, store }: Call, news: News): Promise<Stems> {
    const touched = await stemsTouched(resource, news.touched, this.reading)
    const all = news.refresh === undefined ? [] : resource.stems(store.state(), namespace)
    return [
      ...touched.filter((stem) => (namespace ?? stem.namespace) === stem.namespace).map(keyOf),
      ...all.flatMap((stems) => swept(stems, sweptMax, news)),
    ]
  }

  /** Of two objects with one name, the one with the longer stem counts. */
  #find(state: State, resource: Resource, key: string): Found | undefined {
    for (const stem of possibleStems(parseKey(key))) {
      const found = this.#atStem(state, resource, keyOf(stem)).get(key)
      if (found !== undefined) return found
    }
    return undefined
  }

  #atStem(state: State, resource: Resource, stem: string): Objects {
    return once(this.#atStems, [resource, stem], () => {
      const all = versionedAt(state, resource, parseKey(stem)).toReversed()
      return new Map(all.map((held) => [keyOf(namedBy(held.object)), foundAt(stem, held)]))
    })
  }
}

/** Returns the kind without the objects of stems whose allocations are unknown. It adds those stems to `skipped`. */
function skippingUnloaded(resource: Resource, skipped: Set<string>): Resource {
  return {
    ...resource,
    objectsAt(state, stem) {
      try {
        return resource.objectsAt(state, stem)
      } catch (error) {
        if (!(error instanceof NotLoaded)) throw error
        skipped.add(keyOf(stem))
        return []
      }
    },
  }
}

function isWatched(key: string, call: Call, { onlyName, isVisible }: Selection): boolean {
  const stem = parseKey(key)
  if ((call.namespace ?? stem.namespace) !== stem.namespace || !isVisible(stem)) return false
  if (onlyName === undefined) return true
  return possibleStems({ ...stem, name: onlyName }).some(({ name }) => name === stem.name)
}

function once<T>(
  computed: Map<string, T>,
  [{ apiVersion, plural }, ...names]: [Resource, ...(string | undefined)[]],
  compute: () => T,
): T {
  const key = JSON.stringify([apiVersion, plural, ...names])
  if (!computed.has(key)) computed.set(key, compute())
  return computed.get(key)!
}

/** Returns the stems whose turn it is. */
function swept(stems: Stems, count: number, { refresh }: News): Stems {
  if (refresh === undefined || stems.length === 0) return []
  const start = count * (refresh % Math.ceil(stems.length / count))
  return stems.slice(start, start + count)
}
