/** `scripts/fuzz --controllers`: runs seeds, and prints what broke and how much the controllers did. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { mutate, mutations } from './mutations.ts'
import type { Options } from './run.ts'

export interface ControllerPlan extends Options {
  readonly first: number
  readonly seeds: number
  readonly endMs: number
  readonly out: string
  readonly goesOn: boolean
  /** The name of a mutation. */
  readonly without: string | undefined
}

/** Resolves with the exit code. */
export async function fuzzControllers(
  plan: ControllerPlan,
  refuse: (why: string) => never,
): Promise<number> {
  const requireKnown = (flag: string, name: string, known: object): void => {
    if (!Object.hasOwn(known, name)) refuse(`--${flag} takes ${Object.keys(known).join(', ')}`)
  }
  if (plan.without !== undefined) requireKnown('without', plan.without, mutations)
  const mutation = mutations[plan.without ?? '']
  if (mutation !== undefined) mutate(mutation)
  const { runSeed } = await import('./run.ts')
  const { subjects } = await import('./subjects.ts')
  for (const name of plan.subjects ?? []) requireKnown('subjects', name, subjects)
  // A mutation has shards only if it needs them.
  const hasShards = plan.hasShards || (mutation && (mutation.hasShards ?? false))
  const options = { ...plan, hasShards, subjects: plan.subjects ?? mutation?.subjects }
  const totals = new Map<string, number>()
  let [ran, broken] = [0, 0]
  while (ran < plan.seeds && performance.now() < plan.endMs) {
    const seed = plan.first + ran++
    const { about, findings, counts, trace } = await runSeed(seed, options)
    for (const [what, count] of counts) totals.set(what, (totals.get(what) ?? 0) + count)
    const verdict = [...findings].map(([checker, text]) => `BROKEN ${checker}: ${text}`).join('; ')
    print(`seed ${seed}  ${about}  ${verdict || 'kept'}`)
    if (findings.size === 0) continue
    broken++
    const file = join(plan.out, `broken-controllers-${seed}.log`)
    mkdirSync(plan.out, { recursive: true })
    writeFileSync(file, `${trace.join('\n')}\n`)
    print(`its trace is in ${file}`)
    if (!plan.goesOn && (mutation === undefined || findings.has(mutation.checker))) break
  }
  const { user, system } = process.cpuUsage()
  print(`${ran} seeds, ${broken} broken, ${((user + system) / 1e6).toFixed(1)} s of CPU`)
  for (const [what, count] of [...totals].sort()) print(`${String(count).padStart(8)} ${what}`)
  return broken === 0 ? 0 : 1
}

function print(line: string): void {
  process.stdout.write(`${line}\n`)
}
