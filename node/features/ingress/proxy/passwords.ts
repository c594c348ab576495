/** Checks basic authentication against the lines of htpasswd files. */
import { hash } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import apacheMd5 from 'apache-md5'
import { compare } from 'bcryptjs'
import PQueue from 'p-queue'
import { LruMap } from 'toad-cache'
import { restMs } from '../../../base/rest.ts'

const waitingMax = 32
const rememberedMax = 4096
const credentials = /^basic ([\w+/=]{1,512})$/i
/** Guesses take at most a quarter of the process's time. */
const restFactor = 3

export class Passwords {
  readonly #queue = new PQueue({ concurrency: 1 })
  /** A hash is slow on purpose, and a browser sends its password with each request. */
  readonly #checks = new LruMap<Promise<boolean>>(rememberedMax)

  async check(header: string | undefined, lines: readonly string[]): Promise<boolean | 'busy'> {
    const given = Buffer.from(credentials.exec(header ?? '')?.[1] ?? '', 'base64')
    const name = given.subarray(0, given.indexOf(':') + 1)
    const prefix = name.toString()
    const stored = prefix && lines.find((line) => line.startsWith(prefix))?.slice(prefix.length)
    if (!stored) return false
    const key = hash('sha256', `${stored} ${header}`)
    const known = this.#checks.get(key)
    if (known !== undefined) return await known
    if (this.#queue.size >= waitingMax) return 'busy'
    const { promise, resolve } = Promise.withResolvers<boolean>()
    this.#checks.set(key, promise)
    void this.#queue.add(async () => {
      const startedAt = performance.now()
      const isRight = await matches(given.subarray(name.length), stored).catch(() => false)
      resolve(isRight)
      if (isRight) return
      this.#checks.delete(key)
      await sleep(restMs(performance.now() - startedAt, restFactor, 5000))
    })
    return await promise
  }
}

/** Digests are compared, so the time tells nothing about the stored hash. */
async function matches(password: Buffer, stored: string): Promise<boolean> {
  if (stored.startsWith('$2')) return await compare(password.toString(), stored)
  const made = stored.startsWith('{SHA}')
    ? `{SHA}${hash('sha1', password, 'base64')}`
    : md5Crypt(password.toString('latin1'), stored)
  return hash('sha256', made) === hash('sha256', stored)
}

/** Its types describe an ES module, which it is not. */
const md5Crypt = apacheMd5 as unknown as (password: string, salt: string) => string
