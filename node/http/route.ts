/**
 * Describes a route: its path, its permission, its parameters, its answers, and the function that handles it. The
 * server and the OpenAPI document use the same list of routes, so neither can miss one of the other.
 */

import type { FastifyReply, FastifyRequest } from 'fastify'
import { object, type Schema } from '../../protocol/base/schema.ts'
import type { Input } from '../../protocol/input/normalize.ts'
import type { UploadType } from './archive.ts'
import type { Need } from './need.ts'
import type { ParametersOf, Values } from './parameter.ts'

/** A schema, and its name in the OpenAPI document. */
export interface Shape {
  readonly name: string
  readonly schema: Schema<unknown>
  /** For a shape that clients send: how much it may be, said to whoever sends so much that it is not even read. */
  readonly limit?: string
  /** Converts a body into the form of the schema. By default, only CPU, sizes and durations are converted. */
  readonly normalize?: (input: Input, request: FastifyRequest) => unknown
}

export function objectShape<F extends { [name: string]: Schema<unknown> }>(
  name: string,
  fields: F,
) {
  return { name, schema: object(fields) } satisfies Shape
}

/** The body that comes with a status: JSON of a shape, or text of a media type. */
export type Answer =
  /** `events` means that a client may ask for server-sent events, each with one value of this shape. */
  | { readonly shape: Shape; readonly events?: true }
  /** A client that accepts JSON lines gets these instead. Each line is one JSON value of this shape. */
  | {
      readonly mediaType: string
      readonly lines?: Shape
      /** The shape of each event's data, if the answer is an event stream. */
      readonly data?: Shape
    }

export interface Call<P extends ParametersOf> {
  readonly params: { readonly [name: string]: string }
  readonly query: Values<P>
  /** The parsed JSON or YAML. Undefined if the body is empty. */
  readonly body: unknown
  readonly request: FastifyRequest
  readonly reply: FastifyReply
}

/** Each route either states its permission or is open, which means that it needs no token. */
type Permission =
  | { readonly need: Need; readonly open?: undefined }
  | { readonly open: true; readonly need?: undefined }

export type RouteOf<P extends ParametersOf> = Permission & {
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE'
  /** `/v1/jobs/:id` */
  readonly path: string
  readonly summary: string
  readonly query?: P
  readonly body?: Shape
  /** The type of a body that the handler reads as a stream. It may take as long as it likes. */
  readonly upload?: UploadType
  /** A request without a body uses the defaults. */
  readonly bodyIsOptional?: true
  /** Headers that change what is done, and their descriptions. */
  readonly headers?: { readonly [name: string]: string }
  readonly answers: { readonly [status: number]: Answer }
  /** It is a read that returns the whole state, so the audit log records it. */
  readonly isAudited?: true
  /** It is open, and a step on the way to a token. So it is limited for each address, and needs TLS as tokens do. */
  readonly isLogin?: boolean
  /** Tasks may read it with their own tokens. They get the answer without any environment. */
  readonly forTasks?: boolean
  /** The answer may take for ever, so there is no HEAD request, and an agent that ends does not wait for it. */
  readonly endless?: boolean
  /**
   * The allocations to load first, with shards: those of the job in its path or body, or all. A GET route that ends
   * and reads through `viewFor` does not need it.
   */
  readonly reads?: 'job' | 'all'
  /** Returns the body. The status is 200 unless the handler has set another one. */
  handle(call: Call<P>): unknown
}

export type Route = RouteOf<ParametersOf>

/** Gives the handler the types of the route's own parameters. */
export function route<const P extends ParametersOf = Record<never, never>>(of: RouteOf<P>): Route {
  return of as unknown as Route
}
