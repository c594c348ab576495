/** `backup` saves what people have asked of a cluster, and `restore` gives a cluster what it lacks of that. */
import type { Command } from 'commander'
import { type CommonOptions, clientOf, talking } from '../command.ts'
import { restoreFrom } from './restore.ts'
import { save } from './save.ts'

type Options = CommonOptions & { downloads?: boolean; batches?: boolean }

export function addBackup(program: Command): void {
  talking(program, 'backup <file>', 'Back up jobs, variables, secrets, manifests and pushed files')
    .option('--downloads', 'include downloaded artifacts, in case their sources disappear')
    .action((file: string, options: Options, command: Command) =>
      save(clientOf(options, command), file === '-' ? '/dev/stdout' : file, options),
    )
  talking(program, 'restore <file>', 'Restore what the cluster lacks from a backup')
    .argument('[names...]', 'only these jobs, variables and secrets; shop/ is a folder')
    .option('--batches', 'also restore unscheduled batch jobs, which then run again')
    .action((file: string, names: string[], options: Options, command: Command) =>
      restoreFrom(clientOf(options, command), file === '-' ? '/dev/stdin' : file, {
        ...options,
        names,
      }),
    )
}
