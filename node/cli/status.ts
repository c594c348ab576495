/**
 * `status`: one page with everything about a job. It says what runs, how far the newest version is, how each slot last
 * failed, what is waited for, and what a person can do about it.
 */

import type { Command } from 'commander'
import { conditionOf } from '../../protocol/records/condition.ts'
import { digestOf } from '../../protocol/records/job/images.ts'
import type { Allocation } from '../api/allocations.ts'
import type { Run } from '../api/batches.ts'
import type { Cluster } from '../api/cluster.ts'
import type { Deployment } from '../api/deployments.ts'
import type { Job, Why } from '../api/jobs.ts'
import type { Volume } from '../api/volumes.ts'
import { named } from '../base/named.ts'
import type { Client } from '../client/client.ts'
import { compactDuration } from '../client/units.ts'
import type { Autoscale } from '../features/autoscale/routes.ts'
import type { ShownBackups } from '../features/backup/scheduled/routes.ts'
import { restoreAdvice } from '../features/backup/words.ts'
import type { Conflict } from '../features/conflicts/routes.ts'
import { type CommonOptions, print, printJson, reading } from './command.ts'
import { showDeployments } from './deployments.ts'
import { Downloads } from './downloads.ts'
import { jobPath, pathOf } from './names.ts'
import {
  readDownNodes,
  readFailedBatches,
  readOtherProblems,
  readOutages,
  showOutages,
} from './outages.ts'
import { hasEnded, shownState } from './ps.ts'
import { showAutoscale } from './text/autoscale.ts'
import { showCluster } from './text/cluster.ts'
import { stateCell } from './text/colour.ts'
import { readKnownConflicts, summarizeConflicts } from './text/conflicts.ts'
import {
  failuresOf,
  type LastOutput,
  lastOutputs,
  presentFailures,
  showOutput,
} from './text/failures.ts'
import { followed, showRuns } from './text/runs.ts'
import { type Cell, table, zonedTime } from './text/table.ts'
import { isCurrent } from './volume-names.ts'

interface Status {
  readonly job: Job
  /** The last runs of a job with a schedule. */
  readonly runs: readonly Run[]
  readonly deployments: readonly Deployment[]
  readonly allocations: readonly Allocation[]
  readonly why: Why
  /** The last lines of what has failed. */
  readonly outputs: readonly LastOutput[]
  /** How far the files and images are for which instances wait. */
  readonly download?: string | undefined
  readonly volumes?: readonly Volume[]
  readonly backups?: ShownBackups | undefined
  readonly autoscale?: Autoscale | undefined
  readonly conflicts?: readonly Conflict[]
}

export function addStatus(program: Command): void {
  reading(
    program,
    'status [job]',
    'Show the state of a job or of the cluster, with failures and advice',
  ).act(async (client, id: string | undefined, options: CommonOptions) => {
    if (id === undefined) {
      const cluster = await client.get<Cluster>('/v1/cluster')
      const conflicts = await readKnownConflicts(client)
      if (options.json) return printJson({ ...cluster, conflicts })
      const outages = showOutages(await readOutages(client), await readDownNodes(client, cluster))
      return print(
        outages +
          (await readOtherProblems(client)) +
          (await readFailedBatches(client)) +
          showCluster(cluster) +
          summarizeConflicts(conflicts),
      )
    }
    const path = jobPath(id)
    const [job, deployments, allocations, why] = await Promise.all([
      client.get<Job>(path),
      client.list<Deployment>(`${path}/deployments`),
      client.list<Allocation>(`${path}/allocations`),
      client.get<Why>(`${path}/why`),
    ])
    const outputs = await readOutputs(client, job, allocations)
    const runs = job.schedule ? await client.list<Run>(`${path}/runs`) : []
    const download = await new Downloads(client).look(job, allocations)
    const volumes = job.spec.volumes
      ? await client.list<Volume>('/v1/volumes', { job: job.id })
      : []
    const autoscale = job.autoscale && (await client.get<Autoscale>(`${path}/autoscale`))
    const status = {
      job,
      runs,
      deployments,
      allocations,
      why,
      outputs,
      download,
      volumes,
      // A token for some folders may not read the backups.
      backups: volumes?.some(({ isNodeHere }) => !isNodeHere)
        ? await client
            .get<ShownBackups>('/v1/backup-schedule', { job: job.id })
            .catch(() => undefined)
        : undefined,
      autoscale,
      conflicts: await readKnownConflicts(client, job.id),
    }
    if (options.json) printJson(status)
    else print(showStatus(status, Date.now()))
  })
}

/** The last lines of what has failed, as long as that matters. */
function readOutputs(
  client: Client,
  job: Job,
  allocations: readonly Allocation[],
): Promise<LastOutput[]> {
  return lastOutputs(
    (allocation, query) =>
      client.get(`${pathOf('allocations', allocation)}/logs`, query).then(String),
    presentFailures(allocations, job),
  )
}

export function showStatus(status: Status, now: number): string {
  const { job, runs, deployments, outputs } = status
  const sections = [
    head(status),
    status.autoscale ? showAutoscale(status.autoscale, now) : '',
    runs.length > 0 ? showRuns(runs, now) : '',
    deployments.length > 1 ? showDeployments(deployments) : '',
    showSlots(status, now),
    summarizeConflicts(status.conflicts ?? []),
    showConditions(status),
    showAlert(status),
    showMissingCopies(status, now),
    ...outputs.map(showOutput),
    ...[...adviceOn(status), ...adviceOnVolumes(status)].map((line) => `→ ${line}\n`),
  ]
  return sections.filter((text) => text !== '').join(job.type === 'service' ? '\n' : '')
}

function head({ job, runs, why, allocations, download }: Status): string {
  if (job.schedule !== undefined) return scheduleHead(job, job.schedule, runs, why)
  const { id, type, state, count, running, healthy, waiting, complete, failed, version } = job
  const ended = type === 'batch' ? `, ${complete} complete, ${failed} failed` : ''
  const backingOff = allocations.filter((each) => shownState(each) === 'backing-off').length
  const counts = [
    `${running} of ${count} running, ${healthy} healthy, ${waiting} waiting`,
    ...(backingOff > 0 ? [`${backingOff} backing off after a failure`] : []),
  ].join(', ')
  const notes = [
    why.note,
    download,
    outOfReach(job, allocations),
    job.mixedImages,
    ...pinnedImages(job),
  ].filter((each) => each !== undefined)
  return `${id}: ${type}, ${state}, version ${version}\n${counts}${ended}\n${notes.map((each) => `${each}\n`).join('')}`
}

function pinnedImages({ spec, images }: Job): string[] {
  return spec.tasks.flatMap(({ name, docker }) => {
    const digest = digestOf(images, name)
    return digest === undefined ? [] : `image ${docker?.image} is ${digest}`
  })
}

/** A version counts as successful without the nodes that are gone, on which an earlier one may still run. */
function outOfReach(job: Job, allocations: readonly Allocation[]): string | undefined {
  const old = allocations.filter(({ state, current }) => state === 'lost' && !current)
  if (old.length === 0) return undefined
  const nodes = [...new Set(old.map(({ node }) => node))]
  const [verb, back] = nodes.length === 1 ? ['does', 'it is'] : ['do', 'they are']
  // After a revert, the newest version is the one that should no longer run.
  const isNewest = old.some(({ version }) => version === job.version)
  const what = isNewest ? `version ${job.version}` : 'an earlier version'
  return `${named(nodes)} ${verb} not answer, and may still run ${what} until ${back} back`
}

function scheduleHead(
  job: Job,
  { nextAt, lastSuccessAt }: NonNullable<Job['schedule']>,
  runs: readonly Run[],
  { note, isolatedUntil }: Why,
): string {
  const { id, type, state, version } = job
  const follows = followed(job)
  const noted = (follows || job.quarantine || isolatedUntil) && note ? `${note}\n` : ''
  const unknown = follows === undefined ? 'no further run is scheduled' : `next run ${follows}`
  const active = (['running', 'pending'] as const)
    .map((state) => ({ state, count: runs.filter((run) => run.state === state).length }))
    .filter(({ count }) => count > 0)
  const parts = [
    nextAt === undefined ? unknown : `next run at ${zonedTime(nextAt)}`,
    ...active.map(({ state, count }) => `${count} ${state}`),
    lastSuccessAt === undefined
      ? 'no successful scheduled run yet'
      : `last success at ${zonedTime(lastSuccessAt)}`,
  ]
  return `${id}: ${type}, ${state}, version ${version}\n${parts.join(', ')}\n${noted}`
}

/** Each slot with what runs in it, and below it how it last failed, as long as that still matters. */
function showSlots({ job, allocations, why }: Status, now: number): string {
  const live = allocations.filter((each) => !hasEnded(each))
  const failures = failuresOf(allocations)
  const running = job.deployment?.runs ?? job.version
  const hasIp = live.some(({ meshAddress }) => meshAddress !== undefined)
  const ip = (text = '-'): string[] => (hasIp ? [text] : [])
  const rows = live.map((each): Cell[] => [
    String(each.slot),
    // A change that took no restart has brought the instance to the version that runs now.
    each.current ? running : each.version,
    each.node,
    ...ip(each.meshAddress),
    stateCell(shownState(each)),
    each.healthy ? 'yes' : 'no',
    compactDuration(now - each.createdAt),
    firstLine(each.cause?.message ?? each.reason ?? failures.get(each)?.reason) ?? '',
  ])
  const held = new Set(live.map(({ slot }) => slot))
  const empty = job.type === 'system' ? [] : why.slots.filter(({ slot }) => !held.has(slot))
  for (const { slot, state, reason } of empty)
    rows.push([
      String(slot),
      '-',
      '-',
      ...ip(),
      stateCell(state),
      '-',
      '-',
      firstLine(reason) ?? '',
    ])
  if (rows.length === 0) return ''
  rows.sort((a, b) => Number(a[0]) - Number(b[0]))
  const heads = ['INSTANCE', 'VERSION', 'NODE', ...ip('IP'), 'STATE', 'HEALTHY', 'AGE', 'REASON']
  return table(rows.some((row) => row.at(-1) !== '') ? heads : heads.slice(0, -1), rows)
}

/** An alert that a task has raised is among its conditions. */
function showAlert({ job: { alert }, allocations }: Status): string {
  const isRaised = allocations.some(({ tasks }) => tasks.some((task) => conditionOf(task, 'alert')))
  return alert === undefined || isRaised ? '' : `${alert}\n`
}

/** What is wrong with tasks that run. */
function showConditions({ allocations }: Status): string {
  const lines = allocations
    .filter(({ state }) => state !== 'lost')
    .flatMap(({ slot, node, tasks }) =>
      tasks.flatMap(({ name, conditions = [] }) =>
        conditions.map(
          ({ code, message }) => `instance ${slot} on ${node}, ${name}: ${message} (${code})\n`,
        ),
      ),
    )
  return lines.join('')
}

/** A job looks healthy while its copies grow old. */
function showMissingCopies({ volumes = [] }: Status, now: number): string {
  const lines = volumes.map(({ name, slot, state, copyFailure, copiedAt }) => {
    if (copyFailure === null || state === 'left-behind' || state === 'deleted') return ''
    const how =
      copiedAt === null
        ? 'has no snapshot'
        : `had its last snapshot ${compactDuration(now - copiedAt)} ago`
    return `volume ${name} of instance ${slot} ${how}: ${copyFailure}\n`
  })
  return lines.join('')
}

function firstLine(text: string | undefined): string | undefined {
  return text?.split('\n')[0]
}

/** What a person can do now. */
function adviceOn({ job, deployments, outputs, why }: Status): string[] {
  const { id } = job
  const [newest] = deployments
  // A program that never started has written nothing.
  const [written] = outputs
  const output = written && `run \`starling logs ${written.allocation}\` for the full output`
  if (job.quarantine !== undefined) return adviceOnQuarantine(job.quarantine)
  if (newest?.state === 'awaiting-promotion')
    return [
      `\`starling promote ${id}\` continues the rollout, \`starling rollback ${id}\` rolls it back`,
    ]
  if (newest?.state === 'paused')
    return [newest.reason ?? `\`starling resume ${id}\` resumes the rollout`]
  if (newest?.state === 'reverted' && newest.runs === undefined)
    return [`\`starling rollback ${id}\` shows how to restore the previous value`]
  const waits = why.slots.some(({ state }) => state === 'waiting')
    ? [`\`starling why ${id}\` shows why instances are waiting`]
    : []
  const fix = [...(output ? [output] : []), 'fix the job and run it again: `starling run FILE`']
  if (newest?.state === 'reverted') return [...waits, ...fix]
  if (newest?.state === 'failed') return fix
  if (waits.length > 0) return waits
  const isBroken = job.state !== 'running' && job.state !== 'complete'
  return isBroken && output ? [output] : []
}

/** A slot waits for the node of its volume. */
function adviceOnVolumes({ job, volumes = [], backups }: Status): string[] {
  if (job.waiting === 0) return []
  return volumes
    .filter((each) => !each.isNodeHere && isCurrent(each))
    .filter(({ copiedAt, isOfNode, slot }) => copiedAt !== null || (!isOfNode && slot < job.count))
    .map(({ id, node, copiedAt }) => {
      const way =
        copiedAt === null
          ? restoreAdvice(backups, { id, job: job.id }, Date.now())
          : `\`starling volume recover ${id}\` continues from the newest snapshot`
      return way
        ? `if ${node} will not come back, ${way}`
        : `start ${node} again: the volume ${id} has no snapshot, so its data is only there`
    })
}

function adviceOnQuarantine({ retryAt }: NonNullable<Job['quarantine']>): string[] {
  const retry =
    retryAt === undefined ? [] : [`one instance will be retried at ${zonedTime(retryAt)}`]
  return ['`starling run FILE` releases the quarantine, with or without a change', ...retry]
}
