/** Tunes V8's optimizing compilers for an agent. */
import { setFlagsFromString } from 'node:v8'

/**
 * By default, a function that meets an object of a new shape waits for 500 more calls before it is optimized. An
 * agent's functions meet many shapes and are called once or twice for a request, so that takes thousands of requests.
 * To be called after the start, whose code is not worth optimizing.
 */
export function optimizeSooner(): void {
  setFlagsFromString('--minimum-invocations-after-ic-update=50')
}
