/** `starling sim --from SNAPSHOT`: predicts what would happen to a real cluster, as a table or as JSON. */

import { writeSync } from 'node:fs'
import { clamp } from '../../protocol/base/integer.ts'
import type { Snapshot } from '../../protocol/contract/snapshot.ts'
import type { PredictionFailure } from '../../protocol/contract/what-if.ts'
import { FileProblem } from '../base/file-problem.ts'
import type { FlightRecorder } from '../machine/flight-recorder.ts'
import { type Act, ActRefused } from '../what-if/act.ts'
import { type ForecastProgress, forecast } from '../what-if/forecast.ts'
import { PredictionBroke, predict } from '../what-if/predict.ts'
import { readSnapshot } from '../what-if/snapshot-file.ts'
import { forecastTable } from '../what-if/table.ts'
import { actWarnings } from '../what-if/warnings.ts'
import { whyIn } from '../what-if/why.ts'
import { checkActs, parseAct } from './acts.ts'
import { type BreakContext, BrokenRun, brokenRun } from './broken.ts'
import type { Flags } from './flags.ts'
import { UsageError } from './usage.ts'

export function whatIfCommand(flags: Flags): number {
  try {
    return printPrediction(flags)
  } catch (error) {
    const failure = flags.progress ? failureOf(error, flags) : undefined
    if (failure !== undefined) process.stderr.write(`${JSON.stringify({ failure })}\n`)
    if (!(error instanceof ActRefused)) throw error
    process.stderr.write(`starling sim: ${error.message}\n`)
    return 1
  }
}

function failureOf(error: unknown, { from }: Flags): PredictionFailure | undefined {
  if (error instanceof ActRefused || error instanceof UsageError)
    return { code: 'change-refused', message: error.message }
  if (error instanceof FileProblem && error.file === from)
    return { code: 'snapshot-unreadable', message: error.reason }
  return error instanceof BrokenRun ? { code: 'bug', message: error.message } : undefined
}

function printPrediction(flags: Flags): number {
  const { from: file = '', acts: words, seed, seedsGiven, seconds, json } = flags
  if (flags.words.length > 0) throw new UsageError(`there is no command ${flags.words[0]}`)
  const snapshot = readSnapshot(file)
  if (flags.why !== undefined) {
    process.stdout.write(`${JSON.stringify(whyIn(snapshot, file, flags.why))}\n`)
    return 0
  }
  const acts = words.flatMap(parseAct)
  checkActs(acts, snapshot, file)
  const warnings = actWarnings(acts)
  if (!flags.progress) for (const each of warnings) process.stderr.write(`warning: ${each}\n`)
  const restMs = seconds === undefined ? undefined : seconds * 1000
  const runs = seedsGiven ?? usualRuns(snapshot.nodes.length)
  const isEnough = () => flags.progress && performance.now() > enoughMs
  try {
    const onProgress = flags.progress ? lineOfProgress() : progressOnTerminal()
    const foreseen = forecast(snapshot, acts, {
      file,
      seed,
      restMs,
      runs,
      isEnough,
      onProgress,
    })
    const result = { ...foreseen, ...(warnings.length > 0 && { warnings }) }
    if (flags.progress) process.stdout.write(`${JSON.stringify({ result })}\n`)
    else if (json) process.stdout.write(`${JSON.stringify(result, null, 2)}\n`)
    else process.stdout.write(forecastTable(foreseen))
    return 0
  } catch (error) {
    // Whoever reads the progress is a program, and has no place for a flight record.
    if (error instanceof PredictionBroke && flags.progress)
      throw new BrokenRun(`seed ${error.seed}: a bug in Starling: ${error.found.reason}`)
    if (error instanceof PredictionBroke)
      throw brokenRun(error.found, contextOf(error.seed, flags, { snapshot, acts }))
    throw error
  }
}

function contextOf(
  seed: number,
  { from: file = '', acts: words }: Flags,
  { snapshot, acts }: { snapshot: Snapshot; acts: readonly Act[] },
): BreakContext {
  const given = words.map(({ name, value }) => `--${name} ${value}`)
  const again = (machine: number, recorder: FlightRecorder) => {
    try {
      predict(snapshot, acts, { file, seed, recorders: new Map([[machine, recorder]]) })
    } catch (error) {
      if (!(error instanceof PredictionBroke)) throw error
    }
  }
  const parts = ['starling sim', `--from ${file}`, ...given, `--seed ${seed} --seeds 1`]
  return { again, command: parts.join(' '), seed, directory: '.' }
}

/** This takes some seconds: fifteen runs of up to forty nodes, or one of six hundred. */
const nodeRuns = 600
const runsMax = 15

function usualRuns(nodes: number): number {
  return clamp(Math.floor(nodeRuns / nodes), 1, runsMax)
}

/** A program that reads the progress has somebody who waits. No further run begins so long after the start. */
const enoughMs = 3000

const onTerminalEveryMs = 100
const linesEveryMs = 250

/** Shows on a terminal what is predicted now. */
function progressOnTerminal(): (at: ForecastProgress) => void {
  const { stderr } = process
  if (!stderr.isTTY) return () => {}
  process.once('exit', () => stderr.write('\r\x1b[K'))
  return seldom(onTerminalEveryMs, ({ run, runs, what }) => {
    stderr.write(`\rrun ${run + 1} of ${runs}: ${what}\x1b[K`.slice(0, stderr.columns))
  })
}

/**
 * Writes JSON lines for another program, at once and not when the prediction is done. If nobody reads them any more,
 * the error ends the prediction. A reader that is slow misses some of them.
 */
function lineOfProgress(): (at: ForecastProgress) => void {
  return seldom(linesEveryMs, (progress) => {
    try {
      writeSync(process.stdout.fd, `${JSON.stringify({ progress })}\n`)
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') throw error
    }
  })
}

function seldom<T>(everyMs: number, tell: (what: T) => void): (what: T) => void {
  let toldAt = -everyMs
  return (what) => {
    const now = performance.now()
    if (now - toldAt < everyMs) return
    toldAt = now
    tell(what)
  }
}
