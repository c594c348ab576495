/**
 * Keeps the programs of packages between runs, in `.starling/downloads/` of the checkout, and gives them to agents. So
 * a run spends no minutes on downloading and unpacking, and its agents need no way to a registry.
 */
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { download } from '../../node/features/artifacts/sources/download.ts'
import { locate } from '../../node/features/artifacts/sources/sources.ts'
import { ArtifactStore } from '../../node/features/artifacts/store.ts'
import { isUnpacked } from '../../node/features/artifacts/task-artifacts.ts'
import { render } from '../../node/features/packages/render.ts'
import { findPackage } from '../../node/features/packages/sources.ts'
import type { Values } from '../../node/features/packages/values.ts'
import type { TaskSpec } from '../../protocol/records/job/task.ts'
import type { LocalAgent } from './agent.ts'

const store = new ArtifactStore(join(import.meta.dirname, '../../.starling/downloads'))

/** Downloads and unpacks what the package needs with these options, unless an earlier run has. */
export async function keepDownloads(name: string, options: Values = {}): Promise<void> {
  const { jobs } = render(await findPackage(name), name, options)
  const tasks = jobs.flatMap((job) => job.tasks as TaskSpec[])
  for (const artifact of tasks.flatMap(({ artifacts = [] }) => artifacts)) {
    const { source, sha256 } = artifact
    if ((await store.find(sha256)) === undefined) {
      const supply = await download(await locate(source!, sha256), process.env)
      await (await store.receive(sha256, supply)).kept
    }
    if (isUnpacked(artifact)) await store.tree(sha256)
  }
}

/** The agent gets hard links, or copies if its directory is on another file system. */
export function giveDownloads({ data }: Pick<LocalAgent, 'data'>): void {
  const script = 'mkdir -p "$1" && { cp -alf "$0" "$1" 2> /dev/null || cp -af "$0" "$1"; }'
  execFileSync('sh', ['-c', script, store.directory, data])
}
