/** The `directories` of a container: what is in each, and where it is on this node. */
import { existsSync } from 'node:fs'
import { join, posix } from 'node:path'
import type { DockerSpec } from '../../../protocol/records/job/docker.ts'
import type { DirectorySpec } from '../../../protocol/records/job/mount.ts'
import { type PlacedTask, textFiller } from '../../tasks/runtime/environment.ts'
import { RuntimeFailure, type VolumeMount } from '../../tasks/runtime/runtime.ts'
import { filesOf } from './bundles.ts'
import { type DirectoryContent, writeDirectory } from './mounted-directory.ts'

/** Writes them below `root`, and returns what the container mounts. Throws a RuntimeFailure if a file is missing. */
export function prepareDirectories(root: string, placed: PlacedTask): VolumeMount[] {
  return (placed.task.docker?.directories ?? []).map((directory, i) => {
    const { target, subPath = '' } = directory
    writeDirectory(join(root, String(i)), contentOf(directory, placed))
    const source = join(root, String(i), subPath)
    if (existsSync(source)) return { source, target, readOnly: true }
    const message = `there is no file ${subPath} for ${target}: add it, or change subPath`
    throw new RuntimeFailure('bundle-refused', message, true)
  })
}

/** Brings those up to date that follow changes. A task that has just ended has none any more. */
export function updateDirectories(root: string, placed: PlacedTask): void {
  placed.task.docker?.directories?.forEach((directory, i) => {
    if (directory.subPath === undefined && existsSync(root))
      writeDirectory(join(root, String(i)), contentOf(directory, placed))
  })
}

function contentOf(directory: DirectorySpec, placed: PlacedTask): DirectoryContent {
  return {
    files: filesOf(directory, placed.bundles ?? {}, textFiller(placed), placed.values),
    group: directory.group,
    user: directory.user,
    mountPoints: mountsWithin(directory, placed.task.docker!),
  }
}

function mountsWithin({ target, subPath = '' }: DirectorySpec, docker: DockerSpec) {
  const { directories = [], volumes = [], mounts, tmpfs = [] } = docker
  return [...directories, ...volumes, ...mounts, ...tmpfs].flatMap((other) => {
    const path = posix.relative(target, other.target)
    const isFile = 'files' in other && other.subPath !== undefined
    return path === '' || path.startsWith('..') ? [] : [{ path: join(subPath, path), isFile }]
  })
}
