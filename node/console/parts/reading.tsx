/** Stands for a page until the agent has answered for the first time, and says why if it refuses to. */
import type { Live } from '../data/live.ts'
import { Opening } from './section.tsx'

export function Reading({ what, of }: { what: string; of: Live<unknown> }) {
  const refusal = of.error.value
  if (refusal === undefined) return <Opening>Loading…</Opening>
  return <Opening more={refusal.message}>Cannot load {what}.</Opening>
}
