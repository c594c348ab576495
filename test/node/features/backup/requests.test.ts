/** Requests to a store on loopback that refuses them as Amazon S3 and others do. */
import { hash } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type IncomingHttpHeaders } from 'node:http'
import type { AddressInfo } from 'node:net'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Bucket, rootOf } from '../../../../node/features/backup/bucket/bucket.ts'

const tests = suite('requests to a bucket')
const body = Buffer.alloc(3_000_000, 'data')

/** The store refuses the first request. */
async function put(
  status: number,
  code: string,
  headers = {},
): Promise<{ seen: IncomingHttpHeaders[]; error: string }> {
  const seen: IncomingHttpHeaders[] = []
  const server = createServer(async (request, response) => {
    await once(request.resume(), 'end')
    if (seen.push(request.headers) > 1) response.end()
    else response.writeHead(status, headers).end(`<Error><Code>${code}</Code></Error>`)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const bucket = new Bucket({
    url: 's3://acme',
    endpoint: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    credentials: { accessKeyId: 'id', secretAccessKey: 'secret' },
  })
  const error = await bucket.put('key', body).then(() => '', String)
  server.close()
  return { seen, error }
}

tests('an upload has a checksum, and is repeated after a request timeout', async () => {
  const { seen, error } = await put(400, 'RequestTimeout')
  assert.is(error, '')
  assert.equal(
    seen.map((each) => each['content-md5']),
    Array(2).fill(hash('md5', body, 'base64')),
  )
})

tests('a refusal names the option that fixes it', async () => {
  const moved = await put(301, 'PermanentRedirect', { 'x-amz-bucket-region': 'eu-west-1' })
  assert.match(moved.error, '--region eu-west-1')
  assert.match((await put(403, 'SecondLevelDomainForbidden')).error, '--addressing virtual')
})

tests('the bucket is in the path or in the host name', () => {
  const endpoint = 'https://s3.example.com'
  assert.is(rootOf('acme', 'r', { endpoint }), 'https://s3.example.com/acme/')
  assert.is(
    rootOf('acme', 'r', { endpoint, addressing: 'virtual' }),
    'https://acme.s3.example.com/',
  )
  assert.is(rootOf('acme', 'r', {}), 'https://acme.s3.r.amazonaws.com/')
  assert.is(rootOf('ac.me', 'r', {}), 'https://s3.r.amazonaws.com/ac.me/')
})

tests.run()
