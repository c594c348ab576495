/** Sends the request of an `http` check, and judges the answer. */
import type { IncomingMessage } from 'node:http'
import { type CheckSpec, goodStatuses } from '../../../protocol/records/job/check.ts'
import { httpFor } from '../../base/http.ts'
import type { CheckResult, CheckTarget } from './check.ts'

/** So much of an answer is searched for the wanted text, or read to be shown. */
const answerMax = 65_536
/** An answer with a good status may go on for ever. This much of it is enough. */
const goodAnswerMax = 512

/** Encodes blanks and characters beyond ASCII as browsers do. Node.js throws when a request has them. */
function requestPath(path: string): string {
  const encoded = path.toWellFormed().replace(/[^\x21-\x7e]+/g, encodeURIComponent)
  return encoded.startsWith('/') ? encoded : `/${encoded}`
}

/** A redirection counts as passing by default. It is not followed, as it may lead to another machine. */
export function checkHttp(
  spec: CheckSpec,
  { host, port }: Pick<CheckTarget, 'host' | 'port'>,
  timeoutMs: number,
): Promise<CheckResult> {
  return new Promise((resolve) => {
    const { method = 'GET', headers, path } = spec
    const request = httpFor(spec.tls ? 'https:' : 'http:').request({
      // A certificate names the service, and not the port of one instance.
      rejectUnauthorized: false,
      ...{ host, port, method, path: requestPath(path), agent: false },
      headers: { 'user-agent': 'starling-check', ...headers, connection: 'close' },
    })
    const late: CheckResult = { passing: false, output: `no answer within ${timeoutMs} ms` }
    let answer: Answer | undefined
    const finish = (result: CheckResult): void => {
      clearTimeout(timer)
      request.destroy()
      resolve(result)
    }
    const timer = setTimeout(() => finish(answer?.failure() ?? late), timeoutMs)
    request.on('error', (error: NodeJS.ErrnoException) => {
      // The proxy of Docker takes a connection also where nothing listens in the container.
      const hint = error.code === 'ECONNRESET' ? ': does the program listen on that port?' : ''
      finish({ passing: false, output: error.message + hint })
    })
    request.once('response', (response) => {
      answer = new Answer(response, spec, finish)
    })
    request.end()
  })
}

class Answer {
  readonly #status: number
  readonly #isGood: boolean
  readonly #wanted: string | undefined
  #body = ''

  constructor(
    response: IncomingMessage,
    { status, body: wanted }: CheckSpec,
    finish: (result: CheckResult) => void,
  ) {
    const { from, to } = goodStatuses(status)
    this.#status = response.statusCode ?? 0
    this.#isGood = this.#status >= from && this.#status <= to
    this.#wanted = wanted
    const end = (): void => finish(this.failure() ?? this.#result(true))
    response.setEncoding('utf8')
    response.on('data', (text: string) => {
      this.#body += text
      const isEnough = this.failure() === undefined && this.#body.length >= goodAnswerMax
      if (isEnough || this.#body.length >= answerMax) end()
    })
    response.once('end', end)
    response.once('error', end)
  }

  /** Undefined while nothing is wrong with what has come. */
  failure(): CheckResult | undefined {
    if (!this.#isGood) return this.#result(false)
    if (this.#wanted === undefined || this.#body.includes(this.#wanted)) return undefined
    return this.#result(false, `the response does not contain ${this.#wanted}: `)
  }

  #result(passing: boolean, problem = ''): CheckResult {
    return { passing, output: `${problem}${this.#status}`, body: this.#body }
  }
}

/**
 * What nobody sees of a page, and its tags. Each of them ends with the text at the latest, so the search takes linear
 * time.
 */
const markup = /<(head|style|script)\b.*?(?:<\/\1>|$)|<!--.*?(?:-->|$)|<[^>]*>?/gis

/** The first line that a person would read. JSON is often written in many lines, and taken as one. */
export function firstLineOf(body: string): string {
  if (/^\s*[[{]/.test(body)) return body
  const text = /^\s*</.test(body) ? body.replace(markup, '\n') : body
  return text.trim().split('\n', 1)[0]!
}
