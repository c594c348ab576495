/** Reads the stored events for a range of time, and keeps them up to date. */
import { useMemo } from 'preact/hooks'
import { ApiError } from '../../client/api-error.ts'
import type { History } from '../../features/history/shapes.ts'
import { ask } from '../data/client.ts'
import { readOlderEvents } from '../data/events.ts'
import { instead } from '../data/instead.ts'
import { live, useLive } from '../data/live.ts'
import { topics } from './told.ts'

export interface StoredEvents {
  /** Undefined until the answer comes, and where there is no history: at an older agent, and in a simulation. */
  readonly history: History | undefined
  readonly error: string | undefined
}

/** Empty parameters are left out. */
export function useHistory(parameters: { readonly [name: string]: string }): StoredEvents {
  const search = String(
    new URLSearchParams(Object.entries(parameters).filter(([, value]) => value !== '')),
  )
  const source = useMemo(
    () => live(() => read(search), { on: parameters.until ? [] : Object.values(topics).flat() }),
    [search],
  )
  return { history: useLive(source) ?? undefined, error: source.error.value?.message }
}

async function read(search: string): Promise<History | null> {
  if (instead.peek()) return null
  try {
    return await ask<History>(`/v1/history?${search}`)
  } catch (error) {
    if (!(error instanceof ApiError) || error.status !== 404) throw error
    await readOlderEvents()
    return null
  }
}
