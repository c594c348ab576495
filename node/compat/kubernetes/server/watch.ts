/**
 * Watches. While there are any, the objects that a change concerns are computed again in slices, and each client is
 * told how they differ from what it was told last. A slow client therefore costs no queue: it skips the states in
 * between.
 */

import type { ServerResponse } from 'node:http'
import type { Stamp } from '../../../../protocol/base/id.ts'
import { Controller, type Result } from '../../../base/controller/controller.ts'
import { restMs } from '../../../base/rest.ts'
import { changeMarkOf, isNotReady } from '../../../cluster/checked-view.ts'
import { Unconverted } from '../custom/conversion.ts'
import type { OnError } from '../mount.ts'
import { type Fields, type KubeObject, namedBy } from '../objects/object.ts'
import { expired, withCode } from '../objects/refusals.ts'
import { StatusError } from '../schema/status-error.ts'
import type { State } from '../store/state.ts'
import { authorize } from './authorize.ts'
import { type Call, isSet, numberOf } from './call.ts'
import { differences, differencesThrough } from './differences.ts'
import { isServed } from './kinds.ts'
import type { Listings } from './listings.ts'
import { Known, Look, type News } from './look.ts'
import { presentOne } from './present.ts'
import { find, persistVersions, type Selection, selectionOf } from './read.ts'
import { eventsSince, type Seen, type WatchEvent } from './resume.ts'
import { TouchedFeed } from './touched.ts'

/** Half of the API's connections, so that others still get one. */
const watchesMax = 512
const lookMs = 50
/** A node's death and the passing of time change objects, but no record. */
const refreshMs = 1000
const bookmarkMs = 20_000
/** Watches take a fifth of the agent's time at most, unless a look takes so long that `refreshMs` ends the rest. */
const restPerWork = 4
const longestSeconds = 3600
/** A watch that lacks the allocations of a job for so long ends, so that its client does not trust old objects. */
const unloadedMaxMs = 30_000

interface Watcher {
  readonly call: Call
  readonly selection: Selection
  readonly response: ServerResponse
  readonly endsAt: number
  /** It is undefined until the client has had its first events. */
  known: Known | undefined
  /** The last look has updated it, so it needs only the changes since then. */
  isInStep: boolean
  /** It waits for a conversion webhook. */
  isConverting?: boolean
  bookmarkedAt: number
}

export class Watches {
  readonly controller = new Controller({
    name: 'kubernetes-watches',
    reconcile: () => this.#reconcile(),
  })
  readonly #listings: Listings
  readonly #onError: OnError
  readonly #watchers = new Set<Watcher>()
  /** So many watches are computing their first objects. */
  #opening = 0
  #isClosed = false
  #mark = ''
  #refreshed = { count: 0, at: 0 }
  #feed: TouchedFeed | undefined

  constructor(listings: Listings, onError: OnError) {
    this.#listings = listings
    this.#onError = onError
  }

  async add(call: Call): Promise<void> {
    if (this.#watchers.size + this.#opening >= watchesMax)
      throw withCode(429, `this agent already serves ${watchesMax} watches: ask another one`)
    const [look, selection] = [new Look(call.store, this.#listings), selectionOf(call)]
    const version = numberOf(call, 'resourceVersion')
    const endsAt =
      look.now + 1000 * Math.min(numberOf(call, 'timeoutSeconds') || longestSeconds, longestSeconds)
    const mark = changeMarkOf(call.backend.view())
    this.#opening++
    const seen = await look.at(call, selection).finally(() => this.#opening--)
    const { raw: response } = call.reply.hijack()
    response
      .writeHead(200, { 'content-type': 'application/json', 'cache-control': 'no-cache' })
      .flushHeaders()
    const watcher: Watcher = {
      call,
      selection,
      response,
      endsAt,
      known: undefined,
      isInStep: false,
      bookmarkedAt: look.now,
    }
    if (response.destroyed) return
    if (this.#isClosed) return void response.end()
    this.#watchers.add(watcher)
    response.once('close', () => this.#watchers.delete(watcher))
    await this.#guarded(watcher, () => this.#begin(watcher, look, seen, version))
    // A look may have passed this watch over meanwhile.
    if (mark !== changeMarkOf(call.backend.view())) this.#mark = ''
    if (this.#feed === undefined) this.controller.enqueue('', lookMs)
  }

  close(): void {
    this.#isClosed = true
    this.#feed?.close()
    for (const watcher of this.#watchers) this.#end(watcher)
  }

  async #begin(
    watcher: Watcher,
    look: Look,
    seen: Seen,
    version: Stamp | undefined,
  ): Promise<void> {
    const { call, selection } = watcher
    const wantsAll = isSet(call, 'sendInitialEvents')
    const nothing = { objects: new Map(), writes: look.writes }
    const listed = version && !wantsAll ? this.#listings.recall(call, version) : nothing
    const events = listed
      ? await differencesThrough(
          call.store.writes.between(listed.writes, look.writes, call.resource),
          { before: listed.objects, after: seen.present },
          selection,
          look,
        )
      : await eventsSince(call, selection, look.reading, version!, seen)
    await send(watcher, look, events)
    const known = new Known()
    await known.update({ before: new Map(), after: seen.present }, look.reading)
    watcher.known = known
    if (wantsAll)
      this.#bookmark(watcher, look, { annotations: { 'k8s.io/initial-events-end': 'true' } })
    else if (listed === undefined) this.#bookmark(watcher, look)
  }

  async #reconcile(): Promise<Result> {
    const [first] = this.#watchers
    if (first === undefined) {
      this.#feed?.close()
      this.#feed = undefined
      return
    }
    const { backend, store } = first.call
    this.#feed ??= new TouchedFeed(store)
    const [mark, at] = [changeMarkOf(backend.view()), performance.now()]
    const isRefresh = at >= this.#refreshed.at + refreshMs
    if (isRefresh) this.#refreshed = { count: this.#refreshed.count + 1, at }
    if (isRefresh || mark !== this.#mark) {
      this.#mark = mark
      await store.catchUp()
      // One that begins during the look may be told newer objects than the look has.
      const begun = [...this.#watchers].filter(({ known }) => known !== undefined)
      const look = new Look(store, this.#listings)
      const touched = await this.#feed.take(isRefresh)
      const news = touched && { touched, refresh: isRefresh ? this.#refreshed.count : undefined }
      for (const watcher of begun)
        await this.#guarded(watcher, () => this.#update(watcher, look, news))
    }
    const pauseMs = restMs(performance.now() - at, restPerWork, refreshMs)
    return { requeueAfterMs: Math.max(lookMs, pauseMs) }
  }

  async #update(watcher: Watcher, look: Look, news: News | undefined): Promise<void> {
    const { call, selection, response, known, isInStep } = watcher
    // After a change of its definition, the client of a custom kind has to watch again.
    const isOver = look.now >= watcher.endsAt || !isServed(call.store.state(), call.resource)
    if (!this.#watchers.has(watcher)) return
    watcher.isInStep = !response.writableNeedDrain && !watcher.isConverting
    if (response.writableNeedDrain) return void (isOver && response.destroy())
    if (watcher.isConverting) return
    const compared = await look
      .compare(call, selection, known!, isInStep ? news : undefined)
      .catch((error) => this.#convertFor(watcher, error))
    if (compared === undefined) return
    // The binding by which it has begun may be gone.
    authorize(call, call.resource.isGlobal ?? false)
    await send(watcher, look, await differences(compared, look))
    await known!.update(compared, look.reading)
    for (const since of known!.unloaded.values())
      if (look.now >= since + unloadedMaxMs) throw lacksAllocations()
    if (isOver || look.now >= watcher.bookmarkedAt + bookmarkMs) this.#bookmark(watcher, look)
    if (isOver) this.#end(watcher)
    await look.reading.pauseIfDue()
  }

  /** Other watches go on while this one waits for a conversion webhook. Throws any other error. */
  #convertFor(watcher: Watcher, error: unknown): undefined {
    if (!(error instanceof Unconverted)) throw error
    watcher.isInStep = false
    watcher.isConverting = true
    void this.#guarded(watcher, async () => {
      await error.convert(watcher.call)
      watcher.isConverting = false
      this.#mark = ''
    })
  }

  /** Keeps the version of a client young while nothing happens, so that another agent can go on from there. */
  #bookmark(watcher: Watcher, { version, now }: Look, more: Fields = {}): void {
    const { call, known, response } = watcher
    if (!isSet(call, 'allowWatchBookmarks')) return
    this.#listings.remember(call, version, new Map(known!.objects))
    watcher.bookmarkedAt = now
    const { apiVersion, kind } = call.resource
    write(response, 'BOOKMARK', {
      apiVersion,
      kind,
      metadata: { resourceVersion: String(version), ...more },
    })
  }

  async #guarded(watcher: Watcher, act: () => Promise<void>): Promise<void> {
    try {
      await act()
    } catch (error) {
      if (error instanceof StatusError) write(watcher.response, 'ERROR', error.body)
      else if (isNotReady(error)) write(watcher.response, 'ERROR', lacksAllocations().body)
      else this.#onError(error, `watching ${watcher.call.request.url}`)
      this.#end(watcher)
    }
  }

  #end(watcher: Watcher): void {
    this.#watchers.delete(watcher)
    watcher.response.end()
  }
}

function lacksAllocations(): StatusError {
  return expired('this agent has not received the allocations of some jobs; list again')
}

async function send(
  { call, response }: Watcher,
  look: Look,
  events: readonly WatchEvent[],
): Promise<void> {
  if (events.length > 0) await persistVersions(call)
  await look.reading.forEach(events, ({ type, object }, state) => {
    const last = type === 'DELETED' ? lastStateOf(object, call, state) : object
    write(response, type, presentOne(call, last, look.now))
  })
}

/** The object may only have left the selection, and a resumed watch may have only its name. */
function lastStateOf(object: KubeObject, { resource }: Call, state: State): KubeObject {
  if (resource.asGone === undefined || object.status === undefined) return object
  const present = find(state.partial, { resource, ...namedBy(object) })
  return present?.object.metadata.uid === object.metadata.uid ? object : resource.asGone(object)
}

/** The watch may have ended during a pause. */
function write(response: ServerResponse, type: string, object: Fields): void {
  if (!response.writableEnded) response.write(`${JSON.stringify({ type, object })}\n`)
}
