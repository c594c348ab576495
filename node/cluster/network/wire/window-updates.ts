/**
 * Makes yamux send fewer window updates. It answers every data frame with one, so that a small message costs twice
 * as many frames at both ends. On our message streams it waits until a good part of the window has been used, as
 * yamux's specification recommends. The sender notices no difference, because it still has the rest of the window.
 */
import type { Stream } from '@libp2p/interface'

/** A quarter of the smallest window. */
const updateBytes = 64 * 1024

interface WithWindow {
  recvWindow?: number
  recvWindowCapacity?: number
  sendWindowUpdate?: () => void
}

export function reduceWindowUpdates(stream: Stream): void {
  const yamux = stream as unknown as WithWindow
  const update = yamux.sendWindowUpdate
  if (update === undefined || yamux.recvWindow === undefined) return
  yamux.sendWindowUpdate = () => {
    const used = (yamux.recvWindow ?? 0) - (yamux.recvWindowCapacity ?? 0)
    if (used >= updateBytes) update.call(yamux)
  }
}
