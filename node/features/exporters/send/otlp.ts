/**
 * Writes logs and spans in OTLP's protobuf, which every receiver reads. The numbers of the fields are those of
 * opentelemetry-proto 1.x: `logs/v1/logs.proto`, `trace/v1/trace.proto` and `common/v1/common.proto`.
 */
import { type Writer, writer } from 'protons-runtime'
import { version } from '../../../base/version.ts'

export const otlpHeaders = { 'content-type': 'application/x-protobuf' }

/** Numbers are whole. */
export type Attributes = { readonly [name: string]: string | number | undefined }

export interface LogRecord {
  /** Unix time in nanoseconds. */
  readonly at: bigint
  readonly text: string
  readonly attributes: Attributes
}

/** Ids are hexadecimal digits, and times are Unix time in milliseconds. */
export interface Span {
  readonly traceId: string
  readonly spanId: string
  readonly parentId: string | undefined
  readonly traceState: string | undefined
  readonly name: string
  readonly kind: 'internal' | 'server'
  readonly start: number
  readonly end: number
  readonly attributes: Attributes
  readonly error?: string | undefined
}

const wire = { varint: 0, fixed64: 1, bytes: 2 }
const spanKinds = { internal: 1, server: 2 }
const errorStatus = 2

function field(out: Writer, number: number, type: keyof typeof wire = 'bytes'): Writer {
  return out.uint32((number << 3) | wire[type])
}

function nested(out: Writer, number: number, write: () => void): void {
  field(out, number).fork()
  write()
  out.ldelim()
}

/** Protobuf allows only valid UTF-8, and a text that was cut may end with half of a character. */
function writeText(out: Writer, number: number, text: string): void {
  field(out, number).bytes(Buffer.from(text))
}

function writeValue(out: Writer, number: number, value: string | number): void {
  nested(out, number, () => {
    if (typeof value === 'string') writeText(out, 1, value)
    else field(out, 3, 'varint').int64(BigInt(value))
  })
}

function writeAttributes(out: Writer, number: number, attributes: Attributes): void {
  for (const [name, value] of Object.entries(attributes))
    if (value !== undefined)
      nested(out, number, () => {
        writeText(out, 1, name)
        writeValue(out, 2, value)
      })
}

export interface Resource<T> {
  readonly attributes: Attributes
  readonly items: readonly T[]
}

/** Requests with logs and with spans have the same frame around their items. */
function request<T>(resources: readonly Resource<T>[], write: (out: Writer, item: T) => void) {
  const out = writer()
  const writeScope = (items: readonly T[]) => {
    nested(out, 1, () => {
      writeText(out, 1, 'starling')
      writeText(out, 2, version)
    })
    for (const item of items) nested(out, 2, () => write(out, item))
  }
  for (const { attributes, items } of resources)
    nested(out, 1, () => {
      nested(out, 1, () => writeAttributes(out, 1, attributes))
      nested(out, 2, () => writeScope(items))
    })
  return out.finish()
}

export function encodeLogs(resources: readonly Resource<LogRecord>[]): Uint8Array {
  return request(resources, (out, { at, text, attributes }) => {
    field(out, 1, 'fixed64').fixed64(at)
    writeValue(out, 5, text)
    writeAttributes(out, 6, attributes)
  })
}

export function encodeSpans(resource: Resource<Span>): Uint8Array {
  return request([resource], (out, span) => {
    const { parentId, traceState, error } = span
    field(out, 1).bytes(Buffer.from(span.traceId, 'hex'))
    field(out, 2).bytes(Buffer.from(span.spanId, 'hex'))
    if (traceState !== undefined) writeText(out, 3, traceState)
    if (parentId !== undefined) field(out, 4).bytes(Buffer.from(parentId, 'hex'))
    writeText(out, 5, span.name)
    field(out, 6, 'varint').uint32(spanKinds[span.kind])
    field(out, 7, 'fixed64').fixed64(nanoseconds(span.start))
    field(out, 8, 'fixed64').fixed64(nanoseconds(span.end))
    writeAttributes(out, 9, span.attributes)
    if (error !== undefined)
      nested(out, 15, () => {
        writeText(out, 2, error)
        field(out, 3, 'varint').uint32(errorStatus)
      })
  })
}

export function nanoseconds(ms: number): bigint {
  return BigInt(Math.floor(ms)) * 1_000_000n
}
