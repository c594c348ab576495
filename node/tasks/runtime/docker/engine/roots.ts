/** Finds the directories in which a local engine keeps containers and images. */
import { readFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { EngineInfo } from './answers.ts'

/** The containerd image store is below containerd's own root. The engine neither moves nor reports that. */
export async function rootsOf(
  info: EngineInfo,
  systemConfig = '/etc/containerd/config.toml',
): Promise<string[]> {
  const own = info.DockerRootDir ?? ''
  if (!info.DriverStatus?.flat().includes('io.containerd.snapshotter.v1')) return [own]
  // An engine that starts its own containerd writes the settings beside that socket.
  const managed = join(
    dirname(info.Containerd?.Address ?? '/run/docker/containerd/containerd.sock'),
    'containerd.toml',
  )
  const config = await readFile(managed, 'utf8')
    .catch(() => readFile(systemConfig, 'utf8'))
    .catch(() => '')
  return [own, rootIn(config) ?? '/var/lib/containerd']
}

/** Plugins have settings of the same name, so only the lines before the first table count. */
export function rootIn(config: string): string | undefined {
  const lines = config.split('\n').map((line) => line.trim())
  const first = lines.find((line) => /^(\[|root\s*=)/.test(line))
  return /^root\s*=\s*["']([^"']+)["']/.exec(first ?? '')?.[1]
}
