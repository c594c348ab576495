/** What an agent asks of `process.ts`, and what that reports. */
import type { FilesFailureCode } from './failure.ts'
import type { Owner } from './readdress.ts'
import type { Unpacking } from './unpack.ts'

export type FilesTask = {
  /** The process takes the rights of this user. With null it keeps those of the agent. */
  readonly user: Owner | null
  /** For an isolated task: a command that makes its mounts, and the directory to begin in after that. */
  readonly within?: { readonly mounting: readonly string[]; readonly directory: string }
} & (
  | { readonly do: 'pack'; readonly path: string }
  | { readonly do: 'unpack'; readonly path: string; readonly as: Unpacking['as'] }
  /** Files of any form that `extract.ts` knows, one after the other. A byte of the output says that one is complete. */
  | {
      readonly do: 'extract'
      readonly archives: readonly { readonly archive: string; readonly path: string }[]
    }
  | {
      readonly do: 'readdress'
      /** Where the archive is kept until it is complete. */
      readonly directory: string
      /** The new name of the one thing in it. Null if the names stay. */
      readonly name: string | null
      readonly owner: Owner
    }
)

export interface FilesReport {
  /** How many files could not be copied, and the first of them with the reasons. */
  readonly leftOut: number
  readonly left: readonly string[]
  readonly failure?: { readonly code: FilesFailureCode; readonly message: string }
}
