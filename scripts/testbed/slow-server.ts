/** `slow-server.ts PORT BYTES BYTES_PER_SECOND`: a server with one file, which it sends no faster than that. */
import { createServer } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { partOf } from './known-file.ts'

const [port = 0, size = 0, rate = 1] = process.argv.slice(2).map(Number)

createServer(async (_request, response) => {
  response.writeHead(200, { 'content-length': size })
  const begunAt = performance.now()
  for (let sent = 0; sent < size && !response.destroyed;) {
    const part = partOf(sent, size)
    response.write(part)
    sent += part.length
    await sleep(Math.max(0, begunAt + (sent / rate) * 1000 - performance.now()))
  }
  response.end()
}).listen(port, '127.0.0.1', () => process.stdout.write('ready\n'))
