/** `deployments`, `promote`, `pause`, `resume`, `restart` and `rollback`: how versions get on, and who decides. */

import type { Command } from 'commander'
import type { Deployment } from '../api/deployments.ts'
import type { Job } from '../api/jobs.ts'
import type { Written } from '../api/shapes.ts'
import type { Client } from '../client/client.ts'
import { CommandFailure } from '../client/failure.ts'
import { type CommonOptions, print, printJson, reading, talking } from './command.ts'
import { jobPath, readFolder } from './names.ts'
import { type QuorumOptions, quorumOption, quorumQuery, refuseQuorum } from './quorum.ts'
import { stateCell } from './text/colour.ts'
import { type Cell, clockTime, table } from './text/table.ts'
import { addWaiting, type WaitOptions } from './wait.ts'
import { waitForJob } from './wait-job.ts'

type DecisionOptions = CommonOptions & WaitOptions & QuorumOptions

export function addDeployments(program: Command): void {
  reading(program, 'deployments [job]', 'Show the progress of rolling updates').act(
    async (client, job: string | undefined, options: CommonOptions) => {
      const isJob = job !== undefined && !job.endsWith('/')
      const items = isJob
        ? await client.list<Deployment>(`${jobPath(job)}/deployments`)
        : await client.list<Deployment>('/v1/deployments', { folder: job && readFolder(job) })
      if (options.json) printJson({ items })
      else print(items.length === 0 ? 'no deployments\n' : showDeployments(items))
    },
  )
  addDecision(program, 'promote', 'Promote the canary version to all instances')
  addDecision(program, 'pause', 'Pause a rolling update or a schedule')
  addDecision(program, 'resume', 'Resume a paused rolling update or schedule')
  addDecision(program, 'restart', 'Replace all instances of a job in a rolling restart')
  addRollback(program)
}

const done = {
  promote: 'promoted',
  pause: 'paused',
  resume: 'resumed',
  restart: 'is restarting',
} as const

function addDecision(program: Command, verb: keyof typeof done, description: string): void {
  const command = talking(program, `${verb} <job>`, description).addOption(quorumOption())
  if (verb !== 'pause') addWaiting(command, 'wait until the job is stable')
  command.act(async (client, job: string, options: DecisionOptions) => {
    const isEarly = verb === 'promote' && (await isUntried(client, job))
    const answer = await client.post<Written>(
      `${jobPath(job)}/${verb}`,
      undefined,
      quorumQuery(options),
    )
    const note = isEarly ? ', although some canaries are not healthy yet' : ''
    print(`${job} ${done[verb]}: version ${answer.version}${note}\n`)
    if (options.wait) await waitForJob(client, job, options)
  })
}

async function isUntried(client: Client, id: string): Promise<boolean> {
  const { deployment } = await client.get<Job>(jobPath(id))
  return deployment?.state === 'running'
}

function addRollback(program: Command): void {
  addWaiting(
    talking(
      program,
      'rollback <job> [version]',
      'Roll a job or a stack back to an earlier version',
    ).addOption(quorumOption()),
    'wait until the job is stable',
  ).act(async (client, job: string, version: string | undefined, options: DecisionOptions) => {
    if (job.endsWith('/')) {
      refuseQuorum(options, 'a stack')
      if (version !== undefined) throw new CommandFailure('a stack has no version: name a job')
      const { rollBackFolder } = await import('./compat/roll-back.ts')
      return await rollBackFolder(client, readFolder(job), options)
    }
    const path = `${jobPath(job)}/rollback`
    const answer = await client.post<Written>(path, { version }, quorumQuery(options))
    print(`${job} rolled back: version ${answer.version}\n`)
    if (options.wait) await waitForJob(client, job, options)
  })
}

export function showDeployments(items: readonly Deployment[]): string {
  const rows = items.map(({ job, version, state, at, node, reason, runs }): Cell[] => [
    job,
    version,
    stateCell(state),
    clockTime(at),
    node,
    [reason, runs && `rolled back to version ${runs}`].filter(Boolean).join('; '),
  ])
  const heads = ['JOB', 'VERSION', 'STATE', 'SUBMITTED', 'NODE', 'REASON']
  return table(rows.some((row) => row.at(-1) !== '') ? heads : heads.slice(0, -1), rows)
}
