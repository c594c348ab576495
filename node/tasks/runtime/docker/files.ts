/**
 * Copies files from and to a container, by the engine, so that its image needs no program for that. The engine may read
 * and write all files of the container, whatever the user of the task may.
 */
import { once } from 'node:events'
import { stat } from 'node:fs/promises'
import { posix } from 'node:path'
import type { Readable } from 'node:stream'
import type Docker from 'dockerode'
import type { Owner } from '../../../base/archive/readdress.ts'
import type { FilesReport } from '../../../base/archive/task.ts'
import { passOn } from '../../../base/pass-on.ts'
import {
  type CopyFrom,
  type CopyTo,
  readWhileRunning,
  startFiles,
  writeWhileRunning,
} from '../files.ts'
import { RuntimeFailure } from '../runtime.ts'
import { inspect } from './engine/engine.ts'
import { engineFailure, statusOf } from './engine/failure.ts'
import type { KnownContainer } from './known-containers.ts'

export async function* copyFrom(
  docker: Docker,
  known: KnownContainer,
  { path: given, onReport }: CopyFrom,
): AsyncGenerator<Uint8Array> {
  const path = pathIn(await inspect(docker, known.id), given)
  const container = docker.getContainer(known.id)
  const archive = await container.getArchive({ path }).catch((error) => refuse(error, given))
  yield* readWhileRunning(known.ref, known, archive as Readable)
  onReport({ leftOut: 0, left: [] })
}

/** The archive is kept in `directory` until it is complete, since the engine would leave half a file behind. */
export async function copyTo(
  docker: Docker,
  known: KnownContainer,
  { path: given, as, archive }: CopyTo,
  directory: string,
): Promise<FilesReport> {
  const container = docker.getContainer(known.id)
  const found = await inspect(docker, known.id)
  const path = pathIn(found, given)
  const isDirectory = await container.infoArchive({ path: `${path}/.` }).then(
    () => true,
    (error) => statusOf(error) === undefined && refuse(error, given),
  )
  if (as === 'into' && !isDirectory)
    throw new RuntimeFailure('file-missing', `${given} is not a directory in the container`, true)
  const name = isDirectory ? null : `${posix.basename(path)}${path.endsWith('/') ? '/' : ''}`
  const owner = await ownerIn(found, known)
  const task = { do: 'readdress', user: null, directory, name, owner } as const
  const { child, stdin, stdout, report } = startFiles(task, '/')
  // The end of its input would look like that of the archive.
  const end = () => child.kill('SIGKILL')
  passOn(archive, stdin).catch(end)
  const put = async () => {
    // This is told at the end, too, if nothing has come.
    await once(stdout, 'readable')
    if (stdout.readableLength === 0) return await report
    const options = { path: isDirectory ? path : posix.dirname(path), noOverwriteDirNonDir: '1' }
    await container.putArchive(stdout, options).catch((error) => refuse(error, given))
    return await report
  }
  return await writeWhileRunning(known.ref, known, put(), end)
}

type Found = Docker.ContainerInspectInfo | undefined

function pathIn(found: Found, path: string): string {
  return path.startsWith('/') ? path : `${found?.Config.WorkingDir || '/'}/${path}`
}

/** The user of the task, as for a process. Only the image knows the number of one that has a name. */
async function ownerIn(found: Found, { process }: KnownContainer): Promise<Owner> {
  const { User = '' } = found?.Config ?? {}
  const [, uid, gid = 0] = /^(\d+)(?::(\d+))?$/.exec(User) ?? []
  if (uid !== undefined) return { uid: Number(uid), gid: Number(gid) }
  const running = User !== '' && process && (await stat(`/proc/${process.pid}`).catch(() => null))
  return running ? { uid: running.uid, gid: running.gid } : { uid: 0, gid: 0 }
}

function refuse(error: unknown, path: string): never {
  const { message, code } = engineFailure(error, 'copy-impossible')
  if (statusOf(error) === 404)
    throw new RuntimeFailure(
      'file-missing',
      `${path}: there is no such file in the container`,
      true,
    )
  const isRefused = /read-only|permission denied/.test(message)
  throw new RuntimeFailure(isRefused ? 'file-refused' : code, `${path}: ${message}`, false)
}
