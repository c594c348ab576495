/**
 * Finds out whether the process of a silent agent still runs. While its event loop is blocked, the kernel of its
 * machine accepts connections for it. When the process has ended, the kernel refuses them. When the machine is off,
 * nobody answers.
 */
import { connect } from 'node:net'
import { type HostPort, listenedOn } from './wire/address.ts'
import { addressesMax } from './wire/distinct-addresses.ts'

/** `silent`: no answer has come in time. `no-route`: a router or a firewall has said no, or the name is unknown. */
export const knockResults = ['open', 'refused', 'silent', 'no-route'] as const
export type Knocked = (typeof knockResults)[number]

/** Whether nothing has come from the machine itself. */
export function isUnanswered(knocked: Knocked): boolean {
  return knocked === 'silent' || knocked === 'no-route'
}

/** `addresses` are multiaddrs. */
export async function isListening(
  addresses: readonly string[],
  timeoutMs: number,
): Promise<boolean> {
  return (await knockAtAgent(addresses, timeoutMs)) === 'open'
}

/** Resolves with the best result for these multiaddrs, and as soon as one of them is open. */
export async function knockAtAgent(
  addresses: readonly string[],
  timeoutMs: number,
): Promise<Knocked> {
  const tried = listenedOn(addresses).slice(0, addressesMax)
  const knocks = tried.map((each) => knock(each, timeoutMs))
  const opened = knocks.map(
    async (each): Promise<Knocked> => ((await each) === 'open' ? 'open' : Promise.reject()),
  )
  return await Promise.any(opened).catch(async () => {
    const results = await Promise.all(knocks)
    return knockResults.find((each) => results.includes(each)) ?? 'no-route'
  })
}

/** Opens a connection, and closes it at once. */
export function knock({ host, port }: HostPort, timeoutMs: number): Promise<Knocked> {
  return new Promise<Knocked>((resolve) => {
    const socket = connect({ host, port })
    const end = (result: Knocked) => {
      resolve(result)
      socket.destroy()
    }
    // If this process was held up, the answer may be there already, and is read before the next immediate.
    socket.setTimeout(timeoutMs, () => setImmediate(end, 'silent'))
    socket.once('connect', () => end('open'))
    socket.once('error', ({ code }: NodeJS.ErrnoException) =>
      end(code === 'ECONNREFUSED' ? 'refused' : 'no-route'),
    )
    // The address comes from another member, and `connect` throws if it is nonsense.
  }).catch(() => 'no-route' as const)
}
