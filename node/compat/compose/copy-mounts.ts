/** The fields of a job for a path that travels with it: a mounted artifact, and a secret for each private file. */
import { createHash } from 'node:crypto'
import { basename, join, posix, relative } from 'node:path'
import { pruned, toName } from '../shared/values.ts'
import { type Copy, type PrivateFile, privateKey, topName } from './copy-archive.ts'
import type { Project } from './project/project.ts'
import { ownFolder } from './stack.ts'

export interface MountedCopy {
  readonly source: string
  readonly target: string
  readonly copy: Copy
}

export function artifactsOf({ target, copy: { archive, owner } }: MountedCopy): object[] {
  if (archive === undefined) return []
  const mount = pruned({ subPath: topName, owner })
  return [{ sha256: archive.sha256, unpack: true, destination: target, mount }]
}

export function directoriesOf({ source, target, copy }: MountedCopy, project: Project): object[] {
  return copy.secrets.map((file) => {
    const { path, mode, uid, gid } = file
    const isForAll = (mode & 0o004) !== 0
    return pruned({
      target: posix.join(target, path),
      subPath: privateKey,
      files: [{ secret: secretNameOf(source, file, project), key: privateKey, mode }],
      user: isForAll || uid === 0 ? undefined : uid,
      group: isForAll || (mode & 0o040) === 0 ? undefined : gid,
    })
  })
}

export function secretsOf(
  { source, copy }: MountedCopy,
  project: Project,
): (readonly [name: string, value: string])[] {
  return copy.secrets.map((file) => [secretNameOf(source, file, project), file.value])
}

/** It depends only on the path within the project, since a digest of a short secret would give it away. */
function secretNameOf(source: string, { path }: PrivateFile, project: Project): string {
  const within = relative(project.directory, join(source, path))
  const digest = createHash('sha256').update(within).digest('hex').slice(0, 8)
  return `${ownFolder(project)}/${toName(`${toName(basename(within)).slice(0, 24)}-${digest}`)}`
}
