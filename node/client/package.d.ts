/** The declarations of `starling/client`. The build copies them to `dist/node/client/main.d.ts`. */
import type { Routes } from '../../docs/reference/api-types.d.ts'
import type { ConnectOptions, TypedClient } from './public-types.ts'

export type { Routes, Schemas } from '../../docs/reference/api-types.d.ts'
export type { ConnectOptions, LogLine, LogOptions, RequestOptions } from './public-types.ts'

export type Client = TypedClient<Routes>

/** Sends nothing until the first request. */
export declare function connect(options?: ConnectOptions): Client

export declare class StarlingError extends Error {
  readonly details: readonly string[]
  /** The HTTP status, if an agent has refused the request. */
  readonly status: number | undefined
  readonly answer: Refused | undefined
}

export interface Refused {
  readonly code: string
  readonly cause: { readonly code: string } | undefined
  readonly issues: readonly { readonly path: string; readonly message: string }[]
}

/** No agent has answered. A write was not carried out. */
export declare class Unreachable extends StarlingError {}

/** The connection broke after a write was sent. It may have been carried out, and was not repeated. */
export declare class UnknownOutcome extends StarlingError {}
