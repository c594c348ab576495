/** Sends the files of a project that travel with its jobs to the cluster. */
import { Readable } from 'node:stream'
import { isPresent } from '../../../protocol/base/member-state.ts'
import { forbiddenBy } from '../../../protocol/placement/fit/policy/rules.ts'
import type { TaskSpec } from '../../../protocol/records/job/task.ts'
import type { Node } from '../../api/nodes.ts'
import type { Client } from '../../client/client.ts'
import { copiesOf } from '../../compat/compose/copies.ts'
import type { Copy, Staying } from '../../compat/compose/copy-archive.ts'
import type { Project } from '../../compat/compose/project/project.ts'
import type { StackJob } from '../../compat/compose/translate.ts'
import { upload } from '../artifacts/push.ts'
import type { PolicyNode } from './consent.ts'

export type Copies = ReadonlyMap<string, Copy | Staying>

type CopyNode = Pick<Node, 'name' | 'state' | 'version' | 'platform'>

/** A path that the home node allows is mounted from there, so that services see each edit at once. */
export function packCopies(project: Project, home: PolicyNode | undefined): Promise<Copies> {
  return copiesOf(
    project,
    (value) =>
      home !== undefined &&
      forbiddenBy(home.policy, [{ rule: 'host-path', value, isReadOnly: true }]) === undefined,
  )
}

/** Agents that report no platform are of a release that cannot read a job with a mounted artifact. */
export function warningsOfCopies(jobs: readonly StackJob[], nodes: readonly CopyNode[]): string[] {
  const older = nodes.filter(
    ({ state, version, platform }) => isPresent(state) && version !== '' && platform === undefined,
  )
  const services = jobs.flatMap(({ service, job }) => (hasMountedArtifact(job) ? service : []))
  if (older.length === 0 || services.length === 0) return []
  const names = older.slice(0, 3).map(({ name }) => name)
  const where = names.join(', ') + (older.length > names.length ? ' and others' : '')
  return [
    `The :ro files of ${services.join(', ')} travel with the job, and the older agent on ${where} cannot read ` +
      'such a job, so it may not start. Upgrade all nodes, or let the home node allow those paths.',
  ]
}

function hasMountedArtifact({ tasks }: StackJob['job']): boolean {
  return (tasks as readonly Partial<TaskSpec>[]).some(({ artifacts = [] }) =>
    artifacts.some(({ mount }) => mount !== undefined),
  )
}

/** Also sends what has not changed, so that `up` repairs a copy that was lost with its nodes. */
export async function sendCopies(
  client: Client,
  jobs: readonly StackJob[],
  copies: Copies,
): Promise<void> {
  for (const path of new Set(jobs.flatMap((each) => each.copies))) {
    const { archive } = copies.get(path) as Copy
    if (archive === undefined) continue
    const { sha256, content } = archive
    await upload(client, { sha256, size: content.length, content: Readable.from([content]) })
  }
}
