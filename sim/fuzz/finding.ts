/**
 * Names what a run broke: the promise, or the exception without its numbers. Two runs with the same name broke the
 * same, so the fuzzer can ask whether a smaller scenario still breaks it.
 */
import type { Tunnels } from '../machine/tunnels.ts'
import { Run, type SeededScenario } from '../scenario/run.ts'

export interface Finding {
  /** For example `S4`, `boot: S3`, `members`, or an exception. */
  readonly name: string
  /** The first finding in full. */
  readonly text: string
}

export interface Verdict {
  readonly finding: Finding | undefined
  readonly strikes: number
  /** True if a slot was right to wait because it fitted on no machine. */
  readonly isFull: boolean
  /** Undefined without the mesh. */
  readonly claims?: Tunnels['counts'] | undefined
}

export function verdictOf(scenario: SeededScenario): Verdict {
  return judge(new Run({ ...scenario, mayBeFull: true }))
}

export function judge(run: Run): Verdict {
  try {
    for (const _ of run.steps());
  } catch (error) {
    return { finding: findingOfError(error), strikes: strikesOf(run), isFull: false }
  }
  const isFull = run.waiting.wasFull
  const [text] = run.violations
  const finding = text === undefined ? undefined : { name: promiseOf(text), text }
  return {
    finding,
    strikes: strikesOf(run),
    isFull,
    ...(run.tunnels && { claims: run.tunnels.counts }),
  }
}

/** The promise at the beginning of a violation: `S4: web runs …`, `S1 at 12 µs: …`, `boot: members: …`. */
export function promiseOf(violation: string): string {
  return /^(boot: )?\w+/.exec(violation)?.[0] ?? violation
}

/** Replaces the numbers in the message, because the same bug names other members and numbers with another seed. */
export function findingOfError(error: unknown): Finding {
  if (!(error instanceof Error)) return { name: 'exception', text: String(error) }
  const text = `${error.name}: ${error.message}`
  return { name: text.replace(/[0-9]+/g, '#'), text }
}

function strikesOf({ nemesis }: Run): number {
  return nemesis.tallies.reduce((sum, { strikes }) => sum + strikes, 0)
}
