/** The log files of one container, with the names and the format that a kubelet's have. */
import { appendFile, chmod, mkdir, open, readdir, rename, rm, symlink } from 'node:fs/promises'
import { join } from 'node:path'
import type { LogLine } from '../../../tasks/runtime/runtime.ts'

export interface ContainerNames {
  readonly namespace: string
  readonly pod: string
  readonly uid: string
  readonly container: string
}

/** One start of the container. */
export interface Run {
  readonly restarts: number
  /** 64 hexadecimal digits. */
  readonly id: string
}

/** As with a kubelet. One full file is kept beside the present one. */
const fileBytesMax = 10 * 1024 * 1024
/** The end of a file that is read to find out where it stopped. */
const tailBytes = 256 * 1024

export function directoryOfPod({ namespace, pod, uid }: Omit<ContainerNames, 'container'>): string {
  return `${namespace}_${pod}_${uid}`
}

export class CriLog {
  readonly #root: string
  readonly #names: ContainerNames
  readonly #directory: string
  #file: { readonly run: Run; readonly path: string; bytes: number } | undefined
  /** The time of the last line that was there at `resume`. */
  #lastTime = 0
  /** So many lines with that time are still to come again. */
  #repeated = 0

  constructor(root: string, names: ContainerNames) {
    this.#root = root
    this.#names = names
    this.#directory = join(root, 'pods', directoryOfPod(names), names.container)
  }

  /** Resolves with the time from which the container's output has to be read, so that no line is lost or repeated. */
  async resume(): Promise<number | undefined> {
    const runs = (await readdir(this.#directory).catch(() => [])).filter((it) =>
      /^\d+\.log$/.test(it),
    )
    const newest = runs.sort((a, b) => Number.parseInt(a, 10) - Number.parseInt(b, 10)).at(-1)
    const times = newest === undefined ? [] : await lastTimesIn(join(this.#directory, newest))
    const time = times.at(-1) ?? 0
    this.#lastTime = time
    this.#repeated = times.filter((each) => each === time).length
    return time === 0 ? undefined : time
  }

  async append(lines: readonly LogLine[], run: Run): Promise<void> {
    const text = lines
      .filter((line) => line.stream !== 'notice' && this.#isNew(line))
      .map(({ time, stream, text }) => `${stampOf(time)} ${stream} F ${text}\n`)
      .join('')
    if (this.#file?.run.restarts !== run.restarts) await this.#begin(run)
    const file = this.#file!
    if (text === '') return
    if (file.bytes >= fileBytesMax) {
      await rename(file.path, `${file.path}.1`)
      file.bytes = await touch(file.path)
    }
    await appendFile(file.path, text)
    file.bytes += Buffer.byteLength(text)
  }

  #isNew({ time }: LogLine): boolean {
    if (time === this.#lastTime && this.#repeated > 0) {
      this.#repeated -= 1
      return false
    }
    this.#repeated = 0
    return true
  }

  /** The files of the run before stay. Links to older ones are removed with those of gone pods. */
  async #begin(run: Run): Promise<void> {
    const { namespace, pod, container } = this.#names
    await mkdir(this.#directory, { recursive: true })
    for (const directory of [this.#directory, join(this.#directory, '..')])
      await chmod(directory, 0o755)
    const path = join(this.#directory, `${run.restarts}.log`)
    this.#file = { run, path, bytes: await touch(path) }
    for (const name of await readdir(this.#directory))
      if (Number.parseInt(name, 10) < run.restarts - 1) await rm(join(this.#directory, name))
    const target = join('..', 'pods', directoryOfPod(this.#names), container, `${run.restarts}.log`)
    // A file name has up to 255 bytes, and a kubelet cuts it in the same way.
    const name = `${pod}_${namespace}_${container}-${run.id}`.slice(0, 251)
    const link = join(this.#root, 'containers', `${name}.log`)
    await rm(link, { force: true })
    await symlink(target, link)
  }
}

function stampOf(time: number): string {
  return new Date(time).toISOString().replace('Z', '000000Z')
}

/** Makes the file if it is missing, and resolves with its size. */
async function touch(path: string): Promise<number> {
  const file = await open(path, 'a')
  try {
    await file.chmod(0o644)
    return (await file.stat()).size
  } finally {
    await file.close()
  }
}

async function lastTimesIn(path: string): Promise<number[]> {
  const file = await open(path, 'r')
  try {
    const { size } = await file.stat()
    const buffer = Buffer.alloc(Math.min(size, tailBytes))
    await file.read(buffer, 0, buffer.length, size - buffer.length)
    const stamps = buffer.toString('latin1').matchAll(/^(\S{23})000000Z std/gm)
    return [...stamps].map(([, stamp]) => Date.parse(`${stamp}Z`)).filter(Number.isFinite)
  } finally {
    await file.close()
  }
}
