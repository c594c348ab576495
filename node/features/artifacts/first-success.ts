/** Tries several ways, and takes the first that works. */

/** Gets a signal that tells it to stop, because another way was faster. */
export type Way<T> = (signal: AbortSignal) => Promise<T>

/**
 * The next way is tried as soon as one has failed, or after a pause in which none has worked. Rejects with the first
 * failure that is `isFinal`, or when all have failed with the first of all.
 */
export async function firstSuccess<T>(
  ways: readonly Way<T>[],
  pauseMs: number,
  isFinal: (failure: unknown) => boolean = () => false,
): Promise<T> {
  const { promise, resolve, reject } = Promise.withResolvers<T>()
  const stops: AbortController[] = []
  const failures: unknown[] = []
  let timer: NodeJS.Timeout | undefined
  const stopOthers = (winner?: AbortController) => {
    clearTimeout(timer)
    for (const stop of stops) if (stop !== winner) stop.abort()
  }
  const next = (): void => {
    clearTimeout(timer)
    const way = ways[stops.length]
    if (way === undefined) return
    const stop = new AbortController()
    stops.push(stop)
    timer = setTimeout(next, pauseMs)
    way(stop.signal).then(
      (value) => {
        if (stop.signal.aborted) return
        stopOthers(stop)
        resolve(value)
      },
      (failure) => {
        if (stop.signal.aborted) return
        failures.push(failure)
        if (!isFinal(failure) && failures.length < ways.length) return next()
        stopOthers()
        reject(isFinal(failure) ? failure : failures[0])
      },
    )
  }
  if (ways.length === 0) reject(new Error('there is no way to try'))
  next()
  return await promise
}
