/** The forms of an artifact that only a job file has. The CLI resolves them before it submits the job. */
import { autoChecksum } from '../records/job/artifact.ts'

/** `auto`, optionally with a digest of another algorithm that the file has to match. */
export const autoPattern = new RegExp(
  `^${autoChecksum}(?::(md5:[0-9a-f]{32}|sha1:[0-9a-f]{40}|sha512:[0-9a-f]{128}))?$`,
)

/** `git+URL#REF:DIRECTORY`. Neither the host nor the ref can pass for an option of a program. */
export const gitPattern =
  /^git\+((?:https?|ssh|git):\/\/[^\s#-][^\s#]{0,2000})(?:#(\w[\w./+-]{0,255})?(?::([^\s:][^\n:]{0,1023}))?)?$/

export function isAuto(sha256: unknown): sha256 is string {
  return typeof sha256 === 'string' && autoPattern.test(sha256)
}

/** Returns a digest such as `md5:…`, if the field names one. */
export function expectedBy(sha256: string | undefined): string | undefined {
  return autoPattern.exec(sha256 ?? '')?.[1]
}

export interface GitSource {
  readonly url: string
  readonly ref: string
  /** It is empty for the whole repository. */
  readonly directory: string
}

export function gitSourceOf(source: unknown): GitSource | undefined {
  const [, url, ref = 'HEAD', directory = ''] =
    (typeof source === 'string' && gitPattern.exec(source)) || []
  return url === undefined ? undefined : { url, ref, directory }
}

/** Returns the artifact as it is submitted. A repository becomes an uploaded archive, which has no source. */
export function pinnedTo(
  artifact: { readonly [field: string]: unknown },
  sha256: string,
): { readonly [field: string]: unknown } {
  const { source, ...rest } = artifact
  return gitSourceOf(source) ? { unpack: true, ...rest, sha256 } : { ...artifact, sha256 }
}
