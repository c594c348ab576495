/**
 * Finds mistakes in a scenario that its schema cannot see: a rack that does not exist, a fault after the end, an
 * expectation that no run can meet. Each issue has the path of its field.
 */
import type { Issue } from '../../protocol/base/schema.ts'
import { scenarioLimits as limits } from '../base/limits.ts'
import { countRange, durationUs } from '../base/quantity.ts'
import { Topology } from '../network/topology.ts'
import { contradiction, parseExpectation } from './expectation.ts'
import type { FaultShape, Target } from './fault-shape.ts'
import type { Scenario } from './shape.ts'

type RackNames = () => readonly string[]

export function inconsistencies(scenario: Scenario): Issue[] {
  // To place a million machines takes long, and only faults that strike racks need it.
  let topology: Topology | undefined
  const racks = () => {
    topology ??= new Topology(scenario.members)
    return topology.rackNames
  }
  return [
    ...linkIssues(scenario),
    ...scenario.faults.flatMap((fault, i) => faultIssues(scenario, racks, fault, `faults[${i}]`)),
    ...skipIssues(scenario),
    ...workloadIssues(scenario),
    ...expectationIssues(scenario),
  ]
}

function linkIssues({ members, links }: Scenario): Issue[] {
  const { betweenRegions } = links
  if (betweenRegions === undefined || members.regions.length > 1) return []
  return [{ path: 'links.betweenRegions', message: 'there is only one region' }]
}

function faultIssues(
  scenario: Scenario,
  racks: RackNames,
  fault: FaultShape,
  path: string,
): Issue[] {
  const issues: Issue[] = []
  const safetyUs = durationUs(scenario.durations.safety)
  if (durationUs(fault.at) >= safetyUs)
    issues.push({
      path: `${path}.at`,
      message: `is not before the end of the safety phase, ${scenario.durations.safety}`,
    })
  if ('target' in fault)
    issues.push(...targetIssues(scenario, racks, fault.target, `${path}.target`))
  if ('other' in fault && fault.other !== undefined)
    issues.push(...targetIssues(scenario, racks, fault.other, `${path}.other`))
  return issues
}

function targetIssues(
  { members }: Scenario,
  racks: RackNames,
  target: Target,
  path: string,
): Issue[] {
  const issues: Issue[] = []
  const complain = (field: string, message: string) =>
    issues.push({ path: `${path}.${field}`, message })
  target.members?.forEach((name, i) => {
    if (Number(name.slice(1)) >= members.count)
      complain(`members[${i}]`, `there is no ${name}: nodes are n0 … n${members.count - 1}`)
  })
  if (target.count !== undefined && countRange(target.count).max > members.count)
    complain('count', `there are only ${members.count} nodes`)
  if (target.rack !== undefined && !racks().includes(target.rack))
    complain('rack', `there is no rack ${target.rack}${rackHint(racks(), target.rack)}`)
  if (target.racks !== undefined && target.racks > racks().length)
    complain('racks', `there are only ${racks().length} racks`)
  if (target.region !== undefined) {
    const names = members.regions.map((region) => region.name)
    if (!names.includes(target.region))
      complain('region', `there is no region ${target.region}; known: ${names.join(', ')}`)
  }
  if ((target.regions ?? 0) > members.regions.length)
    complain('regions', `there are only ${members.regions.length} regions`)
  if (target.class !== undefined) {
    const names = members.classes.map((each) => each.name)
    if (!names.includes(target.class))
      complain('class', `there is no class ${target.class}; known: ${names.join(', ')}`)
  }
  return issues
}

function rackHint(rackNames: readonly string[], rack: string): string {
  const region = rack.slice(0, rack.indexOf('/') + 1)
  const racks = rackNames.filter((name) => name.startsWith(region))
  return racks.length === 0 ? '' : `: there are ${racks[0]} to ${racks.length}`
}

function skipIssues({ faults }: Scenario): Issue[] {
  let skippedUs = 0
  for (const [i, fault] of faults.entries()) {
    if (fault.fault !== 'skip-time') continue
    if (fault.times === undefined && (fault.every ?? fault.mean) !== undefined)
      return [{ path: `faults[${i}].times`, message: 'is required if skip-time repeats' }]
    skippedUs += durationUs(fault.by) * (fault.times ?? 1)
    if (skippedUs > limits.skippedUs)
      return [{ path: `faults[${i}].by`, message: 'a scenario can skip at most 20 years in total' }]
  }
  return []
}

function workloadIssues({ workload, durations }: Scenario): Issue[] {
  return workload.flatMap((entry, i) =>
    durationUs(entry.at) < durationUs(durations.safety)
      ? []
      : [
          {
            path: `workload[${i}].at`,
            message: `is not before the end of the safety phase, ${durations.safety}`,
          },
        ],
  )
}

const deadly = ['kill-agent', 'power-off', 'destroy', 'replace']

function expectationIssues(scenario: Scenario): Issue[] {
  const issues: Issue[] = []
  const parsed = scenario.expect.map((text, i) => {
    const expectation = parseExpectation(text)
    const path = `expect[${i}]`
    if ('reason' in expectation) {
      issues.push({ path, message: expectation.reason })
      return undefined
    }
    const { measure } = expectation
    const dies = scenario.faults.some(({ fault }) => deadly.includes(fault))
    if (measure.startsWith('detection.') && !dies)
      issues.push({ path, message: 'nothing dies in this scenario' })
    if (measure.startsWith('running') && scenario.workload.length === 0)
      issues.push({ path, message: 'no job runs in this scenario' })
    return expectation
  })
  if (issues.length > 0) return issues
  const pair = contradiction(parsed.filter((each) => each !== undefined))
  if (pair === undefined) return []
  const [first, second] = pair.map((index) => scenario.expect[index])
  return [
    { path: `expect[${pair[1]}]`, message: `no run can meet both "${first}" and "${second}"` },
  ]
}
