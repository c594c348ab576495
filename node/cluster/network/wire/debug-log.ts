/**
 * Turns libp2p's debug log off unless DEBUG is set. Even a log that prints nothing costs calls and objects for every
 * connection, stream and message.
 */
import type { ComponentLogger, Logger } from '@libp2p/interface'

const silent: Logger = Object.assign(() => {}, {
  enabled: false,
  trace: () => {},
  error: () => {},
  newScope: () => silent,
})

export function debugLog(): { logger?: ComponentLogger } {
  return process.env.DEBUG === undefined ? { logger: { forComponent: () => silent } } : {}
}
