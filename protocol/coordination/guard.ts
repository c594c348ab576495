/** Finds out whether a command needs more than this node's replica, and for which keys. */
import { limits } from '../base/limits.ts'
import type { Command } from '../contract/request.ts'
import { kinds } from '../records/kinds.ts'
import { type Scope, scopeOf } from './base.ts'

export interface Guard {
  readonly scope: Scope
  readonly quorum: Command['quorum']
}

/**
 * Returns the keys whose records go with the lock: those of the scope, and what the command writes together with them.
 * Otherwise the next holder could replace an outdated record, and its write would count as concurrent.
 */
export function lockedKeys(scope: Scope, ofCommand: readonly string[]): string[] {
  const valid = ofCommand.filter((key) => key.length <= limits.keyLength)
  return [...new Set([...scope.keys, ...valid])].slice(0, limits.recordsPerMessage)
}

/** Returns undefined for a plain write. `keys` are those that the command reads and writes. */
export function guardOf(command: Command, keys: () => readonly string[]): Guard | undefined {
  const guard = uncheckedGuardOf(command, keys)
  // No message can carry a longer key, and no record has one.
  return guard?.scope.keys.every((key) => key.length <= limits.keyLength) ? guard : undefined
}

function uncheckedGuardOf(command: Command, keys: () => readonly string[]): Guard | undefined {
  const { quorum } = command
  if (command.type === 'write-together') return ofDocuments(command)
  if (quorum === undefined && !isConditional(command)) return undefined
  // A command without keys is not valid, and is refused as usual.
  const [key] = keys()
  return key === undefined ? undefined : { scope: scopeOf(key), quorum }
}

function isConditional(command: Command): boolean {
  if (command.type === 'read-latest') return true
  // It changes no value, and loses to every concurrent write.
  if (command.type === 'reseal-secret') return false
  if ('mode' in command && command.mode === 'create') return true
  return 'ifMatch' in command && typeof command.ifMatch === 'string'
}

function ofDocuments(command: Command & { type: 'write-together' }): Guard | undefined {
  const { documents, steps, isRewording, lock, quorum } = command
  const guarded = documents.filter(({ ifStamp }) => ifStamp !== undefined)
  const keys = guarded.map(({ name }) => kinds.document.key(name))
  if (isRewording) return undefined
  if (lock !== undefined) {
    const all = keys.flatMap((key) => scopeOf(key).keys).slice(0, limits.recordsPerMessage)
    return { scope: { name: `//${lock}`, keys: all }, quorum: undefined }
  }
  const job = steps.flatMap((step) => ('job' in step && isConditional(step) ? step.job : []))[0]
  const key = keys[0] ?? (job && kinds.spec.key(job))
  return key === undefined ? undefined : { scope: scopeOf(key), quorum }
}
