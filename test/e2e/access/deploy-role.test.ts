/** What the role `deploy` may do beside a job with a volume. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Teams } from './teams.ts'

const test = suite('e2e/deploy-role')
const teams = new Teams()

test.after(() => teams.cluster.stop())

test('it deploys built images, and cannot reach the data of a process', async () => {
  await teams.start()
  const token = await teams.token('deploy', 'shop')
  const { volume, allocations } = teams.shop
  const { job: db } = (await teams.ask(teams.owner, `GET /v1/allocations/${allocations[0]}`)).json
  const path = `/v1/jobs/${encodeURIComponent(db)}`
  const built = { name: 'main', docker: { image: 'app', archive: 'a'.repeat(64) } }
  const privileged = { ...built, docker: { ...built.docker, privileged: true } }
  const volumes = [{ name: 'data', size: 1, sharedAs: db }]
  const user = {
    name: 'main',
    process: { command: ['true'] },
    env: { KEY: { secret: 'shop/key' }, MODE: '{starling.var.shop/mode}' },
  }
  await teams.ask(teams.owner, 'PUT /v1/secrets/shop%2Fkey', { body: { value: 'x' } })
  await teams.ask(teams.owner, 'POST /v1/jobs', {
    body: { id: 'shop/user', count: 0, tasks: [user] },
  })
  await teams.ask(teams.owner, 'PUT /v1/variables/shop%2Fmode', { body: { value: 'x' } })
  for (const [line, body, status] of [
    ['POST /v1/jobs', { id: 'shop/built', tasks: [built] }, 201],
    ['POST /v1/jobs/shop%2Fbuilt/scale', { count: 2 }, 200],
    ['DELETE /v1/jobs/shop%2Fbuilt', undefined, 200],
    ['PUT /v1/secrets/shop%2Fnew', { value: 'x' }, 201],
    ['DELETE /v1/secrets/shop%2Fnew', undefined, 403],
    ['POST /v1/jobs', { id: 'shop/root', tasks: [privileged] }, 403],
    ['POST /v1/jobs?upsert=true', { id: db, tasks: [built] }, 403],
    ['POST /v1/jobs', { id: 'shop/sharing', tasks: [built], volumes }, 403],
    ['PUT /v1/secrets/shop%2Fkey', { value: 'y' }, 403],
    ['PUT /v1/variables/shop%2Fmode', { value: 'y' }, 403],
    ['DELETE /v1/variables/shop%2Fmode', undefined, 403],
    ['POST /v1/variables', { 'shop/free': 'y', 'shop/mode': 'y' }, 403],
    ['POST /v1/variables', { 'shop/free': 'y', 'shop/mode': 'x' }, 200],
    [`DELETE ${path}`, undefined, 403],
    [`POST ${path}/scale`, { count: 0 }, 403],
    [`POST /v1/allocations/${allocations[0]}/stop`, undefined, 403],
    [`DELETE /v1/volumes/${volume}`, undefined, 403],
    [`POST /v1/volumes/${volume}/give`, { job: 'shop/built' }, 403],
    ['DELETE /api/v1/namespaces/shop', undefined, 403],
  ]) {
    const answer = await teams.ask(token, line, { body })
    assert.is(answer.status, status, `${line}: ${answer.text}`)
  }
})

test.run()
