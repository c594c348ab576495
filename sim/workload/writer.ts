/** Plays a client that creates, edits and deletes jobs, variables, secrets and access tokens, and tracks each write. */
import type { Random } from '../../protocol/base/random.ts'
import type { Command } from '../../protocol/contract/request.ts'
import type { ClusterView } from '../../protocol/contract/view.ts'
import { kinds } from '../../protocol/records/kinds.ts'
import { scenarioLimits as limits } from '../base/limits.ts'
import { History } from '../checker/histories.ts'
import type { Machine } from '../machine/machine.ts'
import type { Simulator } from '../simulator/simulator.ts'
import { sleepCommand } from './job.ts'

/** Other clients leave the objects alone whose names begin with this. */
export const trackedPrefix = 'tracked-'

interface ObjectKind {
  readonly noun: string
  readonly isEditable: boolean
  read(view: ClusterView, name: string): string | undefined
  set(name: string, value: string): Command
  remove(name: string): Command
}

interface TrackedObject {
  readonly kind: ObjectKind
  readonly name: string
  readonly history: History
}

const write = { copies: null } as const
const guarded = { copies: null, ifMatch: null } as const
/** No token expires within a run. */
const tokenTtlMs = 100 * 365 * 86_400_000

const objectKinds: readonly ObjectKind[] = [
  {
    noun: 'job',
    isEditable: true,
    read: (view, id) => view.job(id)?.spec.tasks[0]?.env.VALUE as string | undefined,
    set: (id, value) => {
      const process = { command: sleepCommand(undefined) }
      const spec = { id, count: 0, tasks: [{ name: 'main', process, env: { VALUE: value } }] }
      return { type: 'submit-job', spec, mode: 'upsert', ...guarded }
    },
    remove: (job) => ({ type: 'delete-job', job, ...guarded }),
  },
  {
    noun: 'variable',
    isEditable: true,
    read: (view, name) => view.variable(name)?.value,
    set: (name, value) => ({ type: 'set-variables', changes: { [name]: value }, ...write }),
    remove: (name) => ({ type: 'set-variables', changes: { [name]: null }, ...write }),
  },
  {
    noun: 'secret',
    isEditable: true,
    read: (view, name) => view.secret(name)?.valueId,
    set: (name, valueId) => {
      const sealed = { key: 'simulated', text: valueId }
      return { type: 'set-secret', name, sealed, valueId, mode: 'upsert', ...guarded }
    },
    remove: (name) => ({ type: 'delete-secret', name, ...guarded }),
  },
  {
    noun: 'token',
    isEditable: false,
    read: (view, id) => {
      const token = kinds.accessToken.read(view.record(kinds.accessToken.key(id))?.body ?? null)
      return token?.isRevoked === false ? token.name : undefined
    },
    set: (id, name) => ({
      type: 'create-access-token',
      id,
      digest: '0'.repeat(64),
      grant: { name, role: 'read', folders: null, hostAccess: false },
      parent: null,
      ttlMs: tokenTtlMs,
      ...write,
    }),
    remove: (id) => ({ type: 'revoke-access-token', id, ...write }),
  },
]

export class Writer {
  /** The acknowledged writes. */
  readonly counts = { created: 0, edited: 0, deleted: 0 }
  readonly #simulator: Simulator
  readonly #random: Random
  readonly #objects: TrackedObject[] = []
  readonly #violations = new Set<string>()
  #lastValue = 0

  constructor(simulator: Simulator, random: Random) {
    this.#simulator = simulator
    this.#random = random
  }

  /** Reads all objects at the node, and writes one. */
  step(machine: Machine): void {
    const random = this.#random
    for (const { history } of this.#objects) this.#report(history.look(machine))
    const object = random.pick(this.#objects)
    if (object?.history.shownBy(machine) === undefined || random.chance(1, 5)) this.#create(machine)
    else if (object.kind.isEditable && random.chance(1, 2)) this.#send(machine, object, 'edited')
    else this.#send(machine, object, 'deleted')
  }

  /** Call it at the end of the run. */
  violations(): string[] {
    const [witness] = this.#simulator.up()
    if (witness !== undefined)
      for (const { history } of this.#objects)
        this.#report(
          history.judge(
            witness,
            this.#simulator.diskLosses,
            1000 * this.#simulator.config.tombstoneTtlMs,
          ),
        )
    return [...this.#violations]
  }

  #create(machine: Machine): void {
    if (this.#objects.length >= limits.trackedObjects) return
    const kind = this.#random.pick(objectKinds)!
    const name = `${trackedPrefix}${this.#objects.length}`
    const history = new History(`${kind.noun} ${name}`, (view) => kind.read(view, name))
    const object = { kind, name, history }
    this.#objects.push(object)
    this.#send(machine, object, 'created')
  }

  #send(
    machine: Machine,
    { kind, name, history }: TrackedObject,
    act: keyof Writer['counts'],
  ): void {
    const value = act === 'deleted' ? undefined : String(++this.#lastValue)
    const tracked = history.add(machine, value)
    machine.request(value === undefined ? kind.remove(name) : kind.set(name, value), (reply) => {
      if (!reply.ok) return
      this.counts[act]++
      tracked.acknowledged = { atUs: machine.nowUs, copies: reply.copies }
    })
  }

  #report(violation: string | undefined): void {
    if (violation !== undefined) this.#violations.add(violation)
  }
}
