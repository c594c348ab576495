/** What a record has to look like, wherever it comes from: another member, or the journal. */
import { canonicalLength } from '../../base/bytes.ts'
import { limits } from '../../base/limits.ts'
import { objectsIn, oneCopy } from '../../base/memory.ts'
import {
  anything,
  bytes,
  isSoundSince,
  natural,
  nullable,
  object,
  optional,
  refine,
  type Schema,
  text,
} from '../../base/schema.ts'
import type { Value } from '../../base/value.ts'
import { isListed } from './listed-keys.ts'
import type { ReplicaRecord } from './record.ts'
import { recordSize, withPackedSignature } from './signature.ts'

const memberIdAsSent = text({ min: 1, max: limits.memberIdLength })
const memberId: Schema<string> = {
  ...memberIdAsSent,
  read: (value, path, issues) => oneCopy(memberIdAsSent.read(value, path, issues)),
}
/** Fields of a later version are kept, because the signature covers them too. */
const recordAsSent: Schema<ReplicaRecord> = refine(
  object(
    {
      author: memberId,
      counter: natural,
      key: text({ min: 1, max: limits.keyLength }),
      stamp: natural,
      replaces: nullable(object({ author: memberId, counter: natural })),
      body: anything() as Schema<Value>,
      shard: optional(natural),
      signature: bytes(64),
    },
    { keepUnknown: true },
  ),
  (record, path, complain) => {
    if (record.shard !== undefined && (record.body === null || !isListed(record.key)))
      complain(path, 'must not have a shard')
    const size = recordSize(record)
    // Otherwise a member that passes on several such records would send a message that cannot be decoded.
    if (objectsIn(record.body) * limits.bytesPerObject > size)
      complain(path, 'must not consist of empty lists and maps')
    if (size <= limits.recordBytes) return
    if (canonicalLength(record.body) > limits.recordBodyBytes)
      complain(path, `must have a body of at most ${limits.recordBodyBytes} bytes`)
    else complain(path, `must have at most ${limits.recordBytes} bytes`)
  },
)

export const recordSchema: Schema<ReplicaRecord> = {
  ...recordAsSent,
  read(value, path, issues) {
    const before = issues.length
    const record = recordAsSent.read(value, path, issues)
    return isSoundSince(before, issues) ? withPackedSignature(record) : record
  },
}
