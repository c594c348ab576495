/** Seeded file operations in a directory, and a description of all that a restore must preserve. */
import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import * as fs from 'node:fs'

/** Paths are Latin-1, so they can have any bytes. Few names are common, so that paths are often reused. */
const commonNames = ['a', 'b', 'c', 'd']
const oddNames = [
  'a ',
  'a\nb',
  '-x',
  '*',
  '[a]',
  'a\\b',
  '\xff\xfe',
  '\xc3\xa4',
  'a=b',
  'l'.repeat(200),
]
const expectedErrors = ['ENOENT', 'EEXIST', 'ENOTDIR', 'EISDIR', 'EINVAL', 'ENOTEMPTY']
const sparseBytes = 2 ** 20
const isRoot = process.getuid!() === 0

const raw = (path: string): Buffer => Buffer.from(path, 'latin1')

function walk(path: string): [string, fs.BigIntStats][] {
  const stats = fs.lstatSync(raw(path), { bigint: true })
  const names = stats.isDirectory() ? fs.readdirSync(raw(path), 'latin1').sort() : []
  return [[path, stats], ...names.flatMap((name) => walk(`${path}/${name}`))]
}

function remove(path: string): void {
  if (!fs.lstatSync(raw(path), { throwIfNoEntry: false })) return
  for (const [each, stats] of walk(path).reverse())
    if (stats.isDirectory()) fs.rmdirSync(raw(each))
    else fs.unlinkSync(raw(each))
}

/** Returns one line for each path. */
export function describeTree(root: string): string[] {
  const firstPaths = new Map<bigint, string>()
  return walk(root).map(([path, stats]) => {
    const name = path.slice(root.length)
    if (!firstPaths.has(stats.ino)) firstPaths.set(stats.ino, name)
    return JSON.stringify({
      name,
      mode: stats.mode.toString(8),
      owner: `${stats.uid}:${stats.gid}`,
      mtime: String(stats.mtimeNs),
      content: stats.isFile() ? hash('sha1', fs.readFileSync(raw(path))) : undefined,
      target: stats.isSymbolicLink() ? fs.readlinkSync(raw(path), 'latin1') : undefined,
      isSparse: stats.size >= sparseBytes && stats.blocks * 1024n < stats.size,
      sameAs: firstPaths.get(stats.ino),
    })
  })
}

export class FileOperations {
  readonly #root: string
  readonly #seed: number
  #draws = 0

  /** It also uses paths that begin with `root` and a dot. */
  constructor(root: string, seed: number) {
    this.#root = root
    this.#seed = seed
    for (let i = 0; i < 18; i++) this.#try(i < 7 ? this.#all.mkdir! : this.#all.create!)
  }

  below(bound: number): number {
    return hash('sha1', `${this.#seed} ${this.#draws++}`, 'buffer').readUInt32BE() % bound
  }

  run(count: number): void {
    for (let i = 0; i < count; i++) this.#try(this.#pick(Object.values(this.#all)))
  }

  readonly #all: { readonly [name: string]: () => void } = {
    mkdir: () => fs.mkdirSync(raw(this.#freed())),
    create: () => {
      const path = raw(this.#freed())
      fs.writeFileSync(path, this.#text())
      fs.utimesSync(path, 1000, 1000)
    },
    editWithSameSizeAndTime: () => {
      const path = raw(this.#existing('isFile'))
      fs.writeFileSync(path, this.#text(), { flag: 'r+' })
      fs.utimesSync(path, 1000, 1000)
    },
    append: () => fs.appendFileSync(raw(this.#existing('isFile')), this.#text().repeat(300)),
    truncate: () => fs.truncateSync(raw(this.#existing('isFile')), this.below(600)),
    addHole: () => fs.truncateSync(raw(this.#existing('isFile')), sparseBytes + this.below(9000)),
    remove: () => remove(this.#existing()),
    rename: () => this.#replace(this.#existing(), this.#anyPath()),
    renameDirectory: () => this.#replace(this.#existing('isDirectory'), this.#anyPath()),
    replaceDirectory: () =>
      this.#replace(this.#existing('isDirectory'), this.#existing('isDirectory')),
    swap: () => {
      const [one, other] = [this.#existing('isDirectory'), this.#existing()]
      if (one.startsWith(other) || other.startsWith(one)) return
      fs.renameSync(raw(one), `${this.#root}.swapped`)
      fs.renameSync(raw(other), raw(one))
      fs.renameSync(`${this.#root}.swapped`, raw(other))
    },
    moveOut: () => this.#replace(this.#existing('isDirectory'), `${this.#root}.outside`),
    moveIn: () => this.#replace(`${this.#root}.outside`, this.#anyPath()),
    hardLink: () => fs.linkSync(raw(this.#existing('isFile')), raw(this.#freed())),
    symlink: () =>
      fs.symlinkSync(raw(this.#pick(['', '../', '/missing/']) + this.#name()), raw(this.#freed())),
    fifo: () => {
      execFileSync('mkfifo', [`${this.#root}.fifo`])
      this.#replace(`${this.#root}.fifo`, this.#anyPath())
    },
    chmod: () => {
      const path = this.#existing(this.#pick(['isFile', 'isDirectory']))
      fs.chmodSync(raw(path), this.below(0o10000) | (isRoot ? 0 : 0o700))
    },
    chown: () => {
      if (isRoot) fs.lchownSync(raw(this.#existing()), this.below(4_000_000), this.below(70_000))
    },
  }

  #try(operation: () => void): void {
    try {
      operation()
    } catch (error) {
      if (!expectedErrors.includes((error as NodeJS.ErrnoException).code!)) throw error
    }
  }

  /** The target may be a parent of the source. */
  #replace(source: string, target: string): void {
    if (target.startsWith(`${source}/`)) return
    const aside = `${this.#root}.moved`
    remove(aside)
    fs.renameSync(raw(source), aside)
    remove(target)
    fs.renameSync(aside, raw(target))
  }

  #existing(kind?: 'isFile' | 'isDirectory'): string {
    const found = walk(this.#root).filter(([, stats], i) => i > 0 && (!kind || stats[kind]()))
    return found.length > 0 ? this.#pick(found)[0] : `${this.#root}/missing/file`
  }

  #anyPath(): string {
    const [parent] = this.#pick(walk(this.#root).filter(([, stats]) => stats.isDirectory()))
    return `${parent}/${this.#name()}`
  }

  #freed(): string {
    const path = this.#anyPath()
    if (this.below(4) === 0 || !fs.lstatSync(raw(path), { throwIfNoEntry: false })?.isDirectory())
      remove(path)
    return path
  }

  #name(): string {
    return this.#pick(this.below(4) === 0 ? oddNames : commonNames)
  }

  #text(): string {
    return String(1e8 + this.below(1e8))
  }

  #pick<const T>(items: readonly T[]): T {
    return items[this.below(items.length)]!
  }
}
