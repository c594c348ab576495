/** A table of nftables that this process owns, and that other programs may remove at any time. */
import { spawnSync } from 'node:child_process'
import { run } from './run.ts'

/** Returns the commands that lead from `before` to `after`. Without `before` they replace the whole table. */
type Changes<T> = (before: T | undefined, after: T) => string

export class OwnedTable<T> {
  /** Undefined if the table may be missing or different. The next `apply` then replaces it. */
  applied: T | undefined
  readonly #table: string
  readonly #changes: Changes<T>

  /** `table` is its family and its name, such as `ip starling`. */
  constructor(table: string, changes: Changes<T>) {
    this.#table = table
    this.#changes = changes
  }

  /** Each change is one transaction, so no packet sees half of it. */
  async apply(wanted: T): Promise<void> {
    const commands = this.#changes(this.applied, wanted)
    try {
      if (commands !== '') await run(['nft', '-f', '-'], commands)
      this.applied = wanted
    } catch (error) {
      this.applied = undefined
      throw error
    }
  }

  /** Resolves with false if the table has to be applied again. */
  async verify(): Promise<boolean> {
    const tables = await run(['nft', 'list', 'tables', this.#table.split(' ')[0]!])
    if (!tables.split('\n').includes(`table ${this.#table}`)) this.applied = undefined
    return this.applied !== undefined
  }
}

/** It does not wait for the event loop, because the process may be about to exit. */
export function removeTable(table: string): void {
  spawnSync('nft', ['delete', 'table', ...table.split(' ')], { stdio: 'ignore' })
}
