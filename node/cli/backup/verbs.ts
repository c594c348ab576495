/** `backup` saves what people have asked of a cluster, and `restore` gives a cluster what it lacks of that. */
import type { Command } from 'commander'
import { CommandFailure } from '../../client/failure.ts'
import { type CommonOptions, clientOf, talking } from '../command.ts'
import { restoreFrom } from './restore.ts'
import { save } from './save.ts'

type Options = CommonOptions & { downloads?: boolean; batches?: boolean }

export function addBackup(program: Command): void {
  talking(program, 'backup <file>', 'Back up jobs, variables, secrets, manifests and pushed files')
    .option('--downloads', 'include downloaded artifacts, in case their sources disappear')
    .action((file: string, options: Options, command: Command) => {
      if (isBucket(file)) throw new CommandFailure('`starling backups set` backs up to a bucket')
      return save(clientOf(options, command), file === '-' ? '/dev/stdout' : file, options)
    })
  addBucketOptions(
    talking(
      program,
      'restore <file>',
      'Restore what the cluster lacks from a file, or from s3://BUCKET',
    ),
  )
    .argument('[names...]', 'only these jobs, variables and secrets; shop/ is a folder')
    .option('--batches', 'also restore unscheduled batch jobs, which then run again')
    .option('--newest', 'restore the versions of unfinished rollouts, not the last stable ones')
    .option('--allow-empty', 'also restore jobs whose volumes cannot be restored from the bucket')
    .action(async (file: string, names: string[], options: Options, command: Command) => {
      const restore = isBucket(file)
        ? (await import('./restore-bucket.ts')).restoreFromBucket
        : restoreFrom
      await restore(clientOf(options, command), file === '-' ? '/dev/stdin' : file, {
        ...options,
        names,
      })
    })
}

export function addBucketOptions<C extends Command>(command: C): C {
  return command
    .option('--key <file>', 'the key of the backups in the bucket')
    .option('--endpoint <url>', 'an S3-compatible server (default: AWS_ENDPOINT_URL, or Amazon S3)')
    .option('--region <name>', 'the region of the bucket (default: AWS_REGION, or us-east-1)')
    .option(
      '--addressing <style>',
      'path, or virtual for the bucket in the host name (default with --endpoint: path)',
    )
    .option('--backup <id>', 'the backup in the bucket to read (default: the newest)')
}

function isBucket(file: string): boolean {
  return file.startsWith('s3://')
}
