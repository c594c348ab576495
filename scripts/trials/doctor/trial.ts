/**
 * One cluster is broken and mended in turn. The doctor has to name each cause with its cure, and has to find nothing
 * in between.
 */

import type { Finding, Report } from '../../../node/features/doctor/rules/facts.ts'
import { untilAnswer } from '../../cluster/wait.ts'
import { passed } from '../join/bed.ts'
import { DoctorBed } from './bed.ts'
import { type Fault, faults } from './faults.ts'

const patienceMs = 90_000

export async function tryDoctor(): Promise<boolean> {
  const bed = new DoctorBed()
  const only = new RegExp(process.env.ONLY ?? '')
  try {
    await bed.start()
    await waitFor(() => bed.doctor(1), isWhole, 'the cluster is whole')
    await bed.starling(1, 'nodes lock')
    await waitUntilWell(bed)
    const results = []
    for (const fault of faults.filter(({ cause }) => only.test(cause)))
      results.push(await tryFault(bed, fault))
    process.stdout.write(`${results.filter(Boolean).length} of ${results.length} were named\n`)
    return results.every(Boolean)
  } finally {
    await bed.stop()
  }
}

async function tryFault(bed: DoctorBed, fault: Fault): Promise<boolean> {
  const { what, cause, cure, on = 1 } = fault
  const isIt = (each: Finding) => each.cause === cause && cure.test(`${each.say} ${each.todo}`)
  const isNamed = ({ findings }: Report) => findings.some(isIt)
  const mend = await fault.begin(bed)
  try {
    const { findings } = await waitFor(() => bed.doctor(on), isNamed, what)
    if (fault.isInSnapshot) await waitFor(() => bySnapshot(bed), isNamed, `${what}, by a snapshot`)
    passed(`${what}: ${[...new Set(findings.map((each) => each.cause))].join(', ')}`)
    process.stdout.write(`       ${findings.find(isIt)!.say}\n`)
    return true
  } catch (error) {
    process.stdout.write(`FAIL ${(error as Error).message}\n${bed.patient.log().slice(-1000)}\n`)
    return false
  } finally {
    await mend()
    await waitUntilWell(bed)
  }
}

async function bySnapshot(bed: DoctorBed): Promise<Report> {
  await bed.starling(1, `snapshot ${bed.file('snapshot.json')}`)
  return await bed.doctor(1, `--from ${bed.file('snapshot.json')}`)
}

function isWhole({ scope }: Report): boolean {
  return scope.includes(' 3 of 3 ')
}

/** Agents tell of a stranger for two minutes after his last attempt, and the trial does not wait for that. */
async function waitUntilWell(bed: DoctorBed): Promise<void> {
  const isWell = (report: Report) =>
    isWhole(report) && report.findings.every(({ cause }) => cause === 'stranger')
  await waitFor(() => bed.doctor(1), isWell, 'the doctor finds nothing')
}

async function waitFor(
  examine: () => Promise<Report>,
  isDone: (report: Report) => boolean,
  what: string,
): Promise<Report> {
  return await untilAnswer(examine, isDone, what, patienceMs, 1000)
}
