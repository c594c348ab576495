/** What a machine that is no member can see of a cluster. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { until } from '../../cluster/cluster.ts'
import { type MeshBed, patienceMs } from './mesh-bed.ts'

/** The clients of talk.mjs send this in every request and line. */
const secret = 'top-secret'

/** Captures the link of p1 during the action. Returns how many bytes it has, and whether the secret is among them. */
export async function capture(
  bed: MeshBed,
  action: () => Promise<unknown>,
): Promise<{ bytes: number; hasClearText: boolean }> {
  const tcpdump = 'tcpdump -i eth0 --immediate-mode -U -w -'.split(' ')
  const [program, ...rest] = [...bed.net.wrap('p1'), ...tcpdump]
  const child = spawn(program!, rest, { stdio: ['ignore', 'pipe', 'pipe'] })
  const chunks: Buffer[] = []
  child.stdout.on('data', (chunk: Buffer) => chunks.push(chunk))
  try {
    await once(child.stderr, 'data')
    await action()
    // Packets are written in order, so the capture is complete once it has this one.
    const isComplete = async (): Promise<boolean> => {
      await bed.on('p1', 'bash', '-c', 'echo end-of-capture >/dev/udp/198.51.100.3/9')
      return Buffer.concat(chunks).includes('end-of-capture')
    }
    await until(isComplete, 'the capture is complete', patienceMs)
  } finally {
    child.kill()
  }
  const packets = Buffer.concat(chunks)
  return { bytes: packets.length, hasClearText: packets.includes(secret) }
}

/** Returns the open TCP ports of p1, as p3 finds them. */
export async function scan(bed: MeshBed, ports: string): Promise<number[]> {
  const nmap = `nmap -n -Pn -sS -T4 --max-retries 2 -oG - -p ${ports} 198.51.100.1`
  const found = await bed.on('p3', ...nmap.split(' '))
  return [...found.matchAll(/(\d+)\/open\//g)].map(([, port]) => Number(port))
}

/** A job that listens on all addresses is closed, and one with a fixed host port is open. */
export async function opensOnlyPublished(bed: MeshBed): Promise<void> {
  await bed.serve('p1', { id: 'wildcard', env: { BIND: '::' } })
  await bed.serve('p1', { id: 'published', http: { host: 8080 } })
  const { host, ports } = await bed.instance('wildcard')
  await bed.instance('published')
  await bed.on('p3', 'ip', 'route', 'replace', host, 'via', '198.51.100.1')
  const closed = ['198.51.100.1', '[2001:db8::1]', host].map((at) => `http://${at}:${ports.http}`)
  const answers = await bed.ask('p3', 'http://198.51.100.1:8080', `http://${host}:8080`, ...closed)
  assert.deepEqual(answers, ['published 198.51.100.3', 'failed', 'failed', 'failed', 'failed'])
  assert.match((await bed.ask('p2', `http://${host}:${ports.http}`))[0]!, /^wildcard /)
}
