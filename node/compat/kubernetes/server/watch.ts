/**
 * Watches. While there are any, the objects are computed again whenever the records have changed, and each client is
 * told how they differ from what it was told last. A slow client therefore costs no queue: it skips the states in
 * between.
 */
import type { ServerResponse } from 'node:http'
import type { Stamp } from '../../../../protocol/base/id.ts'
import { isEqual } from '../../shared/json.ts'
import type { Held } from '../kinds/resource.ts'
import type { OnError } from '../mount.ts'
import type { Fields } from '../objects/object.ts'
import { StatusError } from '../schema/status-error.ts'
import type { State } from '../store/state.ts'
import { authorize } from './authorize.ts'
import { type Call, isSet, numberOf } from './call.ts'
import type { Listings } from './listings.ts'
import { presentOne } from './present.ts'
import { type Objects, type Selection, selectionOf, shown, versionOf } from './read.ts'
import { eventsSince, type WatchEvent } from './resume.ts'

/** Half of the API's connections, so that others still get one. */
const watchesMax = 512
const lookMs = 50
/** A node's death and the passing of time change objects, but no record. */
const refreshMs = 1000
const bookmarkMs = 20_000
/** Watches take at most a fifth of the agent's time. */
const restPerWork = 4
const longestSeconds = 3600

interface Watcher {
  readonly call: Call
  readonly selection: Selection
  readonly response: ServerResponse
  readonly endsAt: number
  known: Objects
  bookmarkedAt: number
}

export class Watches {
  readonly #listings: Listings
  readonly #onError: OnError
  readonly #watchers = new Set<Watcher>()
  #timer: NodeJS.Timeout | undefined
  #looked = { digest: '', at: 0 }

  constructor(listings: Listings, onError: OnError) {
    this.#listings = listings
    this.#onError = onError
  }

  add(call: Call): void {
    if (this.#watchers.size >= watchesMax)
      throw new StatusError(
        429,
        'TooManyRequests',
        `this agent already serves ${watchesMax} watches: ask another one`,
      )
    const [state, selection] = [call.store.state(), selectionOf(call)]
    const version = numberOf(call, 'resourceVersion')
    const endsAt =
      state.now +
      1000 * Math.min(numberOf(call, 'timeoutSeconds') || longestSeconds, longestSeconds)
    const known = selection.of(state)
    const { raw: response } = call.reply.hijack()
    response
      .writeHead(200, { 'content-type': 'application/json', 'cache-control': 'no-cache' })
      .flushHeaders()
    const watcher = { call, selection, response, endsAt, known, bookmarkedAt: state.now }
    if (response.destroyed) return
    this.#watchers.add(watcher)
    response.once('close', () => this.#watchers.delete(watcher))
    this.#guarded(watcher, () => this.#begin(watcher, state, version))
    this.#timer ??= setTimeout(() => this.#look(), lookMs).unref()
  }

  close(): void {
    clearTimeout(this.#timer)
    for (const watcher of this.#watchers) this.#end(watcher)
  }

  #begin(watcher: Watcher, state: State, version: Stamp | undefined): void {
    const { call, selection, known } = watcher
    const wantsAll = isSet(call, 'sendInitialEvents')
    const listed: Objects | undefined =
      version && !wantsAll ? this.#listings.recall(call, version) : new Map()
    const events = listed
      ? differences(listed, known, state)
      : eventsSince(call, selection, state, version!, known)
    send(watcher, state, events)
    if (wantsAll)
      this.#bookmark(watcher, state, { annotations: { 'k8s.io/initial-events-end': 'true' } })
    else if (listed === undefined) this.#bookmark(watcher, state)
  }

  #look(): void {
    const [first] = this.#watchers
    this.#timer = undefined
    if (first === undefined) return
    const [digest, at] = [first.call.backend.view().digest(), performance.now()]
    if (digest !== this.#looked.digest || at >= this.#looked.at + refreshMs) {
      this.#looked = { digest, at }
      const state = first.call.store.state()
      for (const watcher of this.#watchers)
        this.#guarded(watcher, () => this.#update(watcher, state))
    }
    const restMs = Math.min(refreshMs, restPerWork * (performance.now() - at))
    this.#timer = setTimeout(() => this.#look(), Math.max(lookMs, restMs)).unref()
  }

  #update(watcher: Watcher, state: State): void {
    const isOver = state.now >= watcher.endsAt
    if (watcher.response.writableNeedDrain) return void (isOver && watcher.response.destroy())
    // The binding by which it has begun may be gone.
    authorize(watcher.call, watcher.call.resource.isGlobal ?? false, state)
    const present = watcher.selection.of(state)
    send(watcher, state, differences(watcher.known, present, state))
    watcher.known = present
    if (isOver || state.now >= watcher.bookmarkedAt + bookmarkMs) this.#bookmark(watcher, state)
    if (isOver) this.#end(watcher)
  }

  /** Keeps the version of a client young while nothing happens, so that another agent can go on from there. */
  #bookmark(watcher: Watcher, state: State, more: Fields = {}): void {
    const { call, known: objects, response } = watcher
    if (!isSet(call, 'allowWatchBookmarks')) return
    const version = this.#listings.newVersion(state)
    this.#listings.remember(call, version, objects)
    watcher.bookmarkedAt = state.now
    const { apiVersion, kind } = call.resource
    write(response, 'BOOKMARK', {
      apiVersion,
      kind,
      metadata: { resourceVersion: String(version), ...more },
    })
  }

  #guarded(watcher: Watcher, act: () => void): void {
    try {
      act()
    } catch (error) {
      if (error instanceof StatusError) write(watcher.response, 'ERROR', error.body)
      else this.#onError(error, `watching ${watcher.call.request.url}`)
      this.#end(watcher)
    }
  }

  #end(watcher: Watcher): void {
    this.#watchers.delete(watcher)
    watcher.response.end()
  }
}

function send({ call, response }: Watcher, state: State, events: readonly WatchEvent[]): void {
  for (const { type, object } of events) write(response, type, presentOne(call, object, state.now))
}

function write(response: ServerResponse, type: string, object: Fields): void {
  response.write(`${JSON.stringify({ type, object })}\n`)
}

/** An object whose uid has changed is another one. Informers skip an event whose version they have seen. */
function differences(before: Objects, after: Objects, { stamp }: State): WatchEvent[] {
  const isSame = (a: Held, b: Held | undefined) => a.object.metadata.uid === b?.object.metadata.uid
  const deleted = [...before].filter(([key, held]) => !isSame(held, after.get(key)))
  const changed = [...after].flatMap(([key, held]): WatchEvent[] => {
    const earlier = before.get(key)
    if (!isSame(held, earlier)) return [{ type: 'ADDED', object: shown(held) }]
    if (isEqual(earlier!.object, held.object)) return []
    return [
      {
        type: 'MODIFIED',
        object: versionOf(held) > versionOf(earlier!) ? shown(held) : shown(held, stamp),
      },
    ]
  })
  // A pod is told to end before its successor is told to begin, as in Kubernetes.
  const isAdded = ({ type }: WatchEvent) => Number(type === 'ADDED')
  return [
    ...deleted.map(([, held]): WatchEvent => ({ type: 'DELETED', object: shown(held, stamp) })),
    ...changed.sort((a, b) => isAdded(a) - isAdded(b)),
  ]
}
