/** What an agent that runs as a systemd service tells systemd, and asks it. */
import { execFile } from 'node:child_process'
import type { Logger } from '../base/logger.ts'

const timeout = 30_000

/** Does nothing unless systemd listens. Node.js has no sockets of the kind that it listens on. */
export function notifySystemd(state: string, logger: Logger): void {
  if (process.env.NOTIFY_SOCKET === undefined) return
  execFile('systemd-notify', [state], { timeout }, (error) => {
    if (error) logger.warn(`systemd could not be notified of ${state}: ${error.message}`)
  })
}

/** Whether the machine reboots or powers off. */
export async function isShuttingDown(): Promise<boolean> {
  if (process.env.INVOCATION_ID === undefined) return false
  return await new Promise((resolve) => {
    // It exits with 1 in every state but `running`.
    execFile('systemctl', ['is-system-running'], { timeout }, (_error, state) =>
      resolve(state.trim() === 'stopping'),
    )
  })
}
