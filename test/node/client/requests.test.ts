/** Paths, paging, problems and streams, which the CLI and the console share. */
import { Readable } from 'node:stream'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { ApiError, parseProblem } from '../../../node/client/api-error.ts'
import { listAll, pathOf, withQuery } from '../../../node/client/requests.ts'
import { chunksOf, pieceLengthMax, piecesOf, readEvents } from '../../../node/client/streams.ts'
import { startApi, webJob } from '../api/fixture.ts'

const requests = suite('client/requests')

requests('ids and parameters are escaped', () => {
  assert.is(pathOf('jobs', 'shop/cart?x', 'why'), '/v1/jobs/shop%2Fcart%3Fx/why')
  assert.is(withQuery('/v1/jobs', { folder: undefined }), '/v1/jobs')
  assert.is(withQuery('/v1/jobs?a=1&b=2', { b: 'x&y', c: false }), '/v1/jobs?a=1&b=x%26y&c=false')
})

requests('a list is read to its last page', async () => {
  const api = await startApi()
  try {
    await api.ask('POST', '/v1/jobs', webJob())
    const all = await listAll<{ slot: number }>(
      '/v1/allocations?limit=2',
      async (path) => (await api.ask('GET', path)).json,
    )
    assert.equal(
      all.map(({ slot }) => slot),
      [0, 1, 2],
    )
  } finally {
    await api.close()
  }
})

requests('an error names the invalid fields that have no line', () => {
  const errors = [
    { path: 'count', message: 'is required' },
    { path: 'id', message: 'is wrong', line: 1 },
  ]
  const text = JSON.stringify({
    status: 422,
    code: 'invalid',
    detail: 'the job is not valid',
    errors,
  })
  const error = new ApiError(422, parseProblem(text))
  assert.equal([error.code, error.issues], ['invalid', errors])
  assert.is(error.message, 'the job is not valid: count is required')
})

requests('an answer that is not a problem has only its status', () => {
  for (const text of ['<h1>Bad Gateway</h1>', 'null', '{}'])
    assert.is(new ApiError(502, parseProblem(text)).message, 'the agent answered with status 502')
})

requests('events survive any split, and an unfinished one is dropped', async () => {
  const stream = Buffer.from(
    ': ping\n\nid: 1\ndata: {"type":"é"}\n\ndata: {"type":"b"}\n\ndata: {"ty',
  )
  const bytewise = Readable.from([...stream].map((byte) => Buffer.of(byte)))
  for (const chunks of [bytewise, chunksOf(new Response(stream).body!)]) {
    const types: string[] = []
    for await (const { type } of readEvents(chunks)) types.push(type)
    assert.equal(types, ['é', 'b'])
  }
})

requests('a line has a limit', async () => {
  const pieces = piecesOf(Readable.from([Buffer.alloc(pieceLengthMax + 1, 'x')]), '\n')
  assert.instance(await pieces.next().catch((error: unknown) => error), RangeError)
})

requests.run()
