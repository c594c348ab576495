/**
 * Backs off from a registry that limits requests or is down. All tasks of this node share the pause, so a service with
 * many instances asks no more often than one. Registries count by user, so each login has a pause of its own.
 */

import { LruMap } from 'toad-cache'
import { registryUnavailable } from '../../../../../protocol/placement/tasks/task-answers.ts'
import { backoffMs } from '../../../../base/backoff.ts'
import { RuntimeFailure } from '../../runtime.ts'
import type { Login } from './login.ts'
import { registryOf } from './name.ts'

export type RegistryTrouble = 'rate-limit' | 'outage'

const delaysMs = {
  'rate-limit': { firstMs: 30_000, maxMs: 300_000 },
  outage: { firstMs: 5000, maxMs: 60_000 },
} as const
const registriesMax = 256

/** The engine tells what a registry has answered only in the text of its error. */
const rateLimit = /toomanyrequests|too many requests|(?:HTTP|status|status code):? 429\b/i
const outage = new RegExp(
  [
    'connection refused',
    'connection reset',
    'no route to host',
    'network is unreachable',
    'i/o timeout',
    'handshake timeout',
    'Client\\.Timeout',
    'deadline exceeded',
    '\\bEOF\\b',
    'nothing came for',
    'service unavailable',
    'bad gateway',
    '(?:HTTP|status|status code):? 5\\d\\d\\b',
  ].join('|'),
  'i',
)

/** A name that DNS does not know is usually a typing error, unless the registry has answered for this image before. */
export function troubleIn(refusal: string, image: string): RegistryTrouble | undefined {
  if (rateLimit.test(refusal)) return 'rate-limit'
  if (/\blookup /.test(refusal)) return image.includes('@') ? 'outage' : undefined
  return outage.test(refusal) ? 'outage' : undefined
}

interface Pause {
  readonly until: number
  readonly failures: number
  readonly message: string
}

export class RegistryPauses {
  readonly #pauses = new LruMap<Pause>(registriesMax)
  readonly #now: () => number

  constructor(now: () => number = () => performance.now()) {
    this.#now = now
  }

  /** Throws a RuntimeFailure while the registry of the image is left alone. */
  requireOpen(image: string, login: Login): void {
    const pause = this.#pauses.get(keyOf(image, login))
    if (pause !== undefined && this.#now() < pause.until) throw failureOf(pause)
  }

  /** Begins or prolongs the pause, and returns the failure to report. */
  note(image: string, login: Login, trouble: RegistryTrouble, said: string): RuntimeFailure {
    const key = keyOf(image, login)
    const held = this.#pauses.get(key)
    // Requests that were under way together count once.
    if (held !== undefined && this.#now() < held.until) return failureOf(held)
    const failures = (held?.failures ?? 0) + 1
    const delayMs = backoffMs(delaysMs[trouble], failures)
    const what = trouble === 'outage' ? 'does not answer' : 'limits requests'
    const advice =
      trouble === 'rate-limit' && !login.auth ? '; a login may have a higher limit' : ''
    const registry = registryOf(image) ?? 'docker.io'
    const message = `the registry ${registry} ${what}, and is asked again after ${delayMs / 1000}s${advice}: ${said}`
    const pause = { until: this.#now() + delayMs, failures, message }
    this.#pauses.set(key, pause)
    return failureOf(pause)
  }

  clear(image: string, login: Login): void {
    this.#pauses.delete(keyOf(image, login))
  }
}

function keyOf(image: string, { auth }: Login): string {
  return `${registryOf(image) ?? ''} ${auth?.username ?? ''}`
}

function failureOf({ message }: Pause): RuntimeFailure {
  return new RuntimeFailure(registryUnavailable, message, true)
}
