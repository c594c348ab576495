/** Clients of whole cores that use variables as registers. They record a history for a linearizability checker. */
import type { MemberId } from '../../../protocol/base/id.ts'
import type { Command, ProblemCode, Reply } from '../../../protocol/contract/request.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import { Agents, type AgentsInit } from './agents.ts'

/** An absent variable has the value `''` and no version. */
export interface Versioned {
  readonly value: string
  readonly version: string | null
}

/** One line of a history, as scripts/trials/linearizable/checker reads it. */
export interface Operation {
  readonly client: number
  readonly member: MemberId
  readonly key: string
  readonly op: 'read' | 'write' | 'cas'
  readonly expect: string | undefined
  readonly start: number
  value: string
  version: string | null
  end: number
  /** `failed` means that the answer promised that nothing was changed. */
  result: 'ok' | 'mismatch' | 'unknown' | 'failed'
  problem?: ProblemCode
}

type Call = Pick<Operation, 'member' | 'key'> & {
  readonly client?: number
  readonly then?: (operation: Operation) => void
}

export const absent: Versioned = { value: '', version: null }

const results: { readonly [code in ProblemCode]?: Operation['result'] } = {
  exists: 'mismatch',
  'not-found': 'mismatch',
  'version-mismatch': 'mismatch',
  'outcome-unknown': 'unknown',
  'too-few-copies': 'unknown',
}

export class Registers {
  readonly agents: Agents
  readonly history: Operation[] = []
  /** Without it, writes are only conditional. */
  quorum: Command['quorum'] = 'required'
  readonly #pending = new Map<number, (reply: Reply) => void>()
  /** A core may answer before `ask` has returned the id of the request. */
  readonly #early = new Map<number, Reply>()

  constructor(init: AgentsInit = {}) {
    this.agents = new Agents({
      ...init,
      onEffect: (member, effect) => {
        init.onEffect?.(member, effect)
        if (effect.type !== 'reply') return
        const waiting = this.#pending.get(effect.request)
        if (waiting === undefined) this.#early.set(effect.request, effect.reply)
        this.#pending.delete(effect.request)
        waiting?.(effect.reply)
      },
    })
  }

  /** Returns what the member's replica has. */
  held(member: MemberId, key: string): Versioned {
    const variable = this.agents.core(member).view().variable(key)
    return variable === undefined ? absent : { value: variable.value, version: variable.version }
  }

  read(call: Call): Operation {
    const command = { type: 'read-latest', key: kinds.variable.key(call.key) } as const
    return this.#run(call, { op: 'read', value: '', expect: undefined }, command)
  }

  /** The value `''` deletes. With `expected` it is a compare-and-set. */
  write(call: Call, value: string, expected?: Versioned): Operation {
    const command = {
      type: 'set-variables',
      changes: { [call.key]: value === '' ? null : value },
      mode: expected?.version === null ? 'create' : 'upsert',
      ifMatch: expected?.version ?? null,
      copies: null,
    } as const
    return this.#run(
      call,
      { op: expected ? 'cas' : 'write', value, expect: expected?.value },
      command,
    )
  }

  #run(call: Call, what: Pick<Operation, 'op' | 'value' | 'expect'>, command: Command): Operation {
    const { agents } = this
    const { client = 0, member, key, then } = call
    const start = agents.now
    const operation: Operation = {
      ...what,
      client,
      member,
      key,
      start,
      end: start,
      version: null,
      result: 'unknown',
    }
    const finish = (reply: Reply): void => {
      operation.end = agents.now
      operation.result = reply.ok ? 'ok' : (results[reply.problem.code] ?? 'failed')
      if (!reply.ok) operation.problem = reply.problem.code
      else if (what.op === 'read') Object.assign(operation, this.held(member, key))
      else operation.version = reply.version
      agents.network.after(1, () => then?.(operation))
    }
    this.history.push(operation)
    const request = agents.ask(member, { ...command, quorum: this.quorum })
    const early = this.#early.get(request)
    if (early === undefined) this.#pending.set(request, finish)
    else finish(early)
    return operation
  }
}
