/** Encodes logs and spans in OTLP's protobuf, which every receiver reads. */

import protobuf from 'protobufjs'
import { version } from '../../../base/version.ts'
import { PartialFailure } from './post.ts'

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

export interface Resource<T> {
  readonly attributes: Attributes
  readonly items: readonly T[]
}

/** The fields that we send of `common.proto`, `logs.proto` and `trace.proto` in opentelemetry-proto 1.x. */
const { root } = protobuf.parse(`
  syntax = "proto3";
  message AnyValue { oneof value { string string_value = 1; int64 int_value = 3; } }
  message KeyValue { string key = 1; AnyValue value = 2; }
  message Resource { repeated KeyValue attributes = 1; }
  message InstrumentationScope { string name = 1; string version = 2; }

  message LogsData { repeated ResourceLogs resource_logs = 1; }
  message ResourceLogs { Resource resource = 1; repeated ScopeLogs scope_logs = 2; }
  message ScopeLogs { InstrumentationScope scope = 1; repeated LogRecord log_records = 2; }
  message LogRecord { fixed64 time_unix_nano = 1; AnyValue body = 5; repeated KeyValue attributes = 6; }

  message TracesData { repeated ResourceSpans resource_spans = 1; }
  message ResourceSpans { Resource resource = 1; repeated ScopeSpans scope_spans = 2; }
  message ScopeSpans { InstrumentationScope scope = 1; repeated Span spans = 2; }
  message Span {
    bytes trace_id = 1;
    bytes span_id = 2;
    string trace_state = 3;
    bytes parent_span_id = 4;
    string name = 5;
    int32 kind = 6;
    fixed64 start_time_unix_nano = 7;
    fixed64 end_time_unix_nano = 8;
    repeated KeyValue attributes = 9;
    Status status = 15;
  }
  message Status { string message = 2; int32 code = 3; }

  message ExportResponse { PartialSuccess partial_success = 1; }
  message PartialSuccess { int64 rejected = 1; string error_message = 2; }`)

const scope = { name: 'starling', version }
const spanKinds = { internal: 1, server: 2 }
const errorStatus = 2

export function encodeLogs(resources: readonly Resource<LogRecord>[]): Uint8Array {
  const resourceLogs = resources.map(({ attributes, items }) => ({
    resource: { attributes: keyValuesOf(attributes) },
    scopeLogs: [{ scope, logRecords: items.map(logRecordOf) }],
  }))
  return root.lookupType('LogsData').encode({ resourceLogs }).finish()
}

export function encodeSpans({ attributes, items }: Resource<Span>): Uint8Array {
  const resource = { attributes: keyValuesOf(attributes) }
  const resourceSpans = [{ resource, scopeSpans: [{ scope, spans: items.map(spanOf) }] }]
  return root.lookupType('TracesData').encode({ resourceSpans }).finish()
}

/** Reads the body of a successful export. Logs and traces have the same field numbers. */
export function rejectionIn(body: Uint8Array): PartialFailure | undefined {
  const type = root.lookupType('ExportResponse')
  try {
    const { rejected = 0, errorMessage = '' } =
      type.toObject(type.decode(body), { longs: Number }).partialSuccess ?? {}
    return rejected > 0 ? new PartialFailure(rejected, errorMessage) : undefined
  } catch {
    // Some receivers answer with plain text.
    return undefined
  }
}

function logRecordOf({ at, text, attributes }: LogRecord): object {
  return { timeUnixNano: longOf(at), body: anyValueOf(text), attributes: keyValuesOf(attributes) }
}

function spanOf(span: Span): object {
  const { parentId, error } = span
  return {
    traceId: Buffer.from(span.traceId, 'hex'),
    spanId: Buffer.from(span.spanId, 'hex'),
    traceState: span.traceState?.toWellFormed(),
    parentSpanId: parentId === undefined ? undefined : Buffer.from(parentId, 'hex'),
    name: span.name.toWellFormed(),
    kind: spanKinds[span.kind],
    startTimeUnixNano: longOf(nanoseconds(span.start)),
    endTimeUnixNano: longOf(nanoseconds(span.end)),
    attributes: keyValuesOf(span.attributes),
    status: error === undefined ? undefined : { message: error.toWellFormed(), code: errorStatus },
  }
}

function keyValuesOf(attributes: Attributes): object[] {
  return Object.entries(attributes).flatMap(([key, value]) =>
    value === undefined ? [] : { key: key.toWellFormed(), value: anyValueOf(value) },
  )
}

/** Protobuf allows only valid UTF-8, and a text that was cut may end with half of a character. */
function anyValueOf(value: string | number): object {
  return typeof value === 'string' ? { stringValue: value.toWellFormed() } : { intValue: value }
}

/** protobufjs takes no bigint, and a number would round the nanoseconds. */
function longOf(value: bigint): protobuf.Long {
  return { low: Number(value & 0xffff_ffffn), high: Number(value >> 32n), unsigned: true }
}

export function nanoseconds(ms: number): bigint {
  return BigInt(Math.floor(ms)) * 1_000_000n
}
