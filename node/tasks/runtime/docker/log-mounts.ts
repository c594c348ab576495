/** The directories in which a log collector finds the logs of this node's tasks. The Kubernetes feature fills them. */
import { chmod, mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { type DockerSpec, logDirectories } from '../../../../protocol/records/job/docker.ts'
import type { VolumeMount } from '../runtime.ts'

export function podLogsIn(dataDir: string): string {
  return join(dataDir, 'pod-logs')
}

/** Only the agent and the engine can enter the outer directory. A collector may run as any user. */
export async function makeLogDirectories(root: string): Promise<void> {
  await mkdir(root, { recursive: true, mode: 0o700 })
  for (const name of logDirectories) {
    await mkdir(join(root, name), { recursive: true })
    await chmod(join(root, name), 0o755)
  }
}

/** They are read-only, so no container can put a link where the agent writes. */
export async function logMountsOf(
  dataDir: string,
  { logMounts }: DockerSpec,
): Promise<VolumeMount[]> {
  if (logMounts === undefined) return []
  const root = podLogsIn(dataDir)
  await makeLogDirectories(root)
  return logMounts.map(({ source, target }) => ({
    source: join(root, source),
    target,
    readOnly: true,
  }))
}
