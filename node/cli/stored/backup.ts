/** `backup` saves what people have asked of a cluster, and `restore` gives a cluster what it lacks of that. */
import { readFile } from 'node:fs/promises'
import type { Command } from 'commander'
import type { Item } from '../../backup/items.ts'
import type { Backup } from '../../backup/routes.ts'
import { printable } from '../../base/printable.ts'
import { writeWholeFile } from '../../base/whole-file.ts'
import type { Client } from '../client.ts'
import { type CommonOptions, clientOf, print, talking } from '../command.ts'
import { CommandFailure, Refusal } from '../failure.ts'

interface RestoreOptions extends CommonOptions {
  batches?: boolean
}

const format: Backup['format'] = 'starling-backup/1'

export function addBackup(program: Command): void {
  talking(
    program,
    'backup <file>',
    'Save all jobs, variables, secrets and manifests in a file',
  ).action((file: string, options: CommonOptions, command: Command) =>
    save(clientOf(options, command), file),
  )
  talking(
    program,
    'restore <file>',
    'Restore what the cluster lacks of a backup; nothing is replaced',
  )
    .option('--batches', 'also batches without a schedule, which then do their work again')
    .action(async (file: string, options: RestoreOptions, command: Command) => {
      await restoreAll(clientOf(options, command), await readItems(file), options)
    })
}

async function save(client: Client, file: string): Promise<void> {
  const backup = await client.get<Backup>('/v1/backup')
  await writeWholeFile(file, `${JSON.stringify(backup)}\n`).catch((error) => {
    throw new CommandFailure(`the backup cannot be written to ${file}: ${error.message}`)
  })
  process.stderr.write(
    `${counted(backup.items)} saved in ${file}. It lacks the cluster's key file, which opens its secrets, ` +
      'the data in volumes, and pushed files: keep those, too.\n',
  )
}

async function readItems(file: string): Promise<readonly Item[]> {
  const backup: Partial<Backup> | null = await readFile(file, 'utf8')
    .then(JSON.parse)
    .catch((error) => {
      throw new CommandFailure(`${file} cannot be read as a backup: ${error.message}`)
    })
  if (backup?.format === format && Array.isArray(backup.items)) return backup.items
  throw new CommandFailure(
    `${file} is no ${format}; \`starling backup\` writes one, and \`snapshot\` does not`,
  )
}

/** An item that is refused does not hold up the others. */
async function restoreAll(client: Client, items: readonly Item[], { batches }: RestoreOptions) {
  const isLeftOut = (item: Item) => item.kind === 'job' && item.runsOnce && !batches
  const left = items.filter(isLeftOut)
  const [restored, kept, refusals] = [[] as Item[], [] as Item[], [] as string[]]
  for (const item of items.filter((each) => !isLeftOut(each)))
    try {
      const { body } = await client.ask({ method: 'POST', path: '/v1/restore', body: item })
      const outcome = (body as { restored: boolean }).restored ? restored : kept
      outcome.push(item)
    } catch (error) {
      if (!(error instanceof Refusal)) throw error
      refusals.push(
        printable([`${item.kind} ${item.name}`, error.message, ...error.details].join(': ')),
      )
    }
  print(`restored: ${counted(restored)}\n`)
  if (kept.length > 0) print(`there already, and left as they are: ${counted(kept)}\n`)
  const names = printable(left.map(({ name }) => name).join(', '))
  if (left.length > 0) print(`left out, because they would run again (--batches): ${names}\n`)
  if (refusals.length > 0) throw new CommandFailure('some of the backup was refused', refusals)
}

/** Returns a text such as `2 secrets, 1 job`. */
function counted(items: readonly Item[]): string {
  const byKind = [...Map.groupBy(items, ({ kind }) => kind)]
  const counts = byKind.map(([kind, { length }]) => `${length} ${kind}${length === 1 ? '' : 's'}`)
  return counts.join(', ') || 'nothing'
}
