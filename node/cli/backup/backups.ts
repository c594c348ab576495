/** `backups`: the schedule of backups to an S3-compatible store, and what is in the bucket. */
import { Argument, type Command } from 'commander'
import { printable } from '../../base/printable.ts'
import { writeWholeFile } from '../../base/whole-file.ts'
import type { Client } from '../../client/client.ts'
import { CommandFailure, ignoreStatus } from '../../client/failure.ts'
import { compactDuration } from '../../client/units.ts'
import type { Listed } from '../../features/backup/bucket/catalog.ts'
import { nameOfVolume } from '../../features/backup/bucket/index-file.ts'
import type { Restore } from '../../features/backup/restore/routes.ts'
import type { ShownBackups } from '../../features/backup/scheduled/routes.ts'
import { describeBackups, describeRestore } from '../../features/backup/words.ts'
import { type CommonOptions, clientOf, print, printJson, reading, readNumber } from '../command.ts'
import { table } from '../text/table.ts'
import { addWaiting, waitFor } from '../wait.ts'
import { kindOf } from './contents.ts'
import { recipientOf } from './key-file.ts'
import {
  type BucketOptions,
  fail,
  listBucket,
  locationOf,
  type OpenBackup,
  openBackup,
} from './open-bucket.ts'
import { cancelReplacement, type ReplaceOptions, replaceVolumes } from './replace.ts'
import { addBucketOptions } from './verbs.ts'
import { verify } from './verify.ts'

interface Options extends CommonOptions, BucketOptions, Omit<ReplaceOptions, 'json'> {
  readonly cron?: string
  readonly timezone?: string
  readonly keep?: number
  readonly exclude?: string
}

interface Action {
  readonly usage: string
  readonly run: (words: readonly string[], options: Options, client: () => Client) => Promise<void>
}

const path = '/v1/backup-schedule'
const examples = `
  starling backups set s3://acme/prod --key backup.key    back up now, and every night
  starling backups set --cron '0 * * * *' --keep 48       change the schedule
  starling backups                                        the schedule, and the last outcome
  starling backups now --wait                             one more backup
  starling backups cancel                                 end the running backup
  starling backups verify --key backup.key                download and unpack the newest one
  starling backups restore db --key backup.key            replace the data of the job db
  starling backups cancel db                              end the restore of db
  starling backups ls                                     the backups in the bucket
  starling backups show s3://acme/prod --key backup.key   what the newest one contains
  starling backups extract s3://acme/prod db/0:data db.tar --key backup.key
  starling backups off                                    stop; the bucket stays as it is

verify, restore and commands with an s3:// location read AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
`

const actions: { readonly [name: string]: Action } = {
  status: { usage: '', run: (_, options, client) => showStatus(client(), options) },
  set: { usage: '[LOCATION]', run: ([url], options, client) => set(client(), url, options) },
  now: { usage: '', run: (_, options, client) => start(client(), options) },
  off: { usage: '', run: (_, options, client) => switchOff(client(), options) },
  ls: { usage: '[LOCATION]', run: list },
  show: { usage: 'LOCATION', run: showContents },
  extract: { usage: 'LOCATION VOLUME FILE', run: extract },
  verify: { usage: '[LOCATION]', run: verifyBackup },
  restore: { usage: 'JOB [LOCATION]', run: restoreJob },
  cancel: {
    usage: '[JOB]',
    run: ([job], options, client) =>
      job ? cancelReplacement(client(), job, options) : cancel(client(), options),
  },
}

export function addBackups(program: Command): void {
  const verb = reading(program, 'backups', 'Schedule encrypted backups of state and volumes to S3')
    .addArgument(new Argument('[action]').choices(Object.keys(actions)).default('status'))
    .argument('[arguments...]')
    .option('--cron <expression>', 'when to back up (default: 0 3 * * *)')
    .option('--timezone <name>', 'the time zone of --cron (default: UTC)')
    .option(
      '--keep <number>',
      'how many scheduled backups are kept, and as many manual ones (default: 14)',
      readNumber,
    )
    .option('--exclude <jobs>', 'leave out the volumes of these jobs, such as cache,hdfs/')
    .option('-y, --yes', 'restore without confirmation')
    .option(
      '--force',
      'restore: delete volumes on nodes that are down, and replace a running restore; cancel: accept mixed data',
    )
    .addHelpText('after', examples)
  addWaiting(addBucketOptions(verb), 'wait until the backup has ended').action(
    (name: string, words: string[], options: Options, command: Command) => {
      const { usage, run } = actions[name]!
      const all = usage.split(' ').filter(Boolean)
      const required = all.filter((word) => !word.startsWith('['))
      if (words.length < required.length || words.length > all.length)
        throw new CommandFailure(`write \`${['starling backups', name, ...all].join(' ')}\``)
      if (
        name !== 'set' &&
        (options.cron ?? options.timezone ?? options.keep ?? options.exclude) !== undefined
      )
        throw new CommandFailure('only `starling backups set` changes the schedule')
      return run(words, options, () => clientOf(options, command))
    },
  )
}

async function showStatus(client: Client, { json }: Options): Promise<void> {
  const shown = await client.get<ShownBackups>(path)
  const restores = (await client.list<Restore>('/v1/restores').catch(ignoreStatus(404))) ?? []
  if (json) return printJson({ ...shown, ...(restores.length > 0 && { restores }) })
  const lines = [...describeBackups(shown, Date.now()), ...restores.map(describeRestore)]
  for (const line of lines) print(`${printable(line)}\n`)
}

async function set(client: Client, url: string | undefined, options: Options): Promise<void> {
  const { endpoint, region, addressing, key, cron, timezone, keep } = options
  if ((!url || !key) && (await client.get<ShownBackups>(path)).schedule === null)
    throw new CommandFailure(
      'write `starling backups set s3://BUCKET/PREFIX --key FILE`, which creates the key if necessary',
    )
  const location = url === undefined ? { endpoint, region, addressing } : locationOf(url, options)
  const recipient = key === undefined ? undefined : await recipientOf(key)
  const exclude = options.exclude?.split(',').flatMap((each) => each.trim() || [])
  const body = { ...location, recipient, cron, timezone, keep, exclude }
  await client.put(path, body)
  if (url !== undefined) warnOfTemporaryCredentials()
  await (options.wait ? awaitBackup(client, '', options) : showStatus(client, options))
}

function warnOfTemporaryCredentials(): void {
  const { AWS_SESSION_TOKEN: token, AWS_CREDENTIAL_EXPIRATION: expiry } = process.env
  if (!token && !expiry) return
  process.stderr.write(
    `warning: these credentials are temporary (${token ? 'AWS_SESSION_TOKEN' : 'AWS_CREDENTIAL_EXPIRATION'} is set). ` +
      `All backups fail once they expire${expiry ? ` at ${printable(expiry)}` : ''}: ` +
      `repeat this with a long-lived access key\n`,
  )
}

async function cancel(client: Client, { json }: Options): Promise<void> {
  const { id } = await client.post<{ id: string }>('/v1/backups/cancel')
  if (json) printJson({ id })
  else print(`backup ${id} cancelled\n`)
}

async function verifyBackup(
  [url]: readonly string[],
  options: Options,
  client: () => Client,
): Promise<void> {
  await verify(await openAt(url, options, client), options.json === true)
}

async function restoreJob(
  [job, url]: readonly string[],
  options: Options,
  client: () => Client,
): Promise<void> {
  if (job!.startsWith('s3://'))
    throw new CommandFailure('name the job first: `starling backups restore JOB [LOCATION]`', [
      '`starling restore LOCATION` restores a whole cluster',
    ])
  await replaceVolumes(client(), job!, await openAt(url, options, client), options)
}

/** The default location is that of the schedule. */
async function openAt(
  url: string | undefined,
  options: Options,
  client: () => Client,
): Promise<OpenBackup> {
  const location = url ? { url } : (await client().get<ShownBackups>(path)).schedule
  if (location === null)
    throw new CommandFailure('no backups are scheduled: add the location, as s3://BUCKET/PREFIX')
  return await openBackup(location.url, { ...location, ...options })
}

async function start(client: Client, options: Options): Promise<void> {
  const isRunning = options.wait && (await client.get<ShownBackups>(path)).last?.state === 'running'
  if (isRunning) await untilEnded(client, '', options)
  const { id } = await client.post<{ id: string }>('/v1/backups')
  if (options.wait) await awaitBackup(client, id, options)
  else if (options.json) printJson({ id })
  else print(`backup ${id} started\n`)
}

/** Waits for that backup or a later one, since IDs begin with their time. */
async function untilEnded(
  client: Client,
  id: string,
  options: Options,
): Promise<ShownBackups['last']> {
  const look = async () => {
    const { schedule, last } = await client.get<ShownBackups>(path)
    const hasEnded = last !== undefined && last.id >= id && last.state !== 'running'
    return { text: `backup: ${last?.state ?? 'starting'}`, isDone: hasEnded || !schedule, last }
  }
  const late = (passed: string) => new CommandFailure(`the backup has not ended after ${passed}`)
  return (await waitFor(look, options.timeout ?? Infinity, late)).last
}

async function awaitBackup(client: Client, id: string, options: Options): Promise<void> {
  const last = await untilEnded(client, id, options)
  await showStatus(client, options)
  if (last?.state !== 'complete') throw new CommandFailure('the backup is not complete')
}

async function switchOff(client: Client, options: Options): Promise<void> {
  await client.delete(path)
  await showStatus(client, options)
}

async function list(
  [url]: readonly string[],
  options: Options,
  client: () => Client,
): Promise<void> {
  const items = url
    ? await listBucket(url, options)
    : (await client().get<{ items: Listed[] }>('/v1/backups')).items
  if (options.json) return printJson(items)
  const rows = items.map(({ id, at, state, isManual }) => [
    id,
    compactDuration(Date.now() - at),
    state,
    isManual ? 'manual' : 'schedule',
  ])
  print(rows.length === 0 ? 'no backups\n' : table(['BACKUP', 'AGE', 'STATE', 'TRIGGER'], rows))
}

async function showContents([url]: readonly string[], options: Options): Promise<void> {
  const { index } = await openBackup(url!, options)
  const contents = [
    ...index.items.map((item) => ({ kind: kindOf(item), name: item.name })),
    ...index.files.map(({ sha256 }) => ({ kind: 'file', name: sha256 })),
    ...index.volumes.map((each) => ({
      kind: each.blob ? 'volume' : 'missing volume',
      name: `${nameOfVolume(each)}@${each.node}`,
    })),
  ]
  if (options.json) return printJson({ id: index.id, contents })
  print(
    `${index.id}\n${table(
      ['KIND', 'NAME'],
      contents.map(({ kind, name }) => [kind, name]),
    )}`,
  )
}

async function extract([url, name, file]: readonly string[], options: Options): Promise<void> {
  const { index, read } = await openBackup(url!, options)
  const saved = index.volumes.flatMap((each) =>
    each.blob ? { ...each, full: `${nameOfVolume(each)}@${each.node}` } : [],
  )
  const found = saved.filter((each) => [each.job, nameOfVolume(each), each.full].includes(name!))
  if (found.length !== 1)
    throw new CommandFailure(
      `name one of the volumes in ${index.id}`,
      saved.map(({ full }) => full),
    )
  await writeWholeFile(file === '-' ? '/dev/stdout' : file!, read(found[0]!.blob!)).catch(fail)
  process.stderr.write(`${found[0]!.full} extracted from backup ${index.id} to ${file}\n`)
}
