/** Archives that go through the API, also to another node, and what becomes of their clients. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import http from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { buffer, text } from 'node:stream/consumers'
import { setTimeout as delay } from 'node:timers/promises'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { packFiles } from '../../../node/base/archive/pack.ts'
import { httpLimits } from '../../../node/base/limits.ts'
import { TestCluster } from './cluster.ts'
import { type Running, serve, webJob } from './fixture.ts'

const files = suite('files')
const directory = mkdtempSync(join(tmpdir(), 'starling-files-'))
let [near, far]: Running[] = []
/** An allocation on each of the two nodes, asked by way of the first. */
let urls: string[]

files.before(async () => {
  const cluster = new TestCluster(['n1', 'n2'])
  near = await serve(cluster, 'n1', { requestTimeoutMs: 300 })
  far = await serve(cluster, 'n2', { requestTimeoutMs: 300 })
  await near.ask('POST', '/v1/jobs', webJob())
  const { items } = (await near.ask('GET', '/v1/allocations')).json
  const idOn = (node: string) => items.find((each: { node: string }) => each.node === node).id
  urls = ['n1', 'n2'].map((node) => `${near!.url}/v1/allocations/${idOn(node)}/files`)
  writeFileSync(join(directory, 'one'), 'content')
  mkdirSync(join(directory, 'new'))
})

files.after(async () => {
  await Promise.all([near!.close(), far!.close()])
  rmSync(directory, { recursive: true })
  assert.equal([...near!.failures, ...far!.failures], [])
})

/** Sends all chunks, however long that takes, and goes on while it is answered, as curl does. */
async function put(url: string, path: string, archive: AsyncIterable<Uint8Array>) {
  const request = http.request(`${url}?path=${path}`, {
    method: 'PUT',
    headers: { 'content-type': 'application/x-tar' },
  })
  request.flushHeaders()
  const answered = new Promise<http.IncomingMessage>((resolve, reject) => {
    request.once('response', resolve).once('error', reject)
  })
  Readable.from(archive)
    .on('error', () => request.destroy())
    .pipe(request)
  const answer = await answered
  const said = JSON.parse(await text(answer))
  request.destroy()
  return { status: answer.statusCode, said }
}

/** Takes three times as long as a request may. */
async function* slowly(archive: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const bytes = await buffer(archive)
  yield bytes.subarray(0, 700)
  await delay(900)
  yield bytes.subarray(700)
}

files('a slow archive has the time that it needs', async () => {
  for (const [i, url] of urls.entries()) {
    const archive = slowly(packFiles(join(directory, 'one'), () => undefined))
    const target = `${directory}/new`
    assert.equal(
      await put(url, target, archive),
      { status: 200, said: { leftOut: 0, left: [] } },
      `${i}`,
    )
    assert.is(readFileSync(`${target}/one`, 'utf8'), 'content')
    rmSync(`${target}/one`)
  }
})

files('who is refused learns why while he sends', async () => {
  const endless = async function* () {
    while (true) yield Buffer.alloc(65_536)
  }
  for (const url of urls) {
    const { status, said } = await put(url, '/nosuch', endless())
    assert.equal([status, said.detail], [404, 'there is no directory /nosuch'])
  }
})

files('only so many copy at the same time', async () => {
  const { promise: released, resolve: release } = Promise.withResolvers<void>()
  const waiting = async function* () {
    await released
    yield* packFiles(join(directory, 'one'), () => undefined)
  }
  const one = () => put(urls[0]!, `${directory}/new`, waiting())
  const copies = Array.from({ length: httpLimits.copies + 1 }, one)
  assert.is((await Promise.race(copies)).status, 503)
  release()
  const done = (await Promise.all(copies)).filter(({ status }) => status === 200)
  assert.is(done.length, httpLimits.copies)
  assert.is(readFileSync(`${directory}/new/one`, 'utf8'), 'content')
  assert.is((await fetch(`${urls[0]}?path=${directory}/one`)).status, 200)
})

files('an archive is not taken for a job, nor waited for like one', async () => {
  const headers = { 'content-type': 'application/x-tar' }
  assert.is((await near!.ask('POST', '/v1/jobs', 'x', headers)).status, 415)
  const request = http.request(`${near!.url}/v1/jobs`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
  })
  request.write('{')
  const answer = await new Promise<http.IncomingMessage>((resolve, reject) => {
    request.once('response', resolve).once('error', reject)
  })
  assert.is(answer.resume().statusCode, 408)
})

files.run()
