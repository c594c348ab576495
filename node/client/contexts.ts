/** Named contexts: the addresses, the token and the CA of each cluster that a user works with. */
import { existsSync, readFileSync } from 'node:fs'
import { list, optional, text } from '../../protocol/base/schema.ts'
import type { Unwritten } from '../base/json/shapes.ts'
import { having, readJson } from '../base/json/shapes.ts'
import { CommandFailure } from './failure.ts'
import { userFile, withUserFileLock, writeUserFile } from './user-files.ts'

export const addressesMax = 32
const contextsMax = 256

const contextSchema = having({
  name: text({ max: 64 }),
  api: list(text({ max: 512 }), addressesMax),
  token: optional(text({ max: 16_384 })),
  ca: optional(text({ max: 16_384 })),
})

export const contextsSchema = having({
  current: optional(text({ max: 64 })),
  contexts: list(contextSchema, contextsMax),
})

export type NamedContext = Unwritten<typeof contextSchema>

export interface Contexts {
  readonly current?: string | undefined
  readonly contexts: readonly NamedContext[]
}

const fileName = 'contexts.json'

/** A damaged file is an error, because the default address may be another cluster. */
export function readContexts(): Contexts {
  const file = userFile('config', fileName)
  if (file === undefined) return { contexts: [] }
  let json: string
  try {
    json = readFileSync(file, 'utf8')
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException
    // A user who has inherited the HOME of another one may not look into it.
    if (code === 'ENOENT' || !existsSync(file)) return { contexts: [] }
    throw new CommandFailure(`cannot read the contexts: ${message}`)
  }
  const read = readJson(json, contextsSchema)
  if (read === undefined) throw new CommandFailure(`${file} is not valid: fix it or delete it`)
  return read
}

/** Commands that run at the same time take turns, so none loses the change of another. */
export async function updateContexts(change: (all: Contexts) => Contexts): Promise<void> {
  const file = userFile('config', fileName)
  if (file === undefined) throw new CommandFailure('set HOME or XDG_CONFIG_HOME to store contexts')
  try {
    await withUserFileLock(file, () => {
      const contexts = change(readContexts())
      if (readJson(JSON.stringify(contexts), contextsSchema) === undefined)
        throw new CommandFailure(
          `a value is too long, or there are more than ${contextsMax} contexts`,
        )
      writeUserFile(file, contexts)
    })
  } catch (error) {
    if (error instanceof CommandFailure) throw error
    throw new CommandFailure(`cannot write ${file}: ${(error as Error).message}`)
  }
}

export function findContext({ contexts }: Contexts, name: string): NamedContext {
  const found = contexts.find((each) => each.name === name)
  if (found !== undefined) return found
  throw new CommandFailure(`there is no context "${name}": \`starling context ls\` lists them`)
}
