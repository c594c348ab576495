/** Finds a backup in a bucket, and decrypts it on this machine. No agent is asked. */
import type { Readable } from 'node:stream'
import { json } from 'node:stream/consumers'
import { check } from '../../../protocol/base/schema.ts'
import { printable } from '../../base/printable.ts'
import { CommandFailure, describeIssue, Refusal } from '../../client/failure.ts'
import { decrypt, getBlob } from '../../features/backup/bucket/blobs.ts'
import { Bucket } from '../../features/backup/bucket/bucket.ts'
import { backupsIn, indexKey, type Listed } from '../../features/backup/bucket/catalog.ts'
import { type Blob, type Index, indexSchema } from '../../features/backup/bucket/index-file.ts'
import { type Location, locationSchema } from '../../features/backup/bucket/location.ts'
import { readIdentities } from './key-file.ts'

export interface BucketOptions {
  readonly endpoint?: string
  readonly region?: string
  readonly addressing?: string
  readonly key?: string
  readonly backup?: string
}

export interface OpenBackup {
  readonly listed: Listed
  readonly index: Index
  read(blob: Blob): Readable
}

/** It reads the variables of the AWS CLI, so that no credential is in a command line. */
export function locationOf(url: string, options: BucketOptions): Location {
  const { env } = process
  if (!env.AWS_ACCESS_KEY_ID || !env.AWS_SECRET_ACCESS_KEY)
    throw new CommandFailure(
      "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY to the bucket's credentials",
    )
  const checked = check(locationSchema, {
    url,
    endpoint: options.endpoint || env.AWS_ENDPOINT_URL_S3 || env.AWS_ENDPOINT_URL || undefined,
    region: options.region || env.AWS_REGION || env.AWS_DEFAULT_REGION || undefined,
    addressing: options.addressing,
    credentials: {
      accessKeyId: env.AWS_ACCESS_KEY_ID,
      secretAccessKey: env.AWS_SECRET_ACCESS_KEY,
      sessionToken: env.AWS_SESSION_TOKEN || undefined,
    },
  })
  if (checked.ok) return checked.value
  throw new CommandFailure(
    'the location of the backups is not valid',
    checked.issues.map(describeIssue),
  )
}

export async function listBucket(url: string, options: BucketOptions): Promise<Listed[]> {
  return backupsIn(await new Bucket(locationOf(url, options)).list('').catch(fail))
}

export async function openBackup(url: string, options: BucketOptions): Promise<OpenBackup> {
  const { key } = options
  if (key === undefined) throw new CommandFailure('name the key of the backups with --key FILE')
  const identities = await readIdentities(key)
  const bucket = new Bucket(locationOf(url, options))
  const open = (listed: Listed): Promise<OpenBackup> => openListed(bucket, listed, key, identities)
  const finished = (await listBucket(url, options)).filter(({ state }) => state !== 'unfinished')
  const found = choose(finished, url, options.backup)
  // A node that was down for weeks must not make a restore lose those weeks of all other data without a word.
  for (const partial of options.backup ? [] : finished.slice(0, finished.indexOf(found))) {
    const { knownUntil = Infinity, problems = [] } = (await open(partial)).index
    if (knownUntil >= found.at)
      throw new CommandFailure('the newest backup is partial, so choose one', [
        `--backup ${found.id} is the newest complete one`,
        `--backup ${partial.id} is newer, and lacks some data`,
        ...problems.map((problem) => `  ${printable(problem)}`),
        '`starling restore` overwrites nothing, so a second one adds only what the first lacks',
      ])
    process.stderr.write(`skipping ${partial.id}, which an outdated node took without a quorum\n`)
  }
  return await open(found)
}

async function openListed(
  bucket: Bucket,
  listed: Listed,
  key: string,
  identities: readonly string[],
): Promise<OpenBackup> {
  const encrypted = await bucket.get(indexKey(listed)).catch(fail)
  const content = await json(decrypt([encrypted], identities)).catch((error: Error) => {
    throw new CommandFailure(
      `${key} is not the key of the backup ${listed.id}, or that is corrupt`,
      [error.message],
    )
  })
  const checked = check(indexSchema, content)
  if (!checked.ok)
    throw new CommandFailure(
      `the backup ${listed.id} needs a newer Starling`,
      checked.issues.map(describeIssue),
    )
  if (checked.value.id !== listed.id)
    throw new CommandFailure(`the backup ${listed.id} has the content of ${checked.value.id}`)
  return {
    listed,
    index: checked.value,
    read: (blob) => decrypt(getBlob(bucket, blob), identities),
  }
}

function choose(finished: readonly Listed[], url: string, id: string | undefined): Listed {
  const found = finished.find((each) => (id ? each.id === id : each.state === 'complete'))
  const advice = [`\`starling backups ls ${url}\` lists the backups, and --backup ID chooses one`]
  if (found === undefined)
    throw new CommandFailure(
      `${url} has no ${id ? `finished backup ${id}` : 'complete backup'}`,
      advice,
    )
  if (id) return found
  if (finished.some(({ series }) => series !== found.series))
    throw new CommandFailure(`${url} has the backups of several clusters`, advice)
  return found
}

export function fail(error: Error): never {
  throw new CommandFailure(error.message)
}

/** A blob that cannot be read is a refusal, so the rest of the backup is still restored. */
export async function sendBlob<T>(
  backup: OpenBackup,
  blob: Blob,
  request: (content: Readable) => Promise<T>,
): Promise<T> {
  const content = backup.read(blob)
  try {
    return await request(content)
  } catch (error) {
    const cause = error instanceof Refusal ? null : content.errored
    throw cause === null || cause.name === 'AbortError'
      ? error
      : new Refusal(`it cannot be read from the backup: ${cause.message}`, [])
  } finally {
    content.destroy()
  }
}
