/** Whether the agent behind the page answers, how fast, and since when it has not. */
import { computed, signal } from '@preact/signals'

/** An agent that is silent for so long is said to be gone. A busy one may miss a single answer. */
const patienceMs = 2500

/** The time of the last answer, in milliseconds since the page was opened. */
const answeredAt = signal(performance.now())
/** When the agent first failed to answer after that. */
const silentSince = signal<number | undefined>(undefined)

/** How long the last answer took, in milliseconds. */
export const answerMs = signal<number | undefined>(undefined)
/** Counts the seconds, so that ages on the page go on while nothing comes. */
export const second = signal(Date.now())

setInterval(() => {
  second.value = Date.now()
}, 1000)

/** How old the picture is, in milliseconds, once the agent does not answer any more. Undefined while it does. */
export const staleMs = computed(() => {
  const age = second.value && performance.now() - answeredAt.value
  return silentSince.value !== undefined && age > patienceMs ? age : undefined
})

/** How long the agent has failed to answer. The last answer may be much older, because pages ask rarely. */
export const silentMs = computed(() =>
  silentSince.value === undefined ? 0 : second.value && performance.now() - silentSince.value,
)

export function noteAnswer(tookMs: number): void {
  answeredAt.value = performance.now()
  silentSince.value = undefined
  answerMs.value = answerMs.value === undefined ? tookMs : answerMs.value * 0.7 + tookMs * 0.3
}

export function noteSilence(): void {
  silentSince.value ??= performance.now()
}

/**
 * Counts how often connections were let go. One can be dead without a word, as after a sleep of this machine, and then
 * those that were opened before it are likely to be dead, too.
 */
export const givenUp = signal(0)

/**
 * A browser opens six connections to an agent, for all of its windows together. Once they are short, no window keeps
 * one for events.
 */
export const isCrowded = signal(false)
const otherWindows = new BroadcastChannel('starling-connections')
otherWindows.onmessage = makeRoom

function makeRoom(): void {
  if (isCrowded.value) return
  isCrowded.value = true
  givenUp.value += 1
}

/** A browser makes one WebSocket handshake at a time, and delays each one more the more have failed. */
let isAsking = false
/** A late sign of life still counts until then. */
const signMaxMs = 3 * patienceMs

/**
 * Asks for a sign of life while an answer is late, since a browser waits for minutes. It asks with a WebSocket, which
 * is not one of the six connections. Any answer will do, also a refusal.
 */
export async function askForSign(): Promise<void> {
  if (isAsking) return
  isAsking = true
  const socket = new WebSocket(`${location.origin.replace('http', 'ws')}/healthz`)
  const late = setTimeout(noteSilence, patienceMs)
  const isThere = await new Promise<boolean>((resolve) => {
    socket.onclose = () => resolve(true)
    setTimeout(resolve, signMaxMs, false)
  })
  clearTimeout(late)
  socket.close()
  isAsking = false
  if (!isThere) return
  silentSince.value = undefined
  makeRoom()
  otherWindows.postMessage('')
}
