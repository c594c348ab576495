/** What the proxy needs of its connections to one instance, whichever version of HTTP that speaks. */
import type { Duplex } from 'node:stream'
import type { Headers } from './exchange.ts'
import type { RequestBody } from './request-body.ts'

export interface Outgoing {
  readonly method: string
  readonly url: string
  readonly authority: string
  readonly headers: Headers
  readonly body: RequestBody | undefined
  readonly isWebSocket: boolean
}

/**
 * `unreachable`: the instance takes no connection. `refused`: it has done nothing about the request. `broken`: it may
 * have.
 */
export type Failure = 'unreachable' | 'refused' | 'broken'

/** It is told nothing after the end, after a failure, or after the request was cancelled. */
export interface AnswerListener {
  onHead(status: number, headers: Headers, isEnd: boolean): void
  /** Returns false to get no more until it calls `resume`. */
  onData(chunk: Buffer, resume: () => void): boolean
  onEnd(trailers: Headers | undefined): void
  onUpgrade(headers: Headers, socket: Duplex): void
  onFailure(failure: Failure): void
}

export interface Upstream {
  /** Returns a function that cancels the request. The listener is not called before this has returned. */
  send(request: Outgoing, listener: AnswerListener): () => void
  /** Requests that are under way go on. */
  close(): void
}
