/** The messages between the hosts, the steward and the other holders of a job. */
import { limits } from '../base/limits.ts'
import {
  boolean,
  type Infer,
  integer,
  list,
  literal,
  natural,
  object,
  text,
} from '../base/schema.ts'
import { recordSchema } from '../replication/store/record-schema.ts'

const job = text({ min: 1, max: limits.keyLength })

const checkSchema = object({
  job,
  checksum: integer(0, 0xffffffff),
  /** The sender is the job's steward, and lacks no record. */
  isComplete: boolean(),
  /** The sender is another holder, and lacks no listed record. It sends no changes. */
  isCopy: boolean(),
})
const checks = list(checkSchema, limits.jobsPerShardMessage)

const syncSchema = object({
  type: literal('shard-sync'),
  id: natural,
  records: list(recordSchema, limits.recordsPerMessage),
  /** The checksums of the sender's records of these jobs. A receiver with another checksum exchanges all records. */
  checks,
  /** The sender asks for the changes of these jobs, and for all records if its checksum differs. */
  subscribed: checks,
  /** The sender asks for all records of these jobs. */
  wanted: list(job, limits.jobsPerShardMessage),
})

const ackSchema = object({ type: literal('shard-ack'), id: natural })

export const shardMessages = { 'shard-sync': syncSchema, 'shard-ack': ackSchema }

export type ShardCheck = Infer<typeof checkSchema>
export type ShardSync = Infer<typeof syncSchema>
export type ShardMessage = ShardSync | Infer<typeof ackSchema>
