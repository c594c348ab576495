/**
 * Writes a directory that a container mounts, so that all of its files change at once. The layout is that of
 * Kubernetes, because programs that reload their settings watch for `..data`:
 * ```
 * ..3f2a9c0b17de/server.conf      one version of the files, named by its digest
 * ..data → ..3f2a9c0b17de         renaming this link brings the next version
 * server.conf → ..data/server.conf
 * ```
 * The container can only read the directory, so no link in it is anybody else's.
 */
import { createHash } from 'node:crypto'
import * as fs from 'node:fs'
import { dirname, join } from 'node:path'
import type { MountedFile } from './bundles.ts'

const present = '..data'

export interface DirectoryContent {
  readonly files: ReadonlyMap<string, MountedFile>
  /** It may read all files. */
  readonly group?: number | undefined
  /** It owns all files. */
  readonly user?: number | undefined
  /** Where other mounts go. The engine cannot make these places in a directory that is read-only. */
  readonly mountPoints: readonly { readonly path: string; readonly isFile: boolean }[]
}

/** It is synchronous, since the directory is in memory, and two writes to it must not mix. */
export function writeDirectory(directory: string, content: DirectoryContent): void {
  const version = `..${digestOf(content)}`
  const link = join(directory, present)
  const before = isThere(link) ? fs.readlinkSync(link) : undefined
  if (before === version) return
  makeDirectory(directory)
  writeVersion(join(directory, version), content)
  fs.rmSync(`${link}_tmp`, { force: true })
  fs.symlinkSync(version, `${link}_tmp`)
  fs.renameSync(`${link}_tmp`, link)
  linkNames(directory, version)
  for (const { path, isFile } of content.mountPoints) makeMountPoint(join(directory, path), isFile)
  if (before !== undefined) fs.rmSync(join(directory, before), { recursive: true, force: true })
}

function digestOf({ files }: DirectoryContent): string {
  const hash = createHash('sha256')
  for (const [path, { content, mode }] of files)
    hash.update(JSON.stringify([path, mode, content.length])).update(content)
  return hash.digest('hex').slice(0, 16)
}

function writeVersion(directory: string, { files, group, user }: DirectoryContent): void {
  fs.rmSync(directory, { recursive: true, force: true })
  makeDirectory(directory)
  // An agent that is not root cannot give its files away. The container then reads them as anybody.
  const isRoot = process.getuid!() === 0
  const readers = isRoot ? (group === undefined ? 0 : 0o440) : 0o444
  for (const [path, { content, mode }] of files) {
    const file = join(directory, path)
    makeDirectory(dirname(file))
    fs.writeFileSync(file, content, { mode: 0o600 })
    if (isRoot && (group ?? user) !== undefined) fs.chownSync(file, user ?? 0, group ?? 0)
    fs.chmodSync(file, mode | readers)
  }
}

function linkNames(directory: string, version: string): void {
  const names = fs.readdirSync(join(directory, version))
  for (const entry of fs.readdirSync(directory, { withFileTypes: true }))
    if (entry.isSymbolicLink() && entry.name !== present && !names.includes(entry.name))
      fs.rmSync(join(directory, entry.name))
  for (const name of names)
    if (!isThere(join(directory, name))) fs.symlinkSync(join(present, name), join(directory, name))
}

function makeMountPoint(path: string, isFile: boolean): void {
  if (isThere(path)) return
  makeDirectory(isFile ? dirname(path) : path)
  if (isFile) fs.writeFileSync(path, '')
}

/** Every user of the container may enter it, whatever the umask of the agent is. */
function makeDirectory(path: string): void {
  if (fs.existsSync(path)) return
  makeDirectory(dirname(path))
  fs.mkdirSync(path)
  fs.chmodSync(path, 0o755)
}

function isThere(path: string): boolean {
  return fs.lstatSync(path, { throwIfNoEntry: false }) !== undefined
}
