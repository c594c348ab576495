/**
 * Keeps a table of nftables. `nft` does not list rules as they were written, and its versions differ. So the wanted
 * table is loaded into an empty network namespace, and the two listings are compared.
 */
import { spawnSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { succeeds } from '../../base/attempt.ts'
import { run } from '../../base/run.ts'
import type { Pass, Reconciler, Topic } from './item.ts'
import { commandsFor, type NftTable, removalOf } from './nft-table.ts'

export interface TableItem {
  readonly kind: 'nftables'
  /** The family and the name, such as `ip starling`. */
  readonly table: string
  /** With null the table must not exist. A saved ruleset may bring it back. */
  readonly content: NftTable | null
}

export class Nftables implements Reconciler<TableItem> {
  /** The digest of the listing that the applied table should have. */
  #expected: string | undefined

  follows(topic: Topic, { table }: TableItem): boolean {
    return topic === 'all' || topic === `table ${table}`
  }

  async reconcile({ before, wanted, topics, repaired }: Pass<TableItem>): Promise<void> {
    const { table, content } = wanted
    if (before === undefined || (before.content === null) !== (content === null)) {
      this.#expected = undefined
      return await load(replacementOf(wanted))
    }
    const changes = content === null ? '' : commandsFor(table, before.content!, content)
    if (changes !== '') this.#expected = undefined
    const isUpdated = changes === '' || (await succeeds(load(changes)))
    if (isUpdated && (topics.size === 0 || (await this.#matches(wanted)))) return
    await load(replacementOf(wanted))
    repaired(`nftables table ${table}`)
  }

  async #matches(wanted: TableItem): Promise<boolean> {
    const found = await run(['nft', `list table ${wanted.table}`]).catch(() => undefined)
    if (wanted.content === null) return found === undefined
    if (found === undefined) return false
    this.#expected ??= digestOf(await expectedListing(wanted))
    return digestOf(found) === this.#expected
  }
}

/** It does not wait for the event loop, because the process may be about to exit. */
export function removeTable(table: string): void {
  spawnSync('nft', [`delete table ${table}`], { stdio: 'ignore' })
}

/** The commands are one transaction, so no packet sees half of them. */
async function load(commands: string): Promise<void> {
  await run(['nft', '-f', '-'], commands)
}

function replacementOf({ table, content }: TableItem): string {
  return content === null ? removalOf(table) : commandsFor(table, undefined, content)
}

/** A process that may not create a namespace replaces the real table instead. */
async function expectedListing(item: TableItem): Promise<string> {
  const command = ['sh', '-c', 'nft -f - && nft "list table $0"', item.table]
  const commands = replacementOf(item)
  return await run(['unshare', '--net', ...command], commands).catch(() => run(command, commands))
}

/** The order of chains, sets and elements depends on their history. Only the order of rules counts. */
function digestOf(listing: string): string {
  const blocks = listing.split(/^(?=\t\w|\})/m).map((block) => {
    const isDynamic = /^\t\tflags .*\bdynamic\b/m.test(block)
    const sorted = (_: string, elements: string): string =>
      isDynamic ? '' : elements.trim().split(/,\s*/).sort().join()
    // A timeout policy also lists the defaults of its namespace.
    return block
      .replace(/\n\t\telements = \{([^{}]*)\}/, sorted)
      .replace(/policy = \{[^}]*\}/, '')
      .trim()
  })
  return hash('sha256', blocks.sort().join('\n'))
}
