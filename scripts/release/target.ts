/** What all parts of a release need to know about the version and the architecture that is being packed. */
import { type ExecFileSyncOptions, execFileSync } from 'node:child_process'

/** Debian, nfpm and Docker use the name in `debian`. `node` is the checksum of the package of Node.js at npm. */
export const architectures = {
  x64: {
    debian: 'amd64',
    node: 'sha512-82fwYN3CqtVzekJVN9X42nvUc15qwR7kfgT0+njmxH/edUbwyqicOE+8pZ0CMxFqb1lZRi6kUjpoN7JQ5fkmLQ==',
  },
  arm64: {
    debian: 'arm64',
    node: 'sha512-NK7EaNKQmgpHGI3bk48eZsXdgLUlg5Bj3kFw0xZqdDcNnZqlIZzcmUeR9NmMTIanFSIpVzrcTi9zOzfdFoyxFQ==',
  },
}

export const nodeVersion = '26.15.1'

export interface Target {
  readonly version: string
  readonly arch: keyof typeof architectures
  readonly maintainer: string
  /** The time of the commit, which all packed files get. */
  readonly time: Date
  /** A directory that is removed afterwards. */
  readonly work: string
  /** The directory with the files of the version, which each format holds in the same layout. */
  readonly tree: string
  /** The path of the files that are made, without their endings. */
  readonly stem: string
}

/** Returns what the program prints, which may be 64 MiB. Throws if it fails. */
export function run(program: string, words: string[], options: ExecFileSyncOptions = {}): string {
  const stdio = ['ignore', 'pipe', 'inherit'] as ['ignore', 'pipe', 'inherit']
  return String(execFileSync(program, words, { stdio, maxBuffer: 2 ** 26, ...options }))
}

/** Packs a directory so that the same files give the same bytes. The ending of `file` chooses the compression. */
export function archive(directory: string, file: string, time: Date): void {
  const same = [
    '--sort=name',
    '--owner=0',
    '--group=0',
    '--numeric-owner',
    `--mtime=${time.toISOString()}`,
  ]
  run('tar', ['--create', '--auto-compress', ...same, '--file', file, '-C', directory, '.'])
}
