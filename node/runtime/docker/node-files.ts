/** Puts files that the node keeps into a container that has not started yet, in the form that an engine takes. */
import { mkdtemp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type Docker from 'dockerode'
import { passOn } from '../../base/pass-on.ts'
import { shareFiles } from '../../files/share.ts'
import { startFiles } from '../files.ts'
import type { NodeFile } from '../runtime.ts'
import { ask, inspect } from './engine/engine.ts'

/** 10 GB at 20 MB/s. */
const putTimeoutMs = 10 * 60_000

/** They go into the working directory of the container. `directory` is where they are put together. */
export async function putNodeFiles(
  docker: Docker,
  container: string,
  files: readonly NodeFile[],
  directory: string,
): Promise<void> {
  if (files.length === 0) return
  const { WorkingDir, User = '' } = (await inspect(docker, container))!.Config
  const together = await mkdtemp(join(directory, 'container-files-'))
  try {
    for (const { path, place } of files)
      await shareFiles(path, { directory: together, place }, undefined)
    const packed = startFiles({ do: 'pack', path: '.', user: null }, together)
    packed.stdin.end()
    const readdressing = { do: 'readdress', user: null, directory, name: null } as const
    const sent = startFiles({ ...readdressing, owner: ownerOf(User) }, '/')
    const passed = passOn(packed.stdout, sent.stdin)
    const options = { path: WorkingDir || '/', noOverwriteDirNonDir: '1' }
    const put = docker.getContainer(container).putArchive(sent.stdout, options)
    await ask('create-failed', put, putTimeoutMs)
    await Promise.all([packed.report, sent.report, passed])
  } finally {
    await rm(together, { recursive: true, force: true })
  }
}

/** Only the image knows the number of a user that has a name. That one may read the files. */
function ownerOf(user: string) {
  const [, uid = 0, gid = 0] = /^(\d+)(?::(\d+))?$/.exec(user) ?? []
  return { uid: Number(uid), gid: Number(gid) }
}
