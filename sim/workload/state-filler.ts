/**
 * A client that fills one node's share of the replicated state. It first rewrites a few variables until their old
 * versions alone would fill the share. Then it adds variables until the node refuses one. At last it gives the commands
 * that need the reserve. checker/room.ts judges the answers.
 */
import { limits } from '../../protocol/base/limits.ts'
import { Random } from '../../protocol/base/random.ts'
import type { Command } from '../../protocol/contract/request.ts'
import type { RoomChecker, RoomStage } from '../checker/room.ts'
import type { Machine } from '../machine/machine.ts'
import { drawJob, usualSizes } from './job.ts'

/** Writing the values of one share takes this long, whatever its size. */
const usPerShare = 12_800_000
const job = 'filler-of-state'
const write = { copies: null } as const
const guarded = { copies: null, ifMatch: null } as const

/** The share of each node in such a run. That of an agent takes too long to fill. */
export function shareWeightOf({ share = 2 }: { readonly share?: number | undefined }): number {
  return share * 2 ** 20
}

export class StateFiller {
  readonly stepUs: number
  readonly #shareWeight: number
  readonly #machine: Machine
  readonly #checker: RoomChecker
  readonly #commands = this.#allCommands()
  #isFull = false
  /** The life of the agent that has a command to answer. */
  #askedLife: number | undefined

  constructor(machine: Machine, checker: RoomChecker, shareWeight: number) {
    this.#machine = machine
    this.#checker = checker
    this.#shareWeight = shareWeight
    this.stepUs = Math.round((usPerShare * limits.variableLength) / shareWeight)
  }

  /** Gives the next command, unless the agent is down or has not answered the last one. */
  step(): void {
    const machine = this.#machine
    if (!machine.isUp || machine.isFrozen || this.#askedLife === machine.life) return
    const { value: next } = this.#commands.next()
    if (next === undefined) return
    const [stage, command] = next
    this.#askedLife = machine.life
    machine.request(command, (reply) => {
      this.#askedLife = undefined
      const request = { stage, type: command.type, shareWeight: this.#shareWeight }
      if (this.#checker.judge(machine, request, reply) === 'full') this.#isFull = true
    })
  }

  *#allCommands(): Generator<readonly [RoomStage, Command], undefined> {
    const { spec } = drawJob(job, { ...usualSizes, count: 1, cpu: 10 }, new Random(1))
    yield ['rewrite', { type: 'submit-job', spec, mode: 'upsert', ...guarded }]
    // All versions of these variables are 1.25 shares, and those that a trim keeps are a third of one.
    const rewritten = (1.25 * this.#shareWeight) / limits.variableLength / limits.versionsPerKey
    for (let i = 0; i < rewritten * limits.versionsPerKey; i++)
      yield ['rewrite', this.#setting(`rewritten-${i % rewritten}`, i)]
    for (let i = 0; !this.#isFull; i++) yield ['fill', this.#setting(`added-${i}`, i)]
    for (const command of reserved(this.#machine)) yield ['reserve', command]
  }

  #setting(name: string, version: number): Command {
    const value = String(version).padEnd(limits.variableLength, '.')
    return { type: 'set-variables', changes: { [name]: value }, ...write }
  }
}

/** A cordon writes the same record as a drain, and moves nothing. */
function reserved({ id: member }: Machine): Command[] {
  const grant = { name: job, role: 'read', folders: null, hostAccess: false } as const
  const token = { id: job, digest: '0'.repeat(64), grant, parent: null, ttlMs: 3_600_000 }
  return [
    { type: 'cordon-node', member, cordoned: true, ...write },
    { type: 'cordon-node', member, cordoned: false, ...write },
    { type: 'scale-job', job, count: 2, ...guarded },
    { type: 'create-access-token', ...token, ...write },
    { type: 'revoke-access-token', id: job, ...write },
    { type: 'delete-job', job, ...guarded },
  ]
}
