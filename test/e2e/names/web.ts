/** A service that says on which node it runs. */

/** Answers with the name of its node, by UDP as well, and to `/held` with a line and no end. */
const server = `require('node:http').createServer((request, answer) => {
  answer.write(process.env.STARLING_NODE + '\\n')
  if (request.url !== '/held') answer.end()
}).listen(process.env.PORT_HTTP)
const socket = require('node:dgram').createSocket('udp4')
socket.on('message', (packet, { port, address }) => {
  socket.send(process.env.STARLING_NODE, port, address)
})
socket.bind(process.env.PORT_PACKETS)`

/** `nodes` is a pattern for the names of the nodes on which it may run. */
export function web(count: number, nodes: string, id = 'web') {
  const command = [process.execPath, '-e', server]
  const checks = [{ type: 'http', port: 'http', interval: '200ms' }]
  const ports = [{ name: 'http' }, { name: 'packets', protocol: 'udp' }]
  return {
    id,
    count,
    constraints: [{ attribute: 'node.name', operator: 'like', value: nodes }],
    tasks: [{ name: 'main', process: { command }, resources: { cpu: 20 }, ports, checks }],
    services: [
      { name: id, port: 'http' },
      { name: id, port: 'packets', listen: 7 },
      { name: id, port: 'http', listen: 5432 },
      { name: `sticky-${id}`, port: 'http', sessionAffinity: 'client-ip' },
      { name: `sticky-${id}`, port: 'http', listen: 5432, sessionAffinity: 'client-ip' },
    ],
    update: { minHealthyTime: '0s' },
  }
}
