/** A real S3 server, by default on loopback: rclone, which checks signatures and stores each object as a file. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { root } from '../cluster/checkout.ts'
import { until } from '../cluster/cluster.ts'
import { freePorts } from '../cluster/ports.ts'

const rclone = join(root, '.starling/rclone/bin/rclone')
const [keyId, secret] = ['starling', 'a/secret+with=signs']

export function whyNoS3Server(): string | undefined {
  return existsSync(rclone)
    ? undefined
    : 'no rclone: scripts/testbed/install-rclone.sh needs micromamba'
}

export class S3Server {
  readonly directory = mkdtempSync(join(tmpdir(), 'starling-s3-'))
  /** The files of `s3://acme`. */
  readonly bucket = join(this.directory, 'buckets/acme')
  readonly #host: string
  #port: number | undefined
  #child: ChildProcess | undefined

  constructor(host = '127.0.0.1') {
    this.#host = host
    mkdirSync(this.bucket, { recursive: true })
    process.once('exit', () => {
      this.#child?.kill('SIGKILL')
      rmSync(this.directory, { recursive: true, force: true })
    })
  }

  /** What the AWS CLI would need. */
  get env(): { readonly [name: string]: string } {
    return {
      AWS_ENDPOINT_URL: `http://${this.#host}:${this.#port}`,
      AWS_ACCESS_KEY_ID: keyId,
      AWS_SECRET_ACCESS_KEY: secret,
    }
  }

  /** After a stop it has the same port and objects. */
  async start(): Promise<void> {
    this.#port ??= (await freePorts(1))[0]
    const flags = [
      `--addr=${this.#host}:${this.#port}`,
      `--auth-key=${keyId},${secret}`,
      // With 0, rclone's timer for each directory fires without a pause, and takes a whole core.
      '--dir-cache-time=10ms',
    ]
    this.#child = spawn(rclone, ['serve', 's3', join(this.directory, 'buckets'), ...flags], {
      stdio: 'ignore',
      env: { HOME: this.directory },
    })
    const isUp = (): Promise<boolean> =>
      fetch(this.env.AWS_ENDPOINT_URL!).then(Boolean, () => false)
    await until(isUp, 'the S3 server answers', 60_000)
  }

  async stop(): Promise<void> {
    if (this.#child?.kill('SIGKILL')) await once(this.#child, 'exit')
  }
}
