/** Reads and writes the messages of Mesos as JSON and as protobuf. Both give the same plain objects. */
import protobuf, { type Type } from 'protobufjs/light.js'
import { Refusal } from '../../shared/refusal.ts'
import { conform, Misfit } from './conform.ts'
import type { ExecutorCall, ExecutorEvent, SchedulerCall, SchedulerEvent } from './messages.ts'
import schema from './schema.json' with { type: 'json' }

export const jsonType = 'application/json'
export const protobufType = 'application/x-protobuf'
export type MediaType = typeof jsonType | typeof protobufType

export interface Codec<Message> {
  /** Throws a refusal with the status 400 and the words of Mesos. */
  decode(body: Uint8Array, as: MediaType): Message
  encode(message: Message, as: MediaType): Buffer
}

const root = protobuf.Root.fromJSON(schema).resolveAll()

/** `name` is that of a message in the package `mesos.v1`, such as `TaskInfo` or `scheduler.Call`. */
export function codecOf<Message extends object>(name: string): Codec<Message> {
  const type = root.lookupType(`mesos.v1.${name}`)
  return {
    decode: (body, as) => (as === jsonType ? fromJson : fromProtobuf)(type, body) as Message,
    encode: (message, as) =>
      Buffer.from(
        as === jsonType ? jsonOf(message) : type.encode(type.fromObject(message)).finish(),
      ),
  }
}

export const schedulerCalls = codecOf<SchedulerCall>('scheduler.Call')
export const schedulerEvents = codecOf<SchedulerEvent>('scheduler.Event')
export const executorCalls = codecOf<ExecutorCall>('executor.Call')
export const executorEvents = codecOf<ExecutorEvent>('executor.Event')

function fromJson(type: Type, body: Uint8Array): object {
  try {
    return conform(type, JSON.parse(new TextDecoder().decode(body)))
  } catch (error) {
    if (error instanceof SyntaxError)
      throw new Refusal(400, `Failed to parse body into JSON: ${error.message}`)
    if (error instanceof Misfit)
      throw new Refusal(400, `Failed to convert JSON into ${type.name} protobuf: ${error.message}`)
    throw error
  }
}

function fromProtobuf(type: Type, body: Uint8Array): object {
  try {
    const message = type.decode(body)
    return conform(type, type.toObject(message, { longs: Number, enums: String, bytes: String }))
  } catch {
    throw new Refusal(400, `Failed to parse body into ${type.name} protobuf`)
  }
}

/** The text is ASCII, because some clients compare the length of a record with its characters and not its bytes. */
function jsonOf(message: object): string {
  const text = JSON.stringify(message, (_, value) =>
    value === Infinity || value === -Infinity ? String(value) : value,
  )
  return text.replace(
    /[\x7f-\uffff]/g,
    (sign) => `\\u${sign.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
}
