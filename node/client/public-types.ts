/** The types of `starling/client`. The build copies this file into the package, so it imports nothing. */

export interface ConnectOptions {
  /** Addresses of agents of one cluster. The default is the same as that of the CLI. */
  readonly api?: string | readonly string[] | undefined
  readonly token?: string | undefined
  /** The name of a context of the CLI. */
  readonly context?: string | undefined
  /** What `starling authority` prints. Every agent must then prove by TLS that it is of this cluster. */
  readonly ca?: string | undefined
  /** Whether to learn the cluster's other agents. The default is true. */
  readonly discover?: boolean | undefined
  /** Whether to share them with the CLI through its cache file. The default is false. */
  readonly cache?: boolean | undefined
}

export interface RequestOptions {
  readonly headers?: { readonly [name: string]: string }
  readonly signal?: AbortSignal
}

export interface LogOptions {
  readonly follow?: boolean
  readonly tail?: number
  /** A duration such as `10m`, or a timestamp. */
  readonly since?: string
  readonly slot?: number
  readonly task?: string
  readonly signal?: AbortSignal
}

export interface LogLine {
  /** Unix time in milliseconds. */
  readonly at: number | null
  readonly allocation: string
  readonly slot: number
  readonly node: string
  readonly task: string
  /** A notice says that some lines could not be read. */
  readonly stream: 'stdout' | 'stderr' | 'notice'
  readonly text: string
}

type Arguments<O> = O extends { input: infer I }
  ? Partial<I> extends I
    ? [input?: I & RequestOptions]
    : [input: I & RequestOptions]
  : never
type Output<O> = O extends { output: infer T } ? T : never
type Item<O> = Output<O> extends { items: readonly (infer T)[] } ? T : never
type Lists<Api> = { [R in keyof Api]: [Item<Api[R]>] extends [never] ? never : R }[keyof Api] &
  `GET ${string}`

/** `Api` has the input and the output of each route, under names such as `GET /v1/jobs/{id}`. */
export interface TypedClient<Api> {
  request<R extends keyof Api & string>(
    route: R,
    ...input: Arguments<Api[R]>
  ): Promise<Output<Api[R]>>
  /** Reads all pages of a list. */
  list<R extends Lists<Api>>(route: R, ...input: Arguments<Api[R]>): Promise<Item<Api[R]>[]>
  /** With `follow`, it continues at another agent if its agent fails. */
  logs(job: string, options?: LogOptions): AsyncIterable<LogLine>
}
