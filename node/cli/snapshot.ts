/** `snapshot`: writes the whole state as JSON to a file or to standard output. */
import { pipeline } from 'node:stream/promises'
import { type Command, InvalidArgumentError } from 'commander'
import { writeWholeFile } from '../base/whole-file.ts'
import { CommandFailure } from '../client/failure.ts'
import { type CommonOptions, clientOf, talking } from './command.ts'

interface SnapshotOptions extends CommonOptions {
  output?: string
}

export function addSnapshot(program: Command): void {
  talking(program, 'snapshot [file]', "Save the cluster's state as JSON, for `starling sim --from`")
    .option('-o, --output <file>', 'the same as the file argument')
    .action(async (word: string | undefined, options: SnapshotOptions, command: Command) => {
      if (word !== undefined && options.output !== undefined)
        throw new InvalidArgumentError('the file is given twice')
      const file = word ?? options.output
      const answer = await clientOf(options, command).open({ path: '/v1/snapshot' })
      try {
        if (file === undefined) await pipeline(answer, process.stdout, { end: false })
        else await writeWholeFile(file, answer)
      } catch (error) {
        answer.destroy()
        throw new CommandFailure(`the snapshot is not complete: ${(error as Error).message}`)
      }
    })
}
