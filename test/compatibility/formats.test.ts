/** Holds the current code to the records and messages of each release: it has to read every field that they had. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { decodeValue } from '../../node/cluster/storage/database.ts'
import { check } from '../../protocol/base/schema.ts'
import {
  decodeBroadcast,
  decodeMessage,
  encodeBroadcast,
  encodeMessage,
} from '../../protocol/contract/codec.ts'
import { Epoch } from '../../protocol/epoch.ts'
import { journaledMembers } from '../../protocol/member-journal.ts'
import { kindOf, kinds, versionsKept } from '../../protocol/records/kinds.ts'
import { recordSchema } from '../../protocol/replication/store/record-schema.ts'
import { root } from '../../scripts/cluster/checkout.ts'
import { layoutOf } from '../../scripts/compatibility/stored/layout.ts'
import { readSamples } from '../../scripts/compatibility/stored/samples.ts'
import { describeSchemas } from '../../scripts/compatibility/stored/schemas.ts'
import { breaksBetween } from '../../scripts/compatibility/surface/compare.ts'
import { readSurface } from '../../scripts/compatibility/surface/files.ts'
import { fileOf, releases } from './releases.ts'

const formats = suite('compatibility/formats')
const now = describeSchemas(await layoutOf(root))

/**
 * Agents of format 1 and later ones neither place work on each other nor run anti-entropy with each other. A mixed
 * cluster says so.
 */
const isRefused = (release: string, type: string) =>
  release === '6ea7c189' && ['place-request', 'sync-root', 'sync-ask', 'sync-answer'].includes(type)

/** The test of the samples shows that the old name is read. */
const isRenamed = (release: string, path: string) =>
  release === '6ea7c189' && ['records alloc/….essence', 'records alloc/….specHash'].includes(path)

for (const release of releases) {
  const samples = readSamples(fileOf(release, 'samples.txt'))
  const ofSort = (wanted: string) => samples.filter(({ sort }) => sort === wanted)
  const before = readSurface(fileOf(release, 'schemas'))

  formats(`${release} has a sample of each record kind and each message`, () => {
    for (const sort of ['record', 'message'])
      assert.equal(
        [...new Set(ofSort(sort).map(({ name }) => name))].sort(),
        [...before.get(`${sort}s`)!.parts.keys()].sort(),
      )
  })

  if (!isRefused(release, 'sync-root'))
    formats(`a kind that ${release} lacks keeps as many versions as it does there`, () => {
      const known = [...before.get('records')!.parts.keys()]
      const keys = Object.values(kinds).map(({ prefix, suffix }) => `${prefix}…${suffix}`)
      const added = keys.filter((key) => !known.includes(key))
      assert.equal(
        added.filter((key) => versionsKept(key) !== versionsKept('unknown/key')),
        [],
      )
    })

  formats(`every field of the records and messages of ${release} is still read`, async () => {
    const breaks = (await breaksBetween(before, now))
      .filter(({ path }) => !isRefused(release, /^messages ([\w-]+)/.exec(path)?.[1] ?? ''))
      .filter(({ path }) => !isRenamed(release, path))
      .map(({ path, change }) => `${path} ${change}`)
    assert.ok(
      breaks.length === 0,
      `Release ${release} has stored or sent these. Keep them:\n${breaks.join('\n')}`,
    )
  })

  formats(`the records that ${release} wrote are read`, () => {
    for (const { name, bytes } of ofSort('record')) {
      const record = check(recordSchema, decodeValue(bytes))
      assert.equal(record.ok || record.issues, true, name)
      const body = check(kindOf(record.value.key)!.schema, record.value.body)
      assert.equal(body.ok || body.issues, true, name)
    }
  })

  formats(`the epoch and the members that ${release} wrote are read`, () => {
    const entries = ofSort('entry').map(({ name, bytes }) => ({
      key: name,
      value: decodeValue(bytes)!,
    }))
    assert.ok(new Epoch(entries).value > 1)
    assert.ok(journaledMembers(entries, 'self').length > 0)
  })

  formats(`the messages that ${release} sent are read, and are encoded as it did`, () => {
    for (const { name, bytes } of ofSort('message')) {
      if (isRefused(release, name)) continue
      const decoded = decodeMessage(bytes)
      assert.ok(decoded.ok, `${name}: ${decoded.detail}`)
      assert.equal(Buffer.from(encodeMessage(decoded.value)), Buffer.from(bytes), name)
    }
    assert.ok(ofSort('broadcast').length > 0)
    for (const { bytes } of ofSort('broadcast'))
      assert.equal(Buffer.from(encodeBroadcast(decodeBroadcast(bytes).value)), Buffer.from(bytes))
  })
}

formats.run()
