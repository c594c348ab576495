/** Whoever sets or deletes a secret hears which jobs that concerns. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Running, startApi } from './fixture.ts'

const users = suite('users of secrets')
let api: Running

users.before(async () => {
  api = await startApi()
})
users.after(() => api.close())

const server = { name: 'server', process: { command: ['serve'] } }
const file = { path: 'conf', text: '{starling.secret.named}' }
const jobs = {
  follows: { files: [{ ...file, onChange: 'signal' }] },
  rolls: { files: [{ ...file, onChange: 'restart' }] },
  waits: { env: { PASSWORD: { secret: 'named' } } },
}

users('a new value comes by a roll-out, by a restart, or by itself', async () => {
  for (const [id, extra] of Object.entries(jobs))
    await api.ask('POST', '/v1/jobs', { id, tasks: [{ ...server, ...extra }] })
  const set = async (value: string) => {
    const { json } = await api.ask('PUT', '/v1/secrets/named', { value })
    return [json.rollOuts, json.outdated]
  }
  assert.equal((await set('x'))[1], [], 'a job that waits for the secret has no old value')
  assert.equal(await set('y'), [['rolls'], ['waits']])
  assert.equal(await set('y'), [[], []], 'the same value changes nothing')
  const deleted = await api.ask('DELETE', '/v1/secrets/named')
  assert.equal(deleted.json.jobs.sort(), Object.keys(jobs))
  assert.equal((await set('z'))[1], ['waits'], 'a running job keeps the deleted value')
})

users.run()
