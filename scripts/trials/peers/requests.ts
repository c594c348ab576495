/** Attacks on the API, which a member reaches on streams of its link without a token. */
import { gzipSync } from 'node:zlib'
import type { Stream } from '@libp2p/interface'
import { type Attack, type Attacker, times, write } from './attacker.ts'
import { manyStreams } from './libp2p.ts'

const json = 'content-type: application/json'
const yaml = 'content-type: application/yaml'

function head(line: string, length: number, ...headers: string[]): Buffer {
  const all = [`${line} HTTP/1.1`, 'host: localhost', `content-length: ${length}`, ...headers]
  return Buffer.from(`${all.join('\r\n')}\r\n\r\n`)
}

/** The victim has to answer with a refusal that is the client's fault. */
function refused(name: string, line: string, body: () => Buffer | string, ...headers: string[]) {
  const run = async (a: Attacker) => {
    const stream = await a.open(a.ids.http)
    let answer = ''
    stream.addEventListener('message', ({ data }) => {
      answer += Buffer.from(data.subarray()).toString()
    })
    const bytes = Buffer.from(body())
    await write(stream, Buffer.concat([head(line, bytes.length, ...headers), bytes]))
    await a.until(() => answer.includes('\r\n'), 'an answer')
    if (!/^HTTP\/1.1 4(00|13|15|22) /.test(answer)) throw new Error(answer.slice(0, 300))
  }
  return { name, run }
}

function laughs(): string {
  const level = (i: number) => `l${i + 1}: &l${i + 1} [${times(10, () => `*l${i}`).join(',')}]`
  return ['l0: &l0 lol', ...times(9, level)].join('\n')
}

/** Each text makes patterns with nested repetitions try all ways to split it. */
function backtrackers(): string {
  const long = (unit: string) => `${unit.repeat(4000 / unit.length)}\u0000!`
  const artifacts = ['maven:', 'pypi:', 'npm:', 'https://'].map((form) => ({
    source: form + long('a.').slice(2100),
  }))
  const task = { name: long('a-'), docker: { image: long('a/') }, artifacts, stopGrace: long('1s') }
  return JSON.stringify({ id: long('a/'), schedule: { cron: long('1,') }, tasks: [task] })
}

const areClosed = (streams: readonly Stream[]) => streams.every(({ status }) => status !== 'open')

export const requestAttacks: readonly Attack[] = [
  refused('a billion laughs', 'POST /v1/jobs', laughs, yaml),
  refused('JSON that is 400,000 deep', 'POST /v1/jobs', () => '['.repeat(400_000), json),
  refused(
    'a zip bomb of 1 GiB as a job',
    'POST /v1/jobs',
    () => Buffer.concat(Array(256).fill(gzipSync(Buffer.alloc(4 * 2 ** 20, ' ')))),
    ...[json, 'content-encoding: gzip'],
  ),
  refused(
    'prototype pollution in a job',
    'POST /v1/jobs',
    () => '{"id":"p","__proto__":{"tasks":[{"name":"a","process":{"command":["true"]}}]}}',
    json,
  ),
  refused('texts on which regular expressions backtrack', 'POST /v1/jobs', backtrackers, json),
  {
    name: 'slow loris: headers that never end',
    isHeavy: true,
    async run(a) {
      const streams = await manyStreams(a, a.ids.http, 30)
      for (const stream of streams) await write(stream, Buffer.from('GET /v1/jobs HTTP/1.1\r\nx: '))
      await a.until(async () => {
        for (const stream of streams) await write(stream, Buffer.from('x'))
        return areClosed(streams)
      }, 'all streams are closed')
    },
  },
  {
    name: 'slow loris: bodies of 1 MiB that lack their last byte',
    isHeavy: true,
    async run(a) {
      const most = Buffer.concat([head('POST /v1/jobs', 2 ** 20, json), Buffer.alloc(2 ** 20 - 1)])
      await a.isCounted('stream-limit', async () => {
        const streams = await manyStreams(a, a.ids.http, 64)
        await Promise.allSettled(streams.map((stream) => write(stream, most)))
      })
    },
  },
]
