/** The names of what an agent makes on its machine for the networks of tasks. Each has a tag of the node. */
import { createHash } from 'node:crypto'
import type { MemberId } from '../../../protocol/base/id.ts'
import { parseAddress } from '../../../protocol/records/mesh-range.ts'

export function digestOf(text: string, digits: number): string {
  return createHash('sha256').update(text).digest('hex').slice(0, digits)
}

export class Names {
  /** The table of nftables, with its family. */
  readonly table: string
  /** All of its links begin with this. The name of a link has at most 15 characters. */
  readonly links: string
  /** Its network namespaces begin with this, and its rules in iptables have it as their comment. */
  readonly tag: string
  /** The interface of the node's tunnel. */
  readonly tunnel: string

  constructor(self: MemberId) {
    const digits = digestOf(self, 6)
    this.table = `inet starling_tasks_${digits}`
    this.links = `stv${digits}`
    this.tunnel = `starling-${digits}`
    this.tag = `starling-tasks-${digits}`
  }

  bridgeOf(block: string): string {
    return `${this.links}-${hexOf(block.split('/')[0]!).slice(1, 6)}`
  }

  /** The machine's end of the link to a namespace. */
  linkOf(address: string): string {
    return `${this.links}${hexOf(address).slice(2)}`
  }

  namespaceOf(address: string): string {
    return `${this.tag}-${address}`
  }
}

function hexOf(address: string): string {
  return (parseAddress(address) ?? 0).toString(16).padStart(8, '0')
}
