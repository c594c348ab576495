/**
 * Loaded before an agent: the faults that cannot be made from outside without harm to the machine. At SIGUSR2 it reads
 * from a file how things are from now on.
 */
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { ClassicLevel } from 'classic-level'

export interface Inside {
  readonly clockAheadMs?: number
  readonly blockMs?: number
  readonly writeDelayMs?: number
  readonly isReadOnly?: boolean
  readonly isHung?: boolean
}

const file = process.env.SOAK_FAULT_FILE!
// The programs that the agent starts are not to load this.
delete process.env.NODE_OPTIONS
let inside: Inside = {}

process.on('SIGUSR2', () => {
  inside = JSON.parse(readFileSync(file, 'utf8'))
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, inside.blockMs ?? 0)
})

const rightTime = Date.now.bind(Date)
Date.now = () => rightTime() + (inside.clockAheadMs ?? 0)

type Method = (...args: unknown[]) => Promise<unknown>
const level = ClassicLevel.prototype as unknown as { _batch: Method; _open: Method }
for (const name of ['_batch', '_open'] as const) {
  const real = level[name]
  level[name] = async function (this: unknown, ...args) {
    if (inside.writeDelayMs) await sleep(inside.writeDelayMs)
    while (inside.isHung) await sleep(100)
    if (inside.isReadOnly) throw new Error('IO error: Read-only file system')
    return await real.apply(this, args)
  }
}
