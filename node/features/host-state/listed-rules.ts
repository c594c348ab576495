/** Reads single rules of a table that belongs to another program. */
import { run } from '../../base/run.ts'

export interface ListedRule {
  /** Without its counter. */
  readonly text: string
  /** The command of `nft` that deletes it. */
  readonly removal: string
}

/** `chain` begins with its family and its table. Resolves with undefined if it does not exist. */
export async function rulesIn(chain: string): Promise<ListedRule[] | undefined> {
  const listed = await run(['nft', '--handle', `list chain ${chain}`]).catch(() => undefined)
  if (listed === undefined) return undefined
  return [...listed.matchAll(/^\t\t(.*) # handle (\d+)$/gm)].map(([, text, handle]) => ({
    text: text!.replace(/ {1,2}counter packets \d+ bytes \d+/, ''),
    removal: `delete rule ${chain} handle ${handle}`,
  }))
}

/** Runs the commands as one transaction. Resolves with whether there were any. */
export async function changeRules(commands: readonly string[]): Promise<boolean> {
  if (commands.length > 0) await run(['nft', '-f', '-'], `${commands.join('\n')}\n`)
  return commands.length > 0
}
