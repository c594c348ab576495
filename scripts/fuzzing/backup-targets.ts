/** What is read from a bucket with backups. */
import { BucketFailure, readListing } from '../../node/features/backup/bucket/bucket.ts'
import { backupsIn } from '../../node/features/backup/bucket/catalog.ts'
import { indexSchema } from '../../node/features/backup/bucket/index-file.ts'
import { check } from '../../protocol/base/schema.ts'
import { accepted, ofJson, ofText, oneOf, type Target } from './target.ts'

const id = '20260102T030000000Z-0123abcd-89ef'
const listing =
  `<ListBucketResult><Contents><Key>${id}.complete</Key></Contents>` +
  `<CommonPrefixes><Prefix>${id}/</Prefix></CommonPrefixes></ListBucketResult>`
const blob = { key: `${id}/volume-0`, parts: 1, bytes: 1, sha256: '0'.repeat(64) }
const index = {
  format: 'starling-bucket-backup/1',
  id,
  items: [{ kind: 'secretValue', name: 'db', value: 'x' }],
  files: [{ sha256: blob.sha256, size: 1, blob }],
  volumes: [{ job: 'db', slot: 0, name: 'data', size: 1, isOfNode: false, node: 'n1', blob }],
}

export const backupTargets: readonly Target[] = [
  ofText('bucket-listing', [listing], (xml) => backupsIn(readListing(xml).keys), {
    isRefusal: oneOf(BucketFailure),
  }),
  ofJson('bucket-index', [index], (value) => accepted(check(indexSchema, value))),
]
