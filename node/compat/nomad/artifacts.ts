/** The `artifact` blocks of a task. */
import { posix } from 'node:path'
import { autoChecksum, isArchiveName } from '../../../protocol/records/job/artifact.ts'
import type { Field } from '../shared/field.ts'
import { block, blocks } from './blocks.ts'
import { fixedText, type TaskPlace } from './runtime-values.ts'
import { innerPathOf } from './task-directory.ts'

export interface TaskArtifact {
  readonly field: Field
  readonly source: string
  readonly sha256: string | undefined
  /** Of the file, or of the directory into which it is unpacked. As `innerPathOf` returns it. */
  readonly path: string
  readonly isUnpacked: boolean
}

export function artifactsOf(task: Field, place: TaskPlace): TaskArtifact[] {
  return blocks(task, 'artifact').map((field) => {
    const written = fixedText(field.get('source') ?? field, place).replace(/^https?::/, '')
    const [address = '', query = ''] = written.split(/\?(.*)/s)
    // Nomad takes these out of the URL.
    const pairs = query.split('&').filter(Boolean)
    const option = (name: string): string | undefined =>
      block(field, 'options')?.get(name)?.text() ??
      new URLSearchParams(query).get(name) ??
      undefined
    const rest = pairs.filter((pair) => !/^(checksum|archive|filename)=/.test(pair)).join('&')
    const checksum = option('checksum')?.toLowerCase()
    const sha256 =
      checksum === undefined ? autoChecksum : /^(?:sha256:)?([0-9a-f]{64})$/.exec(checksum)?.[1]
    if (!/^https?:\/\//.test(address) || /\.git$|[^:]\/\//.test(address))
      field.remark(
        'Starling downloads whole files by HTTP. Write the URL of an archive, or use `starling push`.',
        true,
      )
    else if (sha256 === undefined)
      field.remark(
        'Starling verifies only a SHA-256. Check the file, and let `starling lock FILE` add that.',
        true,
      )
    else if (sha256 === autoChecksum)
      field.remark(
        'Each `starling run` downloads this file and pins its checksum, so restarts get the same contents. ' +
          '`starling lock FILE` pins it for good.',
      )
    for (const name of ['headers', 'insecure'])
      if (field.get(name) && field.get(name)!.value !== 'false')
        field
          .get(name)!
          .refuse('A download cannot have this. Upload the file with `starling push`.')
    const name = option('filename') ?? posix.basename(address)
    const archive = option('archive')
    const isUnpacked = archive === undefined ? isPacked(address) : archive !== 'false'
    if (
      isUnpacked &&
      /^(gz|bz2|xz|zst)$/.test(archive ?? /(?<!\.tar)\.(\w+)$/.exec(address)?.[1] ?? '')
    )
      field.remark('Starling unpacks archives, but no single compressed file.', true)
    const destination = field.get('destination')
    const directory = destination ? innerPathOf(destination, place) : 'local'
    const isNamed = field.get('mode')?.oneOf('any', 'file', 'dir') === 'file'
    const path = isUnpacked || isNamed ? directory : posix.join(directory, name)
    return { field, source: rest === '' ? address : `${address}?${rest}`, sha256, path, isUnpacked }
  })
}

/** Nomad leaves the packages of Python and conda as they are. */
function isPacked(address: string): boolean {
  return (
    /\.(gz|bz2|xz|zst|tbz2)$/.test(address) ||
    (isArchiveName(address) && !/\.(whl|conda)$/.test(address))
  )
}

export function artifactAt({ source, sha256, isUnpacked }: TaskArtifact, path: string) {
  const isUsual = isUnpacked === isArchiveName(source)
  return {
    source,
    sha256,
    ...(!isUsual && { unpack: isUnpacked }),
    destination: isUnpacked ? `${path}/` : path,
  }
}
