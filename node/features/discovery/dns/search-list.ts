/**
 * Names without a dot that are none of the cluster's. A machine often has a search list, so that its programs find
 * `files.example.com` by `files`, and its tasks are to find it, too. They have no search list of their own, because
 * musl and Node.js do not follow one.
 */
import { decode, encode } from '@dnsquery/dns-packet'
import { attempt } from '../../../base/attempt.ts'
import type { PackedRecords } from './answers.ts'
import type { Forwarder } from './forwarder.ts'
import { labelsIn, type Query } from './query.ts'
import { type DnsRecord, toBytes } from './records.ts'

const recursionDesired = 1 << 8

/** Resolves with the records of the first domain that has the name, or with undefined if none has. */
export async function searchFor(
  { name, type }: Pick<Query, 'name' | 'type'>,
  forwarder: Forwarder,
): Promise<PackedRecords | undefined> {
  const [short] = labelsIn(name)
  for (const domain of await forwarder.searchList()) {
    const found = await askFor(`${short}.${domain}`, type, forwarder)
    if (found !== undefined) return found
  }
  return undefined
}

/** Resolves with undefined if there is no such name, and with an empty list if it has no records of this type. */
export async function askFor(
  name: string,
  type: number,
  forwarder: Forwarder,
): Promise<PackedRecords | undefined> {
  const questions = [{ name, type: 'A' }] as const
  const query = Buffer.from(encode({ type: 'query', flags: recursionDesired, questions } as never))
  // The library only takes types that it knows by name.
  query.writeUInt16BE(type, query.length - 4)
  const reply = await forwarder.ask(query, true)
  const packet = reply && attempt(() => decode(reply))
  if (packet?.rcode !== 'NOERROR') return undefined
  const wanted = packet.questions?.[0]?.type
  return (packet.answers ?? [])
    .filter((each) => each.type === wanted)
    .map((each) => toBytes(each as DnsRecord))
}
