/** What is read from a bucket with backups, and from the archives of a snapshot. */
import { Readable } from 'node:stream'
import { BucketFailure, readListing } from '../../node/features/backup/bucket/bucket.ts'
import { backupsIn } from '../../node/features/backup/bucket/catalog.ts'
import { indexSchema } from '../../node/features/backup/bucket/index-file.ts'
import { withListing } from '../../node/features/volumes/snapshot/listing.ts'
import { applyArchive } from '../../node/features/volumes/snapshot/merge.ts'
import {
  archiveEnd,
  emptyHeader,
  encodeHeader,
  entriesOf,
  types,
} from '../../node/features/volumes/snapshot/pax.ts'
import { RuntimeFailure } from '../../node/tasks/runtime/runtime.ts'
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

function snapshotArchive(entries: number): Buffer {
  const blank = { block: Buffer.alloc(512), records: new Map() }
  const headers = [
    withListing(emptyHeader(blank, types.directory, './'), ['file', 'link'], []),
    emptyHeader(blank, '0', './file'),
    emptyHeader(blank, types.hardLink, './link', './file'),
  ]
  return Buffer.concat([...headers.slice(0, entries).map(encodeHeader), archiveEnd])
}

export const backupTargets: readonly Target[] = [
  {
    name: 'snapshot-archive',
    samples: () => [2, 3].map(snapshotArchive),
    read: (bytes) => applyArchive(new Map(), 0, entriesOf(Readable.from([bytes]))),
    isAsync: true,
    isRefusal: oneOf(RuntimeFailure),
  },
  ofText('bucket-listing', [listing], (xml) => backupsIn(readListing(xml).keys), {
    isRefusal: oneOf(BucketFailure),
  }),
  ofJson('bucket-index', [index], (value) => accepted(check(indexSchema, value))),
]
