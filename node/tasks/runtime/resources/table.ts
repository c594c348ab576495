/**
 * Decides which units of one kind a task gets, such as which GPUs. The core only counts them. A file names the tasks
 * that had each unit last, and the runtime of a task says whether it still runs. So an end that nobody saw, or a
 * restart of the agent, loses no unit and gives none twice.
 */
import { dictionary, type Infer, literal, object, text } from '../../../../protocol/base/schema.ts'
import { readNote, writeNote } from '../../../base/json/note-file.ts'
import { RuntimeFailure, taskKey } from '../runtime.ts'

const name = text({ max: 512 })
export const holderSchema = object({
  allocation: name,
  task: name,
  kind: literal('process', 'docker'),
})
export type Holder = Infer<typeof holderSchema>

export type MayRun = (holder: Holder) => Promise<boolean>

/** 64 GPUs with 1,000 shares each. */
const loansMax = 65_536

interface Loan {
  readonly key: string
  readonly unit: string
  /** The tasks with the same number share the unit. Undefined if the holder has all of it. */
  readonly shared: string | undefined
  readonly holder: Holder
}

export class LoanTable {
  readonly #kind: string
  readonly #units: readonly string[]
  readonly #file: string
  /** The key is the unit. For a share, its number and its task follow on lines of their own. */
  readonly #holders: Map<string, Holder>

  constructor(kind: string, units: readonly string[], file: string) {
    this.#kind = kind
    this.#units = units
    this.#file = file
    this.#holders = new Map(
      Object.entries(readNote(file, dictionary(holderSchema, loansMax)) ?? {}),
    )
  }

  /** A task that is restarted gets the same ones again if it can, so that its container can stay. */
  async take(holder: Holder, count: number, mayRun: MayRun): Promise<string[]> {
    const chosen = await this.#unused(holder, count, mayRun)
    this.#drop((loan) => chosen.includes(loan.unit) || isOf(loan, holder))
    for (const unit of chosen) this.#holders.set(unit, holder)
    this.#save()
    return this.#units.filter((unit) => chosen.includes(unit))
  }

  /** Resolves with the unit that running tasks with this number have, or with an unused one if none runs. */
  async share(holder: Holder, number: number, mayRun: MayRun): Promise<string[]> {
    let unit: string | undefined
    for (const loan of this.lent())
      if (unit === undefined && loan.shared === String(number) && !isOf(loan, holder))
        if (await mayRun(loan.holder)) unit = loan.unit
    if (unit === undefined) {
      unit = (await this.#unused(holder, 1, mayRun))[0]!
      this.#drop((loan) => loan.unit === unit)
    }
    this.#drop((loan) => isOf(loan, holder))
    this.#holders.set([unit, number, taskKey(holder)].join('\n'), holder)
    this.#save()
    return [unit]
  }

  /** The units that somebody has or had last, each with that task. */
  lent(): Loan[] {
    return this.#allLoans().filter(({ unit }) => this.#units.includes(unit))
  }

  /** The loans of units that the node no longer offers. */
  withdrawn(): Loan[] {
    return this.#allLoans().filter(({ unit }) => !this.#units.includes(unit))
  }

  async forgetEnded(mayRun: MayRun, loans = this.lent()): Promise<void> {
    for (const { key, holder } of loans) if (!(await mayRun(holder))) this.#holders.delete(key)
  }

  /** The allocation is over, even if its engine never comes back to say so. */
  forget(allocation: string): void {
    this.#drop(({ holder }) => holder.allocation === allocation)
  }

  async #unused(holder: Holder, count: number, mayRun: MayRun): Promise<string[]> {
    const loans = Map.groupBy(this.lent(), ({ unit }) => unit)
    const rank = (unit: string) =>
      loans.has(unit) ? (loans.get(unit)!.some((loan) => isOf(loan, holder)) ? 0 : 2) : 1
    const chosen: string[] = []
    for (const unit of this.#units.toSorted((a, b) => rank(a) - rank(b))) {
      const others = (loans.get(unit) ?? []).filter((loan) => !isOf(loan, holder))
      const running = await Promise.all(others.map((loan) => mayRun(loan.holder)))
      if (!running.includes(true)) chosen.push(unit)
      if (chosen.length === count) return chosen
    }
    const why =
      this.#units.length < count
        ? `the node now offers only ${this.#units.length}`
        : `other tasks of the node have left ${chosen.length}: stop one`
    const message = `${this.#kind}: the task needs ${count}, and ${why}`
    throw new RuntimeFailure('devices-taken', message, true)
  }

  #allLoans(): Loan[] {
    return [...this.#holders].map(([key, holder]) => {
      const [unit = '', shared] = key.split('\n')
      return { key, unit, shared, holder }
    })
  }

  #drop(isOver: (loan: Loan) => boolean): void {
    for (const loan of this.lent()) if (isOver(loan)) this.#holders.delete(loan.key)
  }

  #save(): void {
    writeNote(this.#file, Object.fromEntries(this.#holders))
  }
}

function isOf(loan: Loan, holder: Holder): boolean {
  return taskKey(loan.holder) === taskKey(holder)
}
