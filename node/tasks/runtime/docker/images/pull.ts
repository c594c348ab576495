/** One pull of an image: how far it is, and why it has failed. */
import { createInterface } from 'node:readline'
import type Docker from 'dockerode'
import type { Infer } from '../../../../../protocol/base/schema.ts'
import { anyNumber, having, maybe, readJson, unlimitedText } from '../../../../base/json/shapes.ts'
import { type PullProgress, RuntimeFailure } from '../../runtime.ts'
import { engineFailure } from '../engine/failure.ts'
import type { Login } from './login.ts'

/** A large image on a slow line takes hours, so only a pull that stands still is given up. */
const silenceMaxMinutes = 10
const goneAdvice =
  'the registry may have deleted this digest after its tag moved: `starling run` with a tag pins the current one'

const [maybeText, maybeNumber] = [maybe(unlimitedText), maybe(anyNumber)]
const lineSchema = having({
  /** The layer. */
  id: maybeText,
  status: maybeText,
  progressDetail: maybe(having({ current: maybeNumber, total: maybeNumber })),
  /** The engine answers with status 200 even when a pull fails. */
  errorDetail: maybe(having({ message: maybeText })),
  /** The same, deprecated since API 1.48. A later version may leave it empty or omit it. */
  error: maybeText,
})

interface Layer {
  readonly received: number
  /** The engine tells it only when the layer begins to come. */
  readonly size?: number | undefined
  readonly isThere?: boolean
}

export class Pull {
  readonly #image: string
  readonly #layers = new Map<string, Layer>()
  readonly #begunAt = performance.now()
  readonly #end = new AbortController()
  #refusal: string | undefined

  constructor(image: string) {
    this.#image = image
  }

  /** What the engine has said, if the pull has failed. */
  get refusal(): string | undefined {
    return this.#refusal
  }

  progress(): Omit<PullProgress, 'jobs'> {
    const layers = [...this.#layers.values()]
    const sum = (of: 'received' | 'size') => layers.reduce((all, each) => all + (each[of] ?? 0), 0)
    const areAll = (is: (layer: Layer) => unknown) => layers.length > 0 && layers.every(is)
    const seconds = Math.max(1, (performance.now() - this.#begunAt) / 1000)
    return {
      image: this.#image,
      received: sum('received'),
      ...(areAll(({ size }) => size !== undefined) && { size: sum('size') }),
      bytesPerSecond: Math.round(sum('received') / seconds),
      isUnpacking: areAll(({ isThere }) => isThere),
    }
  }

  cancel(why: string): void {
    this.#end.abort(why)
  }

  /** Rejects with a RuntimeFailure. */
  async run(docker: Docker, { auth, advice }: Login): Promise<void> {
    await this.#read(docker, auth).catch((error) => {
      this.#refusal = this.#refusalBy(error)
    })
    this.conclude(advice)
  }

  /** Takes a line of the engine's answer. It throws if the line has an unknown form. */
  take(text: string): void {
    const line = readJson(text || '{}', lineSchema)
    if (line === undefined) throw new Error('a progress message of the pull has an unknown format')
    this.#refusal = line.errorDetail?.message || line.error || this.#refusal
    this.#count(line)
  }

  /** Throws a RuntimeFailure if the engine has refused. */
  conclude(advice: string): void {
    const refusal = this.#refusal
    if (refusal === undefined) return
    const isDenied = /unauthorized|denied|forbidden|auth credentials|authentication/i.test(refusal)
    const isGone = this.#image.includes('@') && /manifest unknown|not found/i.test(refusal)
    const hint = isDenied ? advice : isGone && goneAdvice
    const message = `image ${this.#image} could not be pulled: ${refusal}${hint ? `; ${hint}` : ''}`
    throw new RuntimeFailure('image-missing', message, true)
  }

  #refusalBy(error: unknown): string {
    if (this.#end.signal.aborted) return String(this.#end.signal.reason)
    const failure = engineFailure(error, 'image-missing')
    if (failure.code !== 'image-missing') throw failure
    return failure.message.replace(/^\(HTTP code \d+\) [^-]*- /, '')
  }

  async #read(docker: Docker, authconfig: Login['auth']): Promise<void> {
    const giveUp = () => this.cancel(`nothing came for ${silenceMaxMinutes} minutes`)
    const silence = setTimeout(giveUp, silenceMaxMinutes * 60_000).unref()
    try {
      const options = { abortSignal: this.#end.signal, ...(authconfig && { authconfig }) }
      const input = await docker.pull(this.#image, options)
      for await (const text of createInterface({ input })) {
        silence.refresh()
        this.take(text)
      }
    } finally {
      clearTimeout(silence)
    }
  }

  #count({ id = '', status, progressDetail }: Infer<typeof lineSchema>): void {
    if (status === 'Pulling fs layer') this.#layers.set(id, { received: 0 })
    else if (status === 'Downloading')
      this.#layers.set(id, { received: progressDetail?.current ?? 0, size: progressDetail?.total })
    else if (status === 'Download complete' || status === 'Extracting') {
      const { received = 0, size = received } = this.#layers.get(id) ?? {}
      this.#layers.set(id, { received: size, size, isThere: true })
    }
  }
}
