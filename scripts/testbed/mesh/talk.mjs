/**
 * The servers and clients of the mesh tests.
 *
 *   serve NAME         answers HTTP on $PORT_HTTP with the name and the caller, and echoes on $PORT_ECHO
 *   ask URL…           prints the answer of each URL as one line, or `failed`
 *   hold HOST PORT     sends a line every 100 ms on one connection, and prints a line for each echo
 *   hold-udp HOST PORT the same with $PORT_PACKETS, and exits when the server sees it at another port
 */
import { createSocket } from 'node:dgram'
import { createServer as createHttpServer, get } from 'node:http'
import { connect, createServer } from 'node:net'
import { text } from 'node:stream/consumers'

const [mode, ...words] = process.argv.slice(2)

function ask(url) {
  return new Promise((resolve) => {
    const headers = { authorization: 'Bearer top-secret' }
    get(url, { headers, signal: AbortSignal.timeout(3000) }, (answer) =>
      text(answer).then(resolve, () => resolve('failed')),
    ).on('error', () => resolve('failed'))
  })
}

if (mode === 'serve') {
  const host = process.env.BIND ?? process.env.HOST
  createHttpServer((request, answer) =>
    answer.end(`${words[0]} ${request.socket.remoteAddress}`),
  ).listen(Number(process.env.PORT_HTTP), host)
  createServer((socket) => socket.on('error', () => socket.destroy()).pipe(socket)).listen(
    Number(process.env.PORT_ECHO),
    host,
  )
  const packets = createSocket('udp4', (_, { port, address }) =>
    packets.send(`${port}\n`, port, address),
  )
  packets.bind(Number(process.env.PORT_PACKETS ?? 0), process.env.HOST)
} else if (mode === 'hold-udp') {
  let first
  const socket = createSocket('udp4', (seenAt) => {
    first ??= seenAt
    if (!first.equals(seenAt)) process.exit(1)
    process.stdout.write(seenAt)
  })
  setInterval(() => socket.send('top-secret', Number(words[1]), words[0]), 100)
} else if (mode === 'ask') {
  const answers = await Promise.all(words.map(ask))
  process.stdout.write(answers.map((each) => `${each.replaceAll('\n', ' ')}\n`).join(''))
} else {
  const socket = connect(Number(words[1]), words[0]).setNoDelay()
  setInterval(() => socket.write('top-secret\n'), 100)
  socket.on('error', () => undefined).on('close', () => process.exit(1))
  socket.pipe(process.stdout)
}
