/** The `artifact` blocks of a task. */
import { posix } from 'node:path'
import { gitSourceOf, isAuto } from '../../../protocol/input/artifact-forms.ts'
import { autoChecksum, isArchiveName } from '../../../protocol/records/job/artifact.ts'
import type { Field } from '../shared/field.ts'
import { block, blocks } from './blocks.ts'
import { toGitSource } from './git-source.ts'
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

type Options = (name: string) => string | undefined

export function artifactsOf(task: Field, place: TaskPlace): TaskArtifact[] {
  return blocks(task, 'artifact').map((field) => {
    const written = fixedText(field.get('source') ?? field, place).replace(/^https?::/, '')
    const [address = '', query = ''] = written.split(/\?(.*)/s)
    const option: Options = (name) => {
      const given = block(field, 'options')?.get(name)
      return given ? fixedText(given, place) : (new URLSearchParams(query).get(name) ?? undefined)
    }
    for (const name of ['headers', 'insecure'])
      if (field.get(name) && field.get(name)!.value !== 'false')
        field
          .get(name)!
          .refuse('A download cannot have this. Upload the file with `starling push`.')
    const destination = field.get('destination')
    const directory = destination ? innerPathOf(destination, place) : 'local'
    const isNamed = field.get('mode')?.oneOf('any', 'file', 'dir') === 'file'
    const source = toGitSource(address, () => option('ref'))
    if (source !== undefined) {
      checkRepository(field, source, option, isNamed)
      return { field, source, sha256: autoChecksum, path: directory, isUnpacked: true }
    }
    const sha256 = checksumOf(option('checksum'))
    checkDownload(field, address, sha256)
    // Nomad takes these out of the URL.
    const pairs = query.split('&').filter(Boolean)
    const rest = pairs.filter((pair) => !/^(checksum|archive|filename)=/.test(pair)).join('&')
    const name = option('filename') ?? posix.basename(address)
    const archive = option('archive')
    const isUnpacked = archive === undefined ? isPacked(address) : archive !== 'false'
    if (
      isUnpacked &&
      /^(gz|bz2|xz|zst)$/.test(archive ?? /(?<!\.tar)\.(\w+)$/.exec(address)?.[1] ?? '')
    )
      field.remark('Starling unpacks archives, but no single compressed file.', true)
    const path = isUnpacked || isNamed ? directory : posix.join(directory, name)
    return { field, source: rest === '' ? address : `${address}?${rest}`, sha256, path, isUnpacked }
  })
}

/** Without the name of an algorithm, Nomad goes by the length. */
const algorithms = new Map([
  [32, 'md5'],
  [40, 'sha1'],
  [64, 'sha256'],
  [128, 'sha512'],
])

/** Returns the field `sha256`, or undefined if the checksum is in a file or has a wrong form. */
function checksumOf(written: string | undefined): string | undefined {
  if (written === undefined) return autoChecksum
  const [, named, digest = ''] = /^(?:(\w+):)?([0-9a-f]+)$/.exec(written.toLowerCase()) ?? []
  const algorithm = algorithms.get(digest.length)
  if (algorithm === undefined || (named ?? algorithm) !== algorithm) return undefined
  return algorithm === 'sha256' ? digest : `${autoChecksum}:${algorithm}:${digest}`
}

function checkDownload(field: Field, address: string, sha256: string | undefined): void {
  if (!/^https?:\/\//.test(address) || /\.git$|[^:]\/\//.test(address))
    field.remark(
      'Starling gets only whole files by HTTP, and git repositories. Write such a URL, or use `starling push`.',
      true,
    )
  else if (sha256 === undefined)
    field.remark(
      'This is no MD5, SHA-1, SHA-256 or SHA-512. Check the file, and let `starling lock FILE` add its checksum.',
      true,
    )
  else if (isAuto(sha256))
    field.remark(
      'Each `starling run` downloads this file and pins its checksum, so restarts get the same contents. ' +
        '`starling lock FILE` pins it for good.',
    )
}

function checkRepository(field: Field, source: string, option: Options, isFile: boolean): void {
  // The task gets no history, however deep it is.
  option('depth')
  if (option('sshkey') !== undefined)
    field.remark('The key is left out. Git uses the SSH keys of whoever runs `starling run`.')
  if (isFile || source.includes('*') || gitSourceOf(source) === undefined)
    field.remark('Starling takes one directory of a repository. Write git+URL#REF:DIRECTORY.', true)
  else
    field.remark(
      'Each `starling run` fetches this repository and uploads its files, so restarts get the same contents. The ' +
        'task gets no .git, and `run` refuses a directory with submodules.',
    )
}

/** Nomad leaves the packages of Python and conda as they are. */
function isPacked(address: string): boolean {
  return (
    /\.(gz|bz2|xz|zst|tbz2)$/.test(address) ||
    (isArchiveName(address) && !/\.(whl|conda)$/.test(address))
  )
}

export function artifactAt({ source, sha256, isUnpacked }: TaskArtifact, path: string) {
  const isUsual = gitSourceOf(source) !== undefined || isUnpacked === isArchiveName(source)
  return {
    source,
    sha256,
    ...(!isUsual && { unpack: isUnpacked }),
    destination: isUnpacked ? `${path}/` : path,
  }
}
