/** `up` runs the services of a Compose file as jobs, and brings a stack that runs in line with its file. */

import { isDeepStrictEqual } from 'node:util'
import type { Command } from 'commander'
import { progressDeadlineMs } from '../../../protocol/placement/job/update-policy.ts'
import { answeredReason } from '../../../protocol/records/cause.ts'
import { awaitedBy } from '../../../protocol/records/job/dependencies.ts'
import type { JobSpec } from '../../../protocol/records/job/job.ts'
import { folderOf } from '../../../protocol/records/job/job-id.ts'
import type { Allocation } from '../../api/allocations.ts'
import type { Job } from '../../api/jobs.ts'
import type { Plan } from '../../api/plan.ts'
import type { SetSecret } from '../../api/secrets.ts'
import type { Client } from '../../client/client.ts'
import { isUnavailable } from '../../client/failover.ts'
import { CommandFailure, ignoreStatus } from '../../client/failure.ts'
import { folderOfProject } from '../../compat/compose/stack.ts'
import type { StackJob } from '../../compat/compose/translate.ts'
import { print, printJson, reading } from '../command.ts'
import { canAsk, requireConsent } from '../confirm.ts'
import { jobPath, secretPath } from '../names.ts'
import { askPlans, type SubmitOptions, submit } from '../run.ts'
import { showPlan } from '../text/plan.ts'
import { rowsOf } from '../text/table.ts'
import { addWaiting, defaultTimeoutMs, waitFor } from '../wait.ts'
import { waitForJob } from '../wait-job.ts'
import { sendCopies } from './copies.ts'
import { lastOutputOf, outcomesOf } from './failed-release.ts'
import { makeHostPaths, remember } from './home.ts'
import { jobsOfStack, type PreparedStack, prepareStack, type StackFlags } from './prepare.ts'
import { type ProjectFlags, projectOf, tell, withProjectFlags } from './project.ts'
import {
  type Release,
  readPartial,
  readReleases,
  releaseOf,
  writePartial,
  writeReleases,
} from './releases.ts'
import { rollBackTo } from './roll-back.ts'
import { giveVolumes } from './volumes.ts'

export type UpOptions = ProjectFlags &
  StackFlags &
  SubmitOptions & {
    readonly forceRecreate?: boolean
    readonly removeOrphans?: boolean
    readonly detach?: boolean
    readonly atomic?: boolean
  }

export function addUp(program: Command): void {
  const verb = reading(program, 'up [services...]', 'Run the services of a Compose file')
  addWaiting(withProjectFlags(verb), 'wait until all jobs are stable (default)')
    .option('--no-wait', 'return as soon as the jobs are submitted')
    .option('--build', 'rebuild images that the local Docker engine already has')
    .option(
      '--node <name>',
      'the node with the host paths and shared volumes (default: this machine)',
    )
    .option('--unrestricted', 'continue although network and address restrictions are not enforced')
    .option('--dry-run', 'show the plan, and change nothing')
    .option('-y, --yes', 'update and stop jobs without confirmation')
    .option(
      '--remove-orphans',
      'stop services that are no longer in the file, without confirmation',
    )
    .option('--force-recreate', 'also restart unchanged services, and run batch jobs again')
    .option('-d, --detach', 'wait only until each service has started')
    .option('--atomic', 'roll all services back if one of them fails')
    .act((client, services: string[], options: UpOptions) => {
      if (options.atomic && (options.detach || options.wait === false))
        verb.error('error: --atomic has to wait, so it cannot be used with --detach or --no-wait')
      return up(client, { ...options, wait: options.wait ?? true }, services)
    })
}

export async function up(client: Client, options: UpOptions, services: readonly string[] = []) {
  const prepared = await prepareStack(client, await projectOf(options, services), options)
  const { stack, plans } = await planStack(client, prepared)
  if (options.dryRun && options.json) {
    for (const line of stack.obstacles) tell(`warning: ${line}`)
    return plans.forEach(printJson)
  }
  if (options.dryRun) return print(planOf(plans, stack))
  await requireGiftsAllowed(client, stack, options)
  const changed = plans.filter(({ effect }) => effect === 'change')
  // As with Compose, a script that says `up` means the changes, and has to ask for the end of orphans.
  const isOpen =
    (changed.length > 0 && canAsk()) || (stack.orphans.length > 0 && !options.removeOrphans)
  const needsConsent = isOpen && !options.yes && !options.replace
  if (needsConsent) await requireConsent(planOf(changed, stack), 'Change the stack?')
  const { name } = stack.project
  const earlier = await readReleases(client, name)
  const before = await releaseOf(client, stack.present)
  const wasPartial = await readPartial(client, name)
  const changes = stack.orphans.length > 0 || plans.some(({ effect }) => effect !== 'none')
  // In an earlier release, a service would start without the volume that it gives away now.
  if (stack.gifts.length > 0) await writeReleases(client, name, [])
  else if (changes && !wasPartial && beginsRelease(stack, plans, before, earlier))
    await writeReleases(client, name, [before, ...earlier])
  if (changes && stack.present.length > 0) await writePartial(client, name, true)
  try {
    const awaited = await apply(client, stack, plans, options)
    await writePartial(client, name, false)
    if (!options.wait) return
    for (const plan of plans)
      if (!awaited.has(plan.job)) await waitForService(client, plan, stack, options)
  } catch (error) {
    if (!(error instanceof CommandFailure) || isUnavailable(error)) {
      if (options.atomic)
        tell(`not rolled back: run \`starling rollback ${folderOfProject(name)}/\``)
      throw error
    }
    const ending = options.atomic
      ? undo(client, name, { before, earlier, wasPartial })
      : report(client, stack, plans)
    const lines = await ending.catch((it: Error) => [`the stack's state is unknown: ${it.message}`])
    throw new CommandFailure(error.message, [...error.details, ...lines], error.exitCode)
  }
  if (!options.json) print(await showPublished(client, stack))
}

async function requireGiftsAllowed(
  client: Client,
  { gifts: [gift] }: PreparedStack,
  { atomic }: UpOptions,
): Promise<void> {
  if (gift === undefined) return
  const what = `${gift.job} would get the volume ${gift.volume.name} of ${gift.volume.job}`
  if (atomic) throw new CommandFailure(`${what}, which --atomic cannot undo`)
  const caller = await client.get<{ role: string }>('/v1/whoami').catch(ignoreStatus(404))
  if (caller?.role === 'deploy') throw new CommandFailure(`${what}, which needs the role submit`)
}

/** Up to 0.2.0 these had other defaults. A service gets the new ones with its next real change. */
const laterDefaults = ['order', 'readyDeadline']

async function planStack(
  client: Client,
  stack: PreparedStack,
): Promise<{ stack: PreparedStack; plans: Plan[] }> {
  const jobs = [...stack.jobs]
  const plans = await askPlans(client, jobs)
  for (const [i, given] of jobs.entries()) {
    const { job: id, changes } = plans[i]!
    const update = stack.present.find((each) => each.id === id)?.spec.update
    const implied = laterDefaults.filter((field) => !given.statedUpdate.includes(field))
    const isSame = changes.every(({ path }) => implied.some((field) => path === `update.${field}`))
    if (changes.length === 0 || !isSame || update?.readyDeadline !== undefined) continue
    if (changes.some(({ to }) => to === 'stop-first')) continue
    jobs[i] = { ...given, job: { ...given.job, update } }
    plans[i] = (await askPlans(client, [jobs[i]]))[0]!
  }
  return { stack: { ...stack, jobs }, plans: plans.map((plan, i) => inStack(plan, jobs[i]!)) }
}

/** What a failed `up` has left behind is no release to return to. */
function beginsRelease(
  { present }: PreparedStack,
  plans: readonly Plan[],
  before: Release,
  [last]: readonly Release[],
): boolean {
  const hasFailed = present.some(
    ({ id, deployment }) =>
      /^(failed|reverted)$/.test(`${deployment?.state}`) && plans.some(({ job }) => job === id),
  )
  if (Object.keys(before).length === 0) return false
  return last === undefined || !(hasFailed || isDeepStrictEqual({ ...last }, before))
}

/** The state of a stack when `up` began. */
interface Start {
  readonly before: Release
  readonly earlier: readonly Release[]
  readonly wasPartial: boolean
}

async function undo(
  client: Client,
  name: string,
  { before, earlier, wasPartial }: Start,
): Promise<readonly string[]> {
  tell(`release failed; rolling back ${name}`)
  const { lines, isComplete } = await rollBackTo(client, name, before, { wait: true })
  if (!isComplete) return lines
  await writeReleases(client, name, earlier)
  await writePartial(client, name, wasPartial)
  return lines
}

async function report(
  client: Client,
  { project, present }: PreparedStack,
  plans: readonly Plan[],
): Promise<readonly string[]> {
  const rollback = `\`starling rollback ${folderOfProject(project.name)}/\` rolls back all services`
  return [
    ...outcomesOf(plans, present, await jobsOfStack(client, project)),
    'the rest of the stack keeps running: `starling up` changes it, and `starling down` stops it',
    ...((await readReleases(client, project.name)).length > 0 ? [rollback] : []),
  ]
}

/** Returns the batch jobs that it has seen complete. */
async function apply(
  client: Client,
  stack: PreparedStack,
  plans: readonly Plan[],
  options: UpOptions,
): Promise<Set<string>> {
  const awaited = new Set<string>()
  const say = (line: string) => options.json || print(`${line}\n`)
  await sendCopies(client, stack.jobs, stack.copies)
  await settleIn(client, stack)
  const outdated = await setSecrets(client, stack)
  // An orphan may hold a port that a service with a new name needs.
  for (const id of stack.orphans) {
    await client.delete(jobPath(id))
    say(`${id} stopped`)
  }
  await giveVolumes(client, stack.gifts, options.timeout)
  for (const [i, plan] of plans.entries()) {
    const given = stack.jobs[i]!
    // A new job waits by itself. A new version does not, and would run before the migration that it comes after.
    if (plan.effect === 'change' && options.wait)
      for (const id of awaitedBy(given.job as Partial<JobSpec>)) {
        if (!awaited.has(id)) await waitAndExplain(client, id, options)
        if (plans.slice(0, i).some(({ job, type }) => job === id && type === 'batch'))
          awaited.add(id)
      }
    // A batch that is changed back would count as done otherwise.
    const isDue =
      plan.effect === 'change' ||
      (plan.effect === 'none' && (options.forceRecreate || stack.failed.includes(plan.job)))
    const isRepeated = plan.type === 'batch' && isDue
    await submit(client, given, isRepeated ? await planAnew(client, given) : plan, options)
    const isForced = options.forceRecreate && plan.effect !== 'create' && !isRepeated
    if (!(isForced || outdated.includes(plan.job)) || plan.replaces || isRepeated) continue
    await client.post(`${jobPath(plan.job)}/restart`)
    say(`${plan.job} restarted${isForced ? '' : ': a secret changed'}`)
  }
  return awaited
}

/** The same batch is new work only after a stop. */
async function planAnew(client: Client, given: PreparedStack['jobs'][number]): Promise<Plan> {
  await client.delete(jobPath(String(given.job.id)))
  return inStack((await askPlans(client, [given]))[0]!, given)
}

function planOf(plans: readonly Plan[], { orphans, gifts, obstacles }: PreparedStack): string {
  const stopped = orphans.map(
    (id) => `${id} would be stopped, because the file no longer has its service\n`,
  )
  const given = gifts.map(
    ({ volume, job }) => `${job} would get the volume ${volume.name} of ${volume.job}\n`,
  )
  const forbidden = obstacles.map((line) => `  ${line}\n`).join('')
  const refusal =
    forbidden && `\`starling up\` would change nothing, because of a node policy:\n${forbidden}`
  return [...plans.map(showPlan), ...stopped, ...given, ...(refusal ? [refusal] : [])].join('\n')
}

/** Adds what only the stack knows. A plan is made before `up` sets the secrets, so it would name them as missing. */
function inStack(plan: Plan, { whereabouts, copies, service, notes: warnings }: StackJob): Plan {
  const isOwn = (name: string) => name.includes(`${folderOf(plan.job)}/compose/`)
  const slots = plan.slots.map((slot) => {
    const { waitsFor, cause, ...withoutWait } = slot
    const reason = answeredReason('placement', waitsFor, cause)
    if (reason?.code !== 'config-missing') return slot
    const { secrets = [], variables = [] } = reason
    return [...secrets, ...variables].some(isOwn) ? withoutWait : slot
  })
  const waiting = slots.filter((slot) => 'waitsFor' in slot).length
  const copied = `${service} gets a copy of ${copies.join(', ')}. Run \`starling up\` again after an edit.`
  const unsaid = plan.notes.filter((note) => !warnings.some(({ text }) => text === note))
  const notes = [whereabouts ?? [], copies.length > 0 ? copied : [], unsaid].flat()
  return { ...plan, slots, notes, allocations: { ...plan.allocations, waiting } }
}

async function settleIn(client: Client, { project, jobs, home, remembered }: PreparedStack) {
  const bound = jobs.filter(({ isAtHome }) => isAtHome)
  if (bound.length === 0) return
  const wanted = bound.flatMap(({ hostPaths }) => hostPaths.filter(({ create }) => create))
  if (home.isHere) makeHostPaths(wanted.map(({ source }) => source))
  const volumes = [...remembered.volumes, ...bound.flatMap(({ engineVolumes }) => engineVolumes)]
  await remember(client, project, remembered, { node: home.node, volumes })
}

/** Resolves with the jobs whose instances have an earlier value of a secret. */
async function setSecrets(
  client: Client,
  { jobs, hasOlderAgents }: PreparedStack,
): Promise<string[]> {
  const query = hasOlderAgents ? {} : { ifChanged: true }
  const outdated: string[] = []
  for (const [name, value] of new Map(jobs.flatMap(({ secrets }) => [...secrets]))) {
    const answer = await client.put<SetSecret>(secretPath(name), { value }, query)
    outdated.push(...answer.outdated)
  }
  return outdated
}

/** A batch that no service waits for may be a worker that never ends. It is enough that it has begun. */
async function waitForService(
  client: Client,
  plan: Plan,
  stack: PreparedStack,
  options: UpOptions,
) {
  const { job: id, type } = plan
  const isAwaited = stack.jobs.some(({ job }) => awaitedBy(job as Partial<JobSpec>).includes(id))
  if (type !== 'batch' && options.detach)
    return void (await waitUntilBegun(client, id, options.timeout))
  const isFree = type === 'batch' && !isAwaited
  if (isFree && (await waitUntilBegun(client, id, options.timeout))) return
  await waitAndExplain(client, id, options)
}

/** By default an update is awaited until the cluster has decided about it, so that a rollback is reported. */
async function waitAndExplain(client: Client, id: string, options: UpOptions): Promise<void> {
  const { type, spec, version } = await client.get<Job>(jobPath(id))
  const isUpdate = type === 'service' && !version.startsWith('1-')
  const decidedMs = Math.max(defaultTimeoutMs, progressDeadlineMs(spec) + 30_000)
  const timeout = options.timeout ?? (isUpdate ? decidedMs : undefined)
  try {
    await waitForJob(client, id, timeout === undefined ? {} : { timeout })
  } catch (error) {
    if (!(error instanceof CommandFailure) || isUnavailable(error)) throw error
    // The usual advice for a batch names fields of job files.
    const advice = type === 'batch' ? error.details.slice(0, -1) : error.details
    const details = new Set([...advice, `\`starling logs ${id}\` shows its output`])
    const output = await lastOutputOf(client, id, version)
    throw new CommandFailure(error.message, [...output, ...details], error.exitCode)
  }
}

/** Resolves with whether it runs now. Rejects as soon as a start has failed, as for an image that is mistyped. */
async function waitUntilBegun(
  client: Client,
  id: string,
  timeoutMs = defaultTimeoutMs,
): Promise<boolean> {
  const look = async () => {
    const { count, state } = await client.get<Job>(jobPath(id))
    const all = (await client.list<Allocation>(`${jobPath(id)}/allocations`)).filter(
      ({ current }) => current,
    )
    const tasks = all.flatMap((each) => each.tasks)
    const refusal = tasks.find(({ startedAt, reason }) => startedAt === undefined && reason)?.reason
    const isRunning = all.some((each) => each.state === 'running')
    const hasRun = isRunning || tasks.some(({ exitCode }) => exitCode !== undefined)
    if (refusal !== undefined && !hasRun) throw new CommandFailure(`${id} cannot start: ${refusal}`)
    return {
      text: `${id}: ${state}`,
      isDone: hasRun || count === 0 || state === 'skipped',
      isRunning,
    }
  }
  const late = (passed: string) =>
    new CommandFailure(`${id} has not started after ${passed}`, [
      `\`starling why ${id}\` shows the reason`,
    ])
  return (await waitFor(look, timeoutMs, late)).isRunning
}

/** A published port is on the node of its instance, which need not be this machine. */
async function showPublished(client: Client, { jobs, nodes }: PreparedStack): Promise<string> {
  const rows = await Promise.all(
    jobs.map(async ({ service, job, published }) => {
      const path = `${jobPath(String(job.id))}/allocations`
      const running =
        published.length === 0 ? [] : await client.list<Allocation>(path, { state: 'running' })
      return running.flatMap(({ node, ports }) => {
        const host = nodes.find(({ name }) => name === node)?.address ?? node
        return published.map(({ name, bind }) => [
          service,
          name,
          `is at ${bind ?? host}:${ports[name]}`,
          `on ${node}`,
        ])
      })
    }),
  )
  return rows.flat().length === 0 ? '' : `\n${rowsOf(rows.flat())}`
}
