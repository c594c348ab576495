/** What members say and store: from a short simulation, and from the schemas of all that this does not reach. */
import { decodeCanonical, encodeCanonical } from '../../protocol/base/bytes.ts'
import type { Value } from '../../protocol/base/value.ts'
import { encodeBroadcast, encodeMessage, messageSchemas } from '../../protocol/contract/codec.ts'
import type { RecordKind } from '../../protocol/records/kind.ts'
import { kindOf, kinds } from '../../protocol/records/kinds.ts'
import { parseScenario } from '../../sim/scenario/file.ts'
import { Run } from '../../sim/scenario/run.ts'
import { samplesOf } from './schema-samples.ts'
import type { Format } from './target.ts'

export const cbor: Format = {
  decode: (bytes) => decodeCanonical(bytes),
  encode: (value) => encodeCanonical(value as Value),
}

const story = `
name: samples
about: Members say much in a short time.
members: { count: 4 }
workload:
  - { load: jobs, at: 1s, jobs: 2, count: 2..2 }
  - { load: jobs, at: 1s, jobs: 1, count: 1..1, onLost: copy }
  - { load: edit, at: 3s, share: 50% }
faults:
  - { fault: drain, at: 2s, target: { count: 1 }, for: 2s }
  - { fault: cut, at: 5s, target: { count: 1 }, for: 7s }
durations: { safety: 14s, liveness: 5s }
idleKnobs: tell
`

let heard: ReturnType<typeof listen> | undefined
export const said = () => (heard ??= listen())

/** Runs a small simulated cluster with faults, and keeps a few of each kind of thing that its members say and store. */
function listen() {
  const scenario = { ...parseScenario(story, 'story'), seed: 1 }
  const run = new Run(scenario, { fullCoresOnly: true })
  const kept = { messages: new Kinds(), broadcasts: new Kinds(), records: new Kinds() }
  for (const { network } of run.simulator.machines) {
    const [send, publish] = [network.send.bind(network), network.publish.bind(network)]
    network.send = (to, message) => {
      kept.messages.add(message.type, () => encodeMessage(message))
      send(to, message)
    }
    network.publish = (broadcast) => {
      kept.broadcasts.add(`${broadcast.updates.length > 0} ${broadcast.records.length > 1}`, () =>
        encodeBroadcast(broadcast),
      )
      for (const record of broadcast.records)
        kept.records.add(record.key.replace(/\/.*\/|\/.*/, '/'), () => cbor.encode(record))
      publish(broadcast)
    }
  }
  for (const _ of run.steps());
  const [messages, records] = [kept.messages.all, kept.records.all]
  return {
    messages: [...messages, ...otherMessages(messages)],
    broadcasts: kept.broadcasts.all,
    records: [...records, ...otherRecords(records)],
  }
}

const decoded = (bytes: Uint8Array) => decodeCanonical(bytes) as { type: string; key: string }

function otherMessages(sent: readonly Uint8Array[]): Uint8Array[] {
  const types = new Set(sent.map((each) => decoded(each).type))
  return Object.entries(messageSchemas)
    .filter(([type]) => !types.has(type))
    .flatMap(([, schema]) => samplesOf(schema, { records: [] }).map(cbor.encode))
}

/** The signature is that of another record, which only the replica would notice. */
function otherRecords(written: readonly Uint8Array[]): Uint8Array[] {
  const found = new Set(written.map((each) => kindOf(decoded(each).key)))
  const model = decoded(written[0]!)
  return (Object.values(kinds) as unknown as RecordKind[])
    .filter((kind) => !found.has(kind))
    .flatMap((kind) =>
      samplesOf(kind.schema, { moves: ['web 0 a1a1a1a1 0 spread n1'] }).map((body) =>
        cbor.encode({ ...model, key: kind.key('a'), body }),
      ),
    )
}

class Kinds {
  readonly all: Uint8Array[] = []
  readonly #counts = new Map<string, number>()

  add(kind: string, encode: () => Uint8Array): void {
    const count = (this.#counts.get(kind) ?? 0) + 1
    this.#counts.set(kind, count)
    if ([1, 4, 16].includes(count)) this.all.push(encode())
  }
}
