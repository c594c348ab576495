/**
 * The causes of API problems. Released CLIs and consoles know no causes and match the sentences instead, so each test
 * also holds the sentence to the pattern of those clients.
 */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { ProblemBody } from '../../../node/client/api-error.ts'
import { Client } from '../../../node/client/client.ts'
import { type CommandFailure, Unreachable } from '../../../node/client/failure.ts'
import type { ProblemCause } from '../../../protocol/records/problem-cause.ts'
import { type Asked, type Running, serve, startApi, webJob } from './fixture.ts'

const causes = suite('problem causes')
let api: Running

causes.before.each(async () => {
  api = await startApi()
  await api.ask('POST', '/v1/jobs', webJob())
})

causes.after.each(() => api.close())

/** Returns how the client fails if an agent answers without a cause, as released agents do. */
async function failureWithoutCause({ status, json }: Asked): Promise<CommandFailure> {
  const body: ProblemBody = { ...json, cause: undefined }
  const server = createServer((_request, response) => {
    response.writeHead(status, { connection: 'close' }).end(JSON.stringify(body))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  try {
    const client = new Client(new URL(`http://127.0.0.1:${port}`), undefined)
    return await client.get<never>('/').catch((error: CommandFailure) => error)
  } finally {
    server.close()
  }
}

async function expectCause(
  asked: Asked,
  cause: ProblemCause,
  released: RegExp,
): Promise<CommandFailure> {
  assert.equal(asked.json.cause, cause)
  assert.match(asked.json.detail, released)
  const failure = await failureWithoutCause(asked)
  assert.equal(failure.answer?.cause, cause)
  return failure
}

causes('an unknown route suggests that the agent is older', async () => {
  const failure = await expectCause(
    await api.ask('GET', '/v1/later'),
    { code: 'unknown-route' },
    /^no route /,
  )
  assert.match(failure.details.join(), /earlier release/)
})

causes('an unknown job has no cause', async () => {
  const asked = await api.ask('GET', '/v1/jobs/absent')
  assert.equal([asked.json.code, asked.json.cause], ['not-found', undefined])
  assert.is((await failureWithoutCause(asked)).answer?.cause, undefined)
})

causes('a job or an instance that has never run has no logs', async () => {
  await api.ask('POST', '/v1/jobs', webJob({ id: 'idle', count: 0, services: [] }))
  await expectCause(
    await api.ask('GET', '/v1/jobs/idle/logs'),
    { code: 'never-ran', job: 'idle' },
    /has run yet$/,
  )
  const asked = await api.ask('GET', '/v1/jobs/web/logs?slot=7')
  const released = 'no instance of slot 7 of web has run yet'
  await expectCause(
    { ...asked, json: { ...asked.json, detail: released } },
    { code: 'never-ran', job: 'web', slot: 7 },
    /has run yet$/,
  )
})

causes('an agent that is starting counts as unreachable, also through another agent', async () => {
  const { promise: begun, resolve: begin } = Promise.withResolvers<void>()
  const starting = await serve(api.cluster, 'n2', { begun })
  try {
    const [{ id }] = (await api.ask('GET', '/v1/allocations?node=n2')).json.items
    const answers = await Promise.all([
      starting.ask('GET', '/v1/jobs'),
      api.ask('GET', `/v1/allocations/${id}/files?path=.`),
    ])
    for (const asked of answers)
      assert.instance(
        await expectCause(asked, { code: 'starting' }, /^the agent is starting/),
        Unreachable,
      )
  } finally {
    begin()
    await starting.close()
  }
})

causes('an agent that is not ready counts as unreachable', async () => {
  api.backend.isReady = false
  const failure = await expectCause(
    await api.ask('GET', '/readyz'),
    { code: 'starting-or-leaving' },
    /^the agent is starting/,
  )
  assert.instance(failure, Unreachable)
})

causes('a misspelt field has a suggestion', async () => {
  const { json } = await api.ask('POST', '/v1/jobs', webJob({ cuont: 2 }))
  assert.is(json.errors[0].suggestion, 'count')
  assert.match(json.errors[0].message, /did you mean count\?$/)
})

causes.run()
