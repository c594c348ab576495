/** Sends the files of a project that travel with its jobs to the cluster. */
import { Readable } from 'node:stream'
import { forbiddenBy } from '../../../protocol/placement/fit/policy/rules.ts'
import type { Client } from '../../client/client.ts'
import { copiesOf } from '../../compat/compose/copies.ts'
import type { Copy, Staying } from '../../compat/compose/copy-archive.ts'
import type { Project } from '../../compat/compose/project/project.ts'
import type { StackJob } from '../../compat/compose/translate.ts'
import { upload } from '../artifacts/push.ts'
import type { PolicyNode } from './consent.ts'

export type Copies = ReadonlyMap<string, Copy | Staying>

/** A path that the home node allows is mounted from there, so that services see each edit at once. */
export function packCopies(project: Project, home: PolicyNode | undefined): Promise<Copies> {
  return copiesOf(
    project,
    (value) =>
      home !== undefined &&
      forbiddenBy(home.policy, [{ rule: 'host-path', value, isReadOnly: true }]) === undefined,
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
