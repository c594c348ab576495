/** Without TLS nothing shows who is at the other end, so this keeps a token from the tasks of this machine. */
import type { Agent } from 'node:http'
import { connect, type NetConnectOpts } from 'node:net'
import { hostname, networkInterfaces } from 'node:os'
import { http } from '../base/http.ts'
import { leadsToSquatter } from '../tasks/runtime/isolation/squatters.ts'

/** Returns undefined if the API is on another machine. */
export function waryAgentFor(api: URL): Agent | undefined {
  if (!isOfThisMachine(api.hostname)) return undefined
  const agent = new http.Agent({ keepAlive: true, timeout: 5000 })
  agent.createConnection = (options) => {
    const socket = connect(options as NetConnectOpts).once('connect', () => {
      if (leadsToSquatter(socket))
        socket.destroy(new Error('a task has taken that port, so the token was not sent'))
    })
    return socket
  }
  return agent
}

export function isOfThisMachine(host: string): boolean {
  const own = Object.values(networkInterfaces()).flatMap((all) => all ?? [])
  return (
    /^(127\.|localhost$|0\.0\.0\.0$)/.test(host) ||
    host === hostname() ||
    own.some(({ address }) => host === address || host === `[${address}]`)
  )
}
