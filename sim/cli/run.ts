/** `starling sim`: runs scenarios. The progress goes to standard error, the results to standard output. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { FlightRecorder } from '../machine/flight-recorder.ts'
import { Topology } from '../network/topology.ts'
import { pageOf } from '../report/page.ts'
import type { Report } from '../report/report.ts'
import { summarise } from '../report/summary.ts'
import { reportLine, reportTable } from '../report/table.ts'
import { Timeline } from '../report/timeline.ts'
import { breakAgain, breakOf } from '../scenario/broken-run.ts'
import { estimate } from '../scenario/estimate.ts'
import type { Run } from '../scenario/run.ts'
import type { Scenario } from '../scenario/shape.ts'
import { scenarioWarnings } from '../scenario/warnings.ts'
import { type BreakContext, brokenRun } from './broken.ts'
import { drive } from './drive.ts'
import type { Flags } from './flags.ts'
import { estimateLine, Progress, type Screen } from './progress.ts'
import { type Recorded, recordedCluster } from './recorded.ts'
import { commandOf, runOf, scenarioOf } from './seed-run.ts'
import type { SeedResult, SeedWorkerData } from './seed-worker.ts'
import { UsageError } from './usage.ts'
import { WorkerPool, workersFor } from './worker-pool.ts'

const interruptedCode = 130
const signals = ['SIGINT', 'SIGTERM'] as const

export async function runCommand(flags: Flags): Promise<number> {
  if (flags.words.length > (flags.trace === undefined ? 0 : 1))
    throw new UsageError(`there is no command ${flags.words.at(-1)}`)
  const interrupt = new Interrupt()
  const workers = flags.seeds === 1 ? 1 : (flags.workers ?? usualWorkers(flags))
  if (workers > 1) return runInWorkers(flags, workers, interrupt).finally(() => interrupt.end())
  const recorded = recordedCluster(flags)
  let code = 0
  for (let seed = flags.seed; seed < flags.seed + flags.seeds; seed++) {
    const report = await runSeed(flags, seed, interrupt, recorded)
    if (report.verdict === 'interrupted') return interruptedCode
    if (report.verdict === 'failed') code = 1
  }
  interrupt.end()
  return code
}

/** Workers print no events, and the memory for a recorded trace is unknown. */
function usualWorkers(flags: Flags): number {
  if (flags.events || flags.trace !== undefined) return 1
  const scenario = scenarioOf(flags, flags.seed)
  return workersFor(estimate(scenario, new Topology(scenario.members)).memoryMiB)
}

/** Ctrl-C or SIGTERM ends the run after the current step. The second one ends the process at once. */
class Interrupt {
  /** Worker threads read it. */
  readonly flag = new Int32Array(new SharedArrayBuffer(4))
  readonly #heard = () => {
    if (this.isRequested) process.exit(interruptedCode)
    Atomics.store(this.flag, 0, 1)
  }

  constructor() {
    for (const signal of signals) process.on(signal, this.#heard)
  }

  get isRequested(): boolean {
    return Atomics.load(this.flag, 0) === 1
  }

  end(): void {
    for (const signal of signals) process.off(signal, this.#heard)
  }
}

function warnOf(scenario: Scenario): void {
  for (const warning of scenarioWarnings(scenario)) standardError.write(`warning: ${warning}\n`)
}

async function runSeed(
  flags: Flags,
  seed: number,
  interrupt: Interrupt,
  recorded?: Recorded,
): Promise<Report> {
  const isSingle = flags.seeds === 1
  const trace = flags.events ? (line: string) => process.stdout.write(`${line}\n`) : undefined
  const run = runOf(flags, seed, { recorded, ...(trace && { trace }) })
  // The seed is printed only now, when the scenario has been read.
  if (isSingle) (flags.json ? process.stderr : process.stdout).write(`seed ${seed}\n`)
  if (seed === flags.seed && flags.scenario !== undefined) warnOf(run.scenario)
  // The load of a recorded trace is not in the scenario.
  if (seed === flags.seed && recorded === undefined)
    standardError.write(estimateLine(estimate(run.scenario, run.topology)))
  const startedAt = performance.now()
  const recorder = flags.record === undefined ? undefined : recordMember(run, flags.record, seed)
  const timeline = isSingle ? timelineOf(run, flags, seed) : undefined
  const progress = new Progress(run, standardError, () => performance.now())
  const onStep = () => {
    progress.stepped()
    timeline?.stepped()
  }
  try {
    await drive(run, () => interrupt.isRequested, onStep)
  } catch (error) {
    throw brokenRun(breakOf(run.simulator, error), contextOf(flags, seed, recorded))
  } finally {
    progress.end()
    recorder?.close()
  }
  const report = summarise(run, {
    command: commandOf(flags, seed),
    wallMs: performance.now() - startedAt,
    credit: recorded?.credit ?? null,
  })
  timeline?.end(report)
  show(report, seed, flags)
  return report
}

/** It is written while the run goes on, so that somebody can look at it meanwhile. */
function timelineOf(run: Run, flags: Flags, seed: number): Timeline | undefined {
  const { report: directory } = flags
  if (directory === undefined) return undefined
  mkdirSync(directory, { recursive: true })
  return new Timeline(run, join(directory, 'timeline.jsonl'), commandOf(flags, seed))
}

function contextOf(flags: Flags, seed: number, recorded: Recorded | undefined): BreakContext {
  return {
    again: (machine, recorder) => breakAgain(runOf(flags, seed, { recorded }), machine, recorder),
    command: commandOf(flags, seed),
    seed,
    directory: flags.report ?? '.',
  }
}

function recordMember({ simulator }: Run, name: string, seed: number): FlightRecorder {
  const machine = simulator.machines.find((each) => each.name === name)
  if (machine === undefined) throw new UsageError(`--record: there is no node ${name}`)
  const recorder = new FlightRecorder(`${name}-seed-${seed}.record`)
  simulator.recorders.set(machine.index, recorder)
  return recorder
}

function show(report: Report, seed: number, flags: Flags): void {
  const isSingle = flags.seeds === 1
  if (flags.json) process.stdout.write(`${JSON.stringify(report)}\n`)
  else process.stdout.write(isSingle ? reportTable(report) : reportLine(report))
  if (flags.report !== undefined)
    writeReport(isSingle ? flags.report : join(flags.report, `seed-${seed}`), report, flags.json)
}

/** Runs the seeds in several threads, and prints the reports in the order of the seeds. */
async function runInWorkers(flags: Flags, workers: number, interrupt: Interrupt): Promise<number> {
  let code = 0
  if (flags.scenario !== undefined) warnOf(scenarioOf(flags, flags.seed))
  const program = new URL('./seed-worker.ts', import.meta.url)
  const data: SeedWorkerData = { flags, interrupt: interrupt.flag }
  const pool = new WorkerPool<number, SeedResult>(program, data, workers)
  const seeds = Array.from({ length: flags.seeds }, (_, i) => flags.seed + i)
  try {
    for await (const { seed, report, found } of pool.map(seeds)) {
      if (report === undefined)
        throw brokenRun(found, contextOf(flags, seed, recordedCluster(flags)))
      show(report, seed, flags)
      if (report.verdict === 'failed') code = 1
      if (report.verdict === 'interrupted') break
    }
  } finally {
    await pool.end()
  }
  return interrupt.isRequested ? interruptedCode : code
}

function writeReport(directory: string, report: Report, isQuiet: boolean): void {
  mkdirSync(directory, { recursive: true })
  writeFileSync(join(directory, 'report.json'), `${JSON.stringify(report)}\n`)
  const page = join(directory, 'report.html')
  writeFileSync(page, pageOf(report))
  if (!isQuiet) process.stdout.write(`report   ${page}\n`)
}

const standardError: Screen = {
  isTerminal: process.stderr.isTTY === true,
  get columns() {
    return process.stderr.columns ?? 100
  },
  write: (text) => process.stderr.write(text),
}
