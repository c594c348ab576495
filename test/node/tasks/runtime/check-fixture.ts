import type { AddressInfo, Server, Socket } from 'node:net'
import type { Exec } from '../../../../node/tasks/runtime/check.ts'
import type { CheckSpec } from '../../../../protocol/records/job/check.ts'
import { taskSpec } from '../../../../scripts/testbed/task-spec.ts'
import { until } from './fixture.ts'

export const noExec: Exec = () => Promise.reject(new Error('there is nothing to run it in'))

export function checkSpec(check: object): CheckSpec {
  const spec = taskSpec({
    process: { command: ['x'] },
    ports: [{ name: 'http' }],
    checks: [{ port: 'http', ...check }],
  })
  return spec.checks[0]!
}

export async function withServer(
  server: Server,
  body: (port: number) => Promise<void>,
): Promise<void> {
  const sockets = new Set<Socket>()
  server.on('connection', (socket) => {
    sockets.add(socket)
    socket.on('error', () => undefined)
    socket.once('close', () => sockets.delete(socket))
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  try {
    await body((server.address() as AddressInfo).port)
    await until(() => sockets.size === 0, 'the end of every connection')
  } finally {
    for (const socket of sockets) socket.destroy()
    server.close()
  }
}
