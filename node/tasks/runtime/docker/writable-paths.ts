/** Finds the directories of this machine that a container fills. */

import { readFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import type Docker from 'dockerode'
import { inspect, isLocal } from './engine/engine.ts'
import { resultsIn } from './result-file.ts'

export async function writablePaths(
  docker: Docker,
  container: string,
  dataDir: string,
): Promise<string[]> {
  const found = isLocal(docker) ? await inspect(docker, container) : undefined
  if (found === undefined) return []
  const { GraphDriver, LogPath, Mounts, State } = found
  const layer = (GraphDriver?.Data as { UpperDir?: string } | undefined)?.UpperDir
  const paths = [
    layer ?? (await mountedLayer(State.Pid)),
    LogPath?.includes(`/${found.Id}/`) ? dirname(LogPath) : undefined,
    ...Mounts.map(({ Source }) => dirname(Source ?? '')).filter(
      (path) => dirname(path) === resultsIn(dataDir),
    ),
    ...Mounts.filter(({ Type, RW }) => Type === 'volume' && RW).map(({ Source }) => Source),
  ]
  return paths.filter((path): path is string => path?.startsWith('/') === true)
}

/** With the containerd image store, the engine does not name the layer. */
async function mountedLayer(pid: number): Promise<string | undefined> {
  const mounts = await readFile(`/proc/${pid}/mounts`, 'utf8').catch(() => '')
  return /^\S+ \/ overlay \S*\bupperdir=([^,\s]+)/m.exec(mounts)?.[1]
}
