/**
 * Names without a dot that are none of the cluster's. A machine often has a search list, so that its programs find
 * `files.example.com` by `files`, and its tasks are to find it, too. They have no search list of their own, because
 * musl and Node.js do not follow one.
 */
import { decode, encode } from '@dnsquery/dns-packet'
import { attempt } from '../../../base/attempt.ts'
import type { PackedRecords } from './answers.ts'
import type { Forwarder } from './forwarder.ts'
import { labelsIn, type Query, rcodes } from './query.ts'
import { type DnsRecord, toBytes } from './records.ts'
import { isTruncated } from './reply.ts'

const recursionDesired = 1 << 8

/** Resolves with the records of the first domain that has the name, or with the code of a denial. */
export async function searchFor(
  { name, type }: Pick<Query, 'name' | 'type'>,
  forwarder: Forwarder,
): Promise<PackedRecords | number> {
  const [short] = labelsIn(name)
  for (const domain of await forwarder.searchList()) {
    const found = await askFor(`${short}.${domain}`, type, forwarder)
    if (typeof found !== 'number') return found
  }
  // Also after a failure: musl waits for seconds unless it hears that there is no such name.
  return rcodes.noSuchName
}

/** Resolves with the code of a denial or a failure, and with an empty list if the name has no records of this type. */
export async function askFor(
  name: string,
  type: number,
  forwarder: Forwarder,
): Promise<PackedRecords | number> {
  const questions = [{ name, type: 'A' }] as const
  const query = Buffer.from(encode({ type: 'query', flags: recursionDesired, questions } as never))
  // The library only takes types that it knows by name.
  query.writeUInt16BE(type, query.length - 4)
  const byUdp = await forwarder.ask(query, true)
  const reply = byUdp && isTruncated(byUdp) ? await forwarder.ask(query, false) : byUdp
  const packet = reply && attempt(() => decode(reply))
  if (packet?.rcode === 'NXDOMAIN') return rcodes.noSuchName
  if (packet?.rcode !== 'NOERROR') return rcodes.failed
  const wanted = packet.questions?.[0]?.type
  return (packet.answers ?? [])
    .filter((each) => each.type === wanted)
    .map((each) => toBytes(each as DnsRecord))
}
