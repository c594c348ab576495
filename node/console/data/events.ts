/**
 * What happens in the cluster, as it happens. The events are read with `fetch`, because an `EventSource` cannot send a
 * token.
 */

import { computed, signal } from '@preact/signals'
import type { PublicEvent } from '../../api/cluster/event-feed.ts'
import { chunksOf, readEvents } from '../../client/streams.ts'
import { parseAnswer, send } from './client.ts'
import { instead } from './instead.ts'
import { isCrowded } from './link.ts'
import { whileSeen } from './seen.ts'

/** An agent keeps half as many. */
const keptMax = 2048
const retryMs = 1000
/** So often events are asked for while connections are short. */
const crowdedMs = 3000

const heard = signal<readonly PublicEvent[]>([])

/** The last events, newest first. */
export const recentEvents = computed(() => instead.value?.events ?? heard.value)

type Listener = (event: PublicEvent) => void
const listeners = new Set<Listener>()

/** Calls the listener with each new event until the returned function is called. */
export function onEvent(listener: Listener): () => void {
  listeners.add(listener)
  return () => listeners.delete(listener)
}

/** Reads events for as long as the page is seen, and goes on after the last one that it has had. */
export async function followEvents(): Promise<never> {
  let lastId: string | undefined
  for (;;) {
    try {
      await whileSeen(async (signal) => {
        const headers = lastId === undefined ? {} : { 'last-event-id': lastId }
        const path = `/v1/events?tail=200&follow=${!isCrowded.peek()}`
        const response = await send(path, { headers, signal })
        for await (const event of readEvents(chunksOf(response.body!), parseAnswer)) {
          lastId = event.id ?? lastId
          remember(event)
        }
      })
    } catch {
      // The figures that the page shows are read by other requests, which say that the agent does not answer.
    }
    const restMs = isCrowded.peek() ? crowdedMs : retryMs
    await new Promise((resolve) => setTimeout(resolve, restMs))
  }
}

/** Adds all events that the agent still has. Most pages need only the last ones. */
export async function readOlderEvents(): Promise<void> {
  const response = await send(`/v1/events?tail=${keptMax / 2}&follow=false`)
  const older: PublicEvent[] = []
  for await (const event of readEvents(chunksOf(response.body!), parseAnswer)) older.unshift(event)
  const known = new Set(older.map(({ id }) => id))
  const newer = heard.value.filter(({ id }) => !known.has(id))
  heard.value = [...newer, ...older].sort((a, b) => b.at - a.at).slice(0, keptMax)
}

/** Events that come together, as the last 200 do at the start, change the page once. */
let arrived: PublicEvent[] = []

function remember(event: PublicEvent): void {
  if (arrived.length === 0)
    setTimeout(() => {
      const known = new Set(arrived.map(({ id }) => id))
      const before = heard.value.filter(({ id }) => !known.has(id))
      heard.value = [...arrived.reverse(), ...before].slice(0, keptMax)
      arrived = []
    }, 50)
  arrived.push(event)
  for (const listener of listeners) listener(event)
}
