/** The report of a run, as `report.json` holds it. The page, the table and the comparison are made from it alone. */

import type { Work } from '../base/work.ts'
import type { Mark } from '../metrics/metrics.ts'
import type { Judged } from '../scenario/expectation.ts'
import type { MeasureName } from '../scenario/measure.ts'
import type { SeededScenario } from '../scenario/run.ts'

/** Raise it when a program for old reports would misread new ones. */
export const reportFormat = 1

export interface Report {
  readonly format: typeof reportFormat
  /** The command that repeats the run. */
  readonly command: string
  readonly scenario: SeededScenario
  /** Where the load came from, if not from the scenario. */
  readonly credit: string | null
  readonly verdict: 'passed' | 'failed' | 'interrupted'
  readonly simulatedUs: number
  readonly wallMs: number
  readonly events: number
  readonly traceHash: string
  /** When the boot and the safety phase ended; null if they did not. */
  readonly phases: { readonly bootUs: number | null; readonly healedUs: number | null }
  /** A measure is null if there was nothing to measure. */
  readonly measured: { readonly [name in MeasureName]: number | null }
  readonly expectations: readonly ReportedExpectation[]
  readonly promises: readonly ReportedPromise[]
  /** Knobs of the scenario that had no effect. */
  readonly idle: readonly string[]
  readonly faults: readonly ReportedFault[]
  readonly network: { readonly [count: string]: number }
  /** Reports of releases up to 0.2.0 lack it. */
  readonly work?: Work
  readonly series: {
    readonly binUs: number
    readonly values: { readonly [name: string]: readonly number[] }
  }
  /** Buckets as [from, below, count], in microseconds. */
  readonly histograms: { readonly [name: string]: readonly (readonly [number, number, number])[] }
  readonly deaths: readonly ReportedDeath[]
  readonly map: ReportedMap
}

export type ReportedExpectation = Omit<Judged, 'measured'> & { readonly measured: number | null }

export interface ReportedPromise {
  readonly name: string
  /** `open`: the run was interrupted before the promise could be checked. */
  readonly state: 'kept' | 'broken' | 'open'
  readonly findings: readonly string[]
}

export interface ReportedFault {
  readonly fault: string
  readonly strikes: number
  readonly struck: number
  readonly effect: number
}

export interface ReportedDeath {
  readonly host: string
  readonly atUs: number
  /** The time since the death; null if nobody knew before the member was back. */
  readonly firstKnewUs: number | null
  readonly lastKnewUs: number | null
  readonly knew: number
  readonly others: number
}

export interface ReportedMap {
  /** The machines of a rack, by their index. */
  readonly racks: readonly {
    readonly name: string
    readonly region: string
    readonly hosts: readonly number[]
  }[]
  readonly conditions: readonly string[]
  /** In the order of time. */
  readonly marks: readonly Mark[]
}
