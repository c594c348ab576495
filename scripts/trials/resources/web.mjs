// A web server that computes for about half a millisecond before each answer.
import { createHash } from 'node:crypto'
import { createServer } from 'node:http'

const page = Buffer.alloc(256 * 1024)
createServer((_, response) => {
  response.end(createHash('md5').update(page).digest('hex'))
}).listen(Number(process.env.PORT_HTTP), '127.0.0.1')
