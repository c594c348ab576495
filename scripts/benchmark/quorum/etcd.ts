/**
 * Three etcd members on loopback, with their default settings. The client speaks gRPC, as real clients do, because
 * etcd's JSON gateway would add to its latency.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { type ClientHttp2Session, connect } from 'node:http2'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { until } from '../../cluster/cluster.ts'
import { freePorts } from '../../cluster/ports.ts'

interface Status {
  readonly header: { readonly member_id: string }
  readonly leader?: string
}

export class Etcd {
  readonly #directory = mkdtempSync(join(tmpdir(), 'starling-etcd-'))
  readonly #children: ChildProcess[] = []
  #urls: string[] = []
  #sessions: ClientHttp2Session[] = []
  #version = 0

  async start(program: string): Promise<void> {
    process.once('exit', this.stop)
    const urls = (await freePorts(6)).map((port) => `http://127.0.0.1:${port}`)
    const peers = urls.splice(3)
    this.#urls = urls
    for (const [i, peer] of peers.entries()) {
      const flags = [
        `--name=e${i}`,
        `--data-dir=${join(this.#directory, `e${i}`)}`,
        `--listen-client-urls=${urls[i]}`,
        `--advertise-client-urls=${urls[i]}`,
        `--listen-peer-urls=${peer}`,
        `--initial-advertise-peer-urls=${peer}`,
        `--initial-cluster=${peers.map((url, member) => `e${member}=${url}`).join(',')}`,
      ]
      const child = spawn(program, flags, { stdio: 'ignore' })
      await once(child, 'spawn')
      this.#children.push(child)
    }
    await until(async () => (await this.leader()) >= 0, 'etcd has a leader', 60_000)
    this.#sessions = urls.map((url) => connect(url))
  }

  /** The index of the leader, or -1 while a member knows none. */
  async leader(): Promise<number> {
    const statusOf = async (url: string): Promise<Status> => {
      const init = { method: 'POST', body: '{}', signal: AbortSignal.timeout(5000) }
      return (await fetch(`${url}/v3/maintenance/status`, init)).json() as Promise<Status>
    }
    const all = await Promise.all(this.#urls.map(statusOf)).catch((): Status[] => [])
    if (all.some(({ leader }) => leader === undefined)) return -1
    return all.findIndex(({ header, leader }) => header.member_id === leader)
  }

  /** One transaction: if the key still has the last version, it gets the value. */
  async compareAndSet(member: number, value: string): Promise<void> {
    const key = Buffer.from('bench')
    const compare = Buffer.concat([bytesField(3, key), numberField(4, this.#version)])
    const put = Buffer.concat([bytesField(1, key), bytesField(2, Buffer.from(value))])
    const transaction = Buffer.concat([bytesField(1, compare), bytesField(2, bytesField(2, put))])
    const answer = await call(this.#sessions[member]!, '/etcdserverpb.KV/Txn', transaction)
    // The field `succeeded` follows a header of less than 128 bytes.
    const succeeded = answer.subarray(2 + (answer[1] ?? 0)).subarray(0, 2)
    if (!succeeded.equals(numberField(2, 1))) throw new Error('a transaction of etcd failed')
    this.#version++
  }

  readonly stop = (): void => {
    process.off('exit', this.stop)
    for (const session of this.#sessions) session.destroy()
    for (const child of this.#children) child.kill('SIGKILL')
    rmSync(this.#directory, { recursive: true, force: true, maxRetries: 3 })
  }
}

/** A gRPC message follows a byte of flags and four bytes of length. */
const prefixBytes = 5

function call(session: ClientHttp2Session, path: string, message: Buffer): Promise<Buffer> {
  const prefix = Buffer.alloc(prefixBytes)
  prefix.writeUInt32BE(message.length, 1)
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = []
    session
      .request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc' })
      .on('data', (chunk: Buffer) => chunks.push(chunk))
      .on('end', () => resolve(Buffer.concat(chunks).subarray(prefixBytes)))
      .on('error', reject)
      .end(Buffer.concat([prefix, message]))
  })
}

function varint(value: number): number[] {
  return value < 128 ? [value] : [(value % 128) + 128, ...varint(Math.floor(value / 128))]
}

function numberField(field: number, value: number): Buffer {
  return Buffer.from([field * 8, ...varint(value)])
}

function bytesField(field: number, bytes: Buffer): Buffer {
  return Buffer.concat([Buffer.from([field * 8 + 2, ...varint(bytes.length)]), bytes])
}
