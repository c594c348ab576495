/** The program of the trial's job. It answers with its version after a moment, and finishes its requests when it stops. */
import { createServer } from 'node:http'

const { PORT_HTTP, CONTAINER_PORT_HTTP = PORT_HTTP, HOST, VERSION } = process.env
const server = createServer((request, response) => {
  request.resume().on('end', () => setTimeout(() => response.end(VERSION), 20))
})
server.listen(Number(CONTAINER_PORT_HTTP), HOST)
process.on('SIGTERM', () => server.close(() => process.exit()))
