/** Races several ways to connect, each a moment after the one before it (Happy Eyeballs, RFC 8305). */

export type Attempt<T> = (signal: AbortSignal) => Promise<T>

/**
 * The next attempt begins when one has failed, or after `staggerMs`. When one succeeds, the others are aborted. The
 * winner's signal never aborts, because Node.js would close its socket. It rejects with the last failure, or at once
 * with one that `isFinal`.
 */
export function firstOf<T>(
  attempts: readonly Attempt<T>[],
  staggerMs: number,
  signal = new AbortController().signal,
  isFinal?: (failure: unknown) => boolean,
): Promise<T> {
  const { promise, resolve, reject } = Promise.withResolvers<T>()
  const waiting = [...attempts]
  const running = new Set<AbortController>()
  let timer: NodeJS.Timeout | undefined
  const end = (): void => {
    waiting.length = 0
    clearTimeout(timer)
    signal.removeEventListener('abort', giveUp)
    for (const each of running) each.abort()
  }
  const giveUp = (): void => {
    reject(signal.reason)
    end()
  }
  const next = (error: unknown): void => {
    clearTimeout(timer)
    const attempt = waiting.shift()
    if (attempt === undefined) {
      if (running.size > 0) return
      reject(error)
      return end()
    }
    const own = new AbortController()
    running.add(own)
    timer = setTimeout(next, staggerMs)
    attempt(own.signal).then(
      (result) => {
        running.delete(own)
        resolve(result)
        end()
      },
      (failure) => {
        running.delete(own)
        own.abort()
        if (!isFinal?.(failure)) return next(failure)
        reject(failure)
        end()
      },
    )
  }
  if (signal.aborted) return Promise.reject(signal.reason)
  signal.addEventListener('abort', giveUp)
  next(new Error('no address is known'))
  return promise
}
