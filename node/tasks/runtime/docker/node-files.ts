/** Puts files that the node keeps into a container that has not started yet, in the form that an engine takes. */
import { mkdtemp, rm } from 'node:fs/promises'
import { isAbsolute, join } from 'node:path'
import type Docker from 'dockerode'
import { plainPathOf } from '../../../../protocol/records/job/file.ts'
import { shareFiles } from '../../../base/archive/share.ts'
import { passOn } from '../../../base/pass-on.ts'
import { startFiles } from '../files.ts'
import type { NodeFile } from '../runtime.ts'
import { ask, inspect } from './engine/engine.ts'

/** 10 GB at 20 MB/s. */
const putTimeoutMs = 10 * 60_000
const only = 'only'

/**
 * They go into the working directory of the container, unless their place is absolute. `directory` is where they are
 * put together.
 */
export async function putNodeFiles(
  docker: Docker,
  container: string,
  files: readonly NodeFile[],
  directory: string,
): Promise<void> {
  if (files.length === 0) return
  const { WorkingDir, User = '' } = (await inspect(docker, container))!.Config
  const put = async (some: readonly NodeFile[], name: string | null, into: string) => {
    const together = await mkdtemp(join(directory, 'container-files-'))
    try {
      for (const { path, place } of some)
        await shareFiles(path, { directory: together, place }, undefined)
      const packed = startFiles({ do: 'pack', path: name ? only : '.', user: null }, together)
      packed.stdin.end()
      const readdressing = { do: 'readdress', user: null, directory, name } as const
      const sent = startFiles({ ...readdressing, owner: ownerOf(User) }, '/')
      const passed = passOn(packed.stdout, sent.stdin)
      const options = { path: into, noOverwriteDirNonDir: '1' }
      const answer = docker.getContainer(container).putArchive(sent.stdout, options)
      await ask('create-failed', answer, putTimeoutMs)
      await Promise.all([packed.report, sent.report, passed])
    } finally {
      await rm(together, { recursive: true, force: true })
    }
  }
  const relative = files.filter(({ place }) => !isAbsolute(place))
  if (relative.length > 0) await put(relative, null, WorkingDir || '/')
  // Each of these is an archive of its own, so that the directories above it keep their owners.
  for (const { path, place } of files.filter((each) => isAbsolute(each.place)))
    await put([{ path, place: only }], plainPathOf(place), '/')
}

/** Only the image knows the number of a user that has a name. That one may read the files. */
function ownerOf(user: string) {
  const [, uid = 0, gid = 0] = /^(\d+)(?::(\d+))?$/.exec(user) ?? []
  return { uid: Number(uid), gid: Number(gid) }
}
