/** Reads logs. When it follows them, it continues after a lost connection, at whichever agent answers. */
import { linesIn } from '../api/lines/answer.ts'
import { jsonReader } from '../api/lines/json.ts'
import { keepReading } from '../api/lines/keep-reading.ts'
import { type Line, type Mark, marksHeader, readMarks } from '../api/lines/line.ts'
import { Progress } from '../api/lines/progress.ts'
import { jsonLinesType } from '../http/stream.ts'
import type { Client } from './client.ts'
import { CommandFailure, Unauthorized } from './failure.ts'
import type { Query } from './requests.ts'

/** A failing agent may have lost some nodes while it still sent the lines of others. */
const lookBackMs = 60_000
/** An agent that is restarted is back sooner. */
const awayMaxMs = 60_000

export class LogReader {
  /** What tells the instances apart. It is known when the first lines have come. */
  marks: readonly Mark[] = []
  readonly #client: Client
  readonly #path: string
  readonly #query: Query
  readonly #signal: AbortSignal
  #hasBegun = false
  #lostAt: number | undefined

  constructor(
    client: Client,
    path: string,
    query: Query,
    signal: AbortSignal = new AbortController().signal,
  ) {
    this.#signal = signal
    this.#client = client
    this.#path = path
    this.#query = query
  }

  lines(): AsyncIterable<readonly Line[]> {
    const wantsAll = this.#query.tail === undefined && this.#query.since === undefined
    const progress = new Progress({ lookBackMs })
    return keepReading(
      {
        read: (since) => this.#read(wantsAll && !progress.hasLines ? undefined : since),
        mayGoOn: (failure) => !(failure instanceof Unauthorized) && this.#mayGoOn(),
        now: () => Date.now(),
        signal: this.#signal,
      },
      progress,
    )
  }

  #mayGoOn(): boolean {
    this.#lostAt ??= performance.now()
    const isAway = performance.now() - this.#lostAt > awayMaxMs
    return this.#query.follow === true && this.#hasBegun && !isAway
  }

  async *#read(since: number | undefined): AsyncGenerator<readonly Line[]> {
    const again = since !== undefined && { tail: undefined, since: new Date(since).toISOString() }
    const answer = await this.#client.open({
      path: this.#path,
      signal: this.#signal,
      query: { ...this.#query, ...again },
    })
    this.#hasBegun = true
    this.#lostAt = undefined
    this.marks = readMarks(answer.headers[marksHeader])
    // An agent of an earlier release answers with text.
    const isJson = answer.headers['content-type']?.startsWith(jsonLinesType)
    const parse = isJson ? jsonReader() : (text: string): Line => ({ ...unknown, text })
    try {
      for await (const lines of linesIn(answer)) yield lines.map(parse)
    } catch (error) {
      throw new CommandFailure(`log stream interrupted: ${(error as Error).message}`)
    }
  }
}

const nowhere = { allocation: '', slot: 0, node: '', task: '' }
const unknown = { at: null, ...nowhere, stream: 'stdout', position: '' } as const
