/** Retention and the timetable of scheduled backups, and listings of a real S3 server. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Bucket } from '../../../../node/features/backup/bucket/bucket.ts'
import { backupsIn, expired, newBackupId } from '../../../../node/features/backup/bucket/catalog.ts'
import { nextAt } from '../../../../node/features/backup/scheduled/scheduler.ts'
import { S3Server, whyNoS3Server } from '../../../../scripts/testbed/s3-server.ts'
import { skipIf } from '../../../skip.ts'

const tests = suite('backups in a bucket')
const hourMs = 3600_000
const [own, other] = ['aaaaaaaa', 'bbbbbbbb']

tests(
  'retention keeps the newest complete backups and those of other clusters, and is bounded',
  async () => {
    const backup = fc.tuple(
      fc.constantFrom(own, other),
      fc.constantFrom('.complete', '.partial', '/'),
    )
    const keeps = (made: string[][], keep: number) => {
      const names = [...made, [own, '.complete']].map(
        ([series, end], i) => newBackupId(i * 13 * hourMs, series) + end,
      )
      const all = backupsIn([...names, 'notes.txt', 'photos/'])
      assert.is(all.length, names.length)
      assert.equal(expired(all, { ...all[0], state: 'partial' }, keep), [])
      const ofManual = expired(all, { ...all[0], isManual: true }, keep)
      assert.ok(ofManual.every(({ state }) => state === 'unfinished'))
      const gone = expired(all, all[0], keep)
      const kept = all.filter((each) => !gone.includes(each) && each.series === own)
      const isComplete = ({ state, series }) => state === 'complete' && series === own
      assert.equal(kept.filter(isComplete), all.filter(isComplete).slice(0, keep))
      assert.ok(gone.every(({ series }) => series === own))
      assert.ok(kept.length <= 2 * keep + 1)
    }
    await fc.assert(
      fc.property(
        fc.array(backup, { maxLength: 40, size: 'max' }),
        fc.integer({ min: 1, max: 4 }),
        keeps,
      ),
    )
  },
)

tests(
  'a failed backup is retried with a growing delay, but never after the next scheduled time',
  () => {
    const schedule = { cron: '0 3 * * *', timezone: 'UTC' }
    const last = { startedAt: 3 * hourMs, endedAt: 4 * hourMs }
    const minutesAfter = (failures: number) =>
      (nextAt(schedule, { since: 0, last, failures }, last.endedAt) - last.endedAt) / 60_000
    assert.equal([0, 1, 2, 3, 99].map(minutesAfter), [23 * 60, 1, 2, 4, 23 * 60])
    assert.is(
      nextAt(schedule, { since: 0, last, failures: 0 }, hourMs),
      0,
      'after a clock that was ahead',
    )
  },
)

skipIf(whyNoS3Server(), tests)('a listing follows its pages', async () => {
  const s3 = new S3Server()
  const names = Array.from({ length: 1100 }, (_, i) => `object-${1000 + i}`)
  for (const name of names) writeFileSync(join(s3.bucket, name), '')
  await s3.start()
  try {
    const {
      AWS_ENDPOINT_URL: endpoint,
      AWS_ACCESS_KEY_ID: accessKeyId,
      AWS_SECRET_ACCESS_KEY: secretAccessKey,
    } = s3.env
    const bucket = new Bucket({
      url: 's3://acme',
      endpoint,
      credentials: { accessKeyId, secretAccessKey },
    })
    assert.equal((await bucket.list('')).sort(), names)
  } finally {
    await s3.stop()
  }
})

tests.run()
