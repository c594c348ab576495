/** How an agent gives its items to the service discovery process. */
import type { Item, Report } from './item.ts'

export type ToHost =
  | { readonly type: 'listen' }
  /** Without an item, the name is released. */
  | { readonly type: 'set'; readonly id: number; readonly name: string; readonly item?: string }

export type FromHost =
  Report | { readonly type: 'done'; readonly id: number; readonly error?: string }

/** JSON has no maps. */
export function encodeItem(item: Item): string {
  return JSON.stringify(item, (_, value) => (value instanceof Map ? { $map: [...value] } : value))
}

export function decodeItem(text: string): Item {
  return JSON.parse(text, (_, value) => (value?.$map ? new Map(value.$map) : value))
}
