/** Finds TCP ports of this machine that nobody uses. */
import { createServer } from 'node:net'

/** Tasks and outgoing connections get higher ports. They could take that of an agent while it is down. */
const portsFrom = 12_000
const portsTo = 18_000

let nextPort = portsFrom + ((process.pid * 97) % (portsTo - portsFrom))

/** Returns free ports. None of them was returned before by this process. */
export async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = []
  while (ports.length < count) {
    nextPort = nextPort + 1 < portsTo ? nextPort + 1 : portsFrom
    if (await isFree(nextPort)) ports.push(nextPort)
  }
  return ports
}

export function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer()
    server.once('error', () => resolve(false))
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)))
  })
}
