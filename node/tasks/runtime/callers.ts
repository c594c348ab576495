/**
 * Tells whether new connections still come to a task that is to end. Its instance has left the services by then, but on
 * a busy cluster some machine hears of that later. A connection that such a machine begins would be reset. A container
 * has a network of its own, with a list of its own connections.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { after } from '../../base/timer.ts'
import { hasOwnNetwork, parseSockets, readSockets } from './sockets.ts'

const lookMs = 500
/** Others may have been given the port itself, and will never hear of the end. */
const patienceMs = 5000

/** Where clients reach a task. */
export interface Called {
  /** Ports of the machine. */
  readonly ports: readonly number[]
  /** The first processes of containers. Without the right to look into their networks, nobody waits for their callers. */
  readonly containers: readonly number[]
}

/**
 * Returns who is or was connected to these ports, or to all on which somebody listens, and whether they still are.
 * `connections` has the form of `/proc/net/tcp`. The system remembers a connection for a minute.
 */
export function callersIn(connections: string, ports?: readonly number[]): Map<string, boolean> {
  const all = parseSockets(connections, ports)
  const wanted = new Set(
    ports ?? all.flatMap(({ port, state }) => (state === 'listening' ? port : [])),
  )
  const callers = all.filter(({ port, state }) => wanted.has(port) && state !== 'listening')
  return new Map(
    callers.map(({ port, peer, state }) => [`${port} ${peer}`, state === 'established']),
  )
}

async function callersOf({ ports, containers }: Called): Promise<Map<string, boolean>> {
  const callers = callersIn(await readSockets('self', 'tcp'), ports)
  for (const pid of containers)
    if (await hasOwnNetwork(pid))
      for (const [caller, isOpen] of callersIn(await readSockets(pid, 'tcp')))
        callers.set(caller, isOpen)
  return callers
}

/**
 * Resolves when `delayMs` is over and nobody new has connected for half a second, and 5 s later at the latest. The end
 * of the delay counts as the first half second, so earlier connections, such as those of health checks, cost no time.
 * It resolves with whether somebody is still connected.
 */
export async function untilUncalled(called: Called, delayMs: number): Promise<boolean> {
  if (called.ports.length === 0) return false
  let lookAt = performance.now() + delayMs
  const until = lookAt + patienceMs
  await new Promise<void>((resolve) => after(Math.max(0, delayMs - lookMs), resolve))
  const known = new Set((await callersOf(called)).keys())
  do {
    await pause(Math.max(0, lookAt - performance.now()))
    const now = await callersOf(called)
    if ([...now.keys()].every((each) => known.has(each))) return [...now.values()].includes(true)
    // While connections come and go, the system may leave some out.
    for (const each of now.keys()) known.add(each)
    lookAt = performance.now() + lookMs
  } while (performance.now() < until)
  return true
}
