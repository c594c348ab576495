/** Reads which single files a release has, from its `SHA256SUMS`. */

export interface ReleaseFile {
  readonly version: string
  readonly arch: string
  readonly name: string
  readonly sha256: string
}

export const sumsName = 'SHA256SUMS'

const line = /^([0-9a-f]{64}) [ *](starling-([\w.-]+)-linux-([a-z0-9]+)\.run)\r?$/gm

/** People also name one of the files of a release, where its directory is meant. */
export function releaseDirectory(from: string): string {
  return (
    from.replace(/(^|\/)(SHA256SUMS|[^/]+\.(run|deb|rpm))$/, '').replace(/(?<=^\/|[^/])\/+$/, '') ||
    '.'
  )
}

/** Returns the files of the version, or the words that say why there are none. */
export function filesIn(sums: string, version: string): ReleaseFile[] | string {
  const all = [...sums.matchAll(line)].map(([, sha256, name, version, arch]) => {
    return { sha256, name, version, arch } as ReleaseFile
  })
  const files = all.filter((file) => file.version === version)
  if (files.length > 0) return files
  const others = [...new Set(all.map((file) => file.version))]
  return others.length > 0
    ? `is the release ${others.join(' and ')}, and not ${version}`
    : `lists no starling-${version}-linux-ARCH.run, which deb and rpm installations need too`
}
