/** `backup` saves what people have asked of a cluster, and `restore` gives a cluster what it lacks of that. */
import type { Command } from 'commander'
import { type CommonOptions, clientOf, talking } from '../command.ts'
import { restoreFrom } from './restore.ts'
import { save } from './save.ts'

type Options = CommonOptions & { downloads?: boolean; batches?: boolean }

export function addBackup(program: Command): void {
  talking(program, 'backup <file>', 'Save all jobs, variables, secrets, manifests and pushed files')
    .option('--downloads', 'also the files that jobs download, in case their sources go away')
    .action((file: string, options: Options, command: Command) =>
      save(clientOf(options, command), file, options),
    )
  talking(
    program,
    'restore <file>',
    'Restore what the cluster lacks of a backup; nothing is replaced',
  )
    .argument('[names...]', 'only these jobs, variables and secrets; shop/ is a folder')
    .option('--batches', 'also batches without a schedule, which then do their work again')
    .action((file: string, names: string[], options: Options, command: Command) =>
      restoreFrom(clientOf(options, command), file, { ...options, names }),
    )
}
