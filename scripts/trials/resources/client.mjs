// node client.mjs PORT COUNT: sends a request every 4 ms, whether earlier ones are answered or not, and prints how many
// milliseconds each took.
import { Agent, get } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'

const [port, count] = process.argv.slice(2).map(Number)
const agent = new Agent({ keepAlive: true })

function ask() {
  const sentAt = performance.now()
  return new Promise((resolve, reject) => {
    get({ host: '127.0.0.1', port, agent }, (response) =>
      response.resume().on('end', () => resolve(performance.now() - sentAt)),
    ).on('error', reject)
  })
}

// Both programs compile their code first.
for (let i = 0; i < 100; i++) await Promise.all([ask(), ask(), ask()])
const times = []
for (let i = 0; i < count; i++) {
  times.push(ask())
  await sleep(4)
}
process.stdout.write(JSON.stringify(await Promise.all(times)))
agent.destroy()
