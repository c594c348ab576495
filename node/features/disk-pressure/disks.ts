/** The file systems on which tasks write. */
import { stat, statfs } from 'node:fs/promises'
import { Gauge } from './gauge.ts'
import type { Baseline } from './shortage.ts'

export class Disks {
  readonly #byDevice = new Map<number, Disk>()

  all(): Disk[] {
    return [...this.#byDevice.values()]
  }

  /** Does nothing if the path is missing, or on a known file system. */
  async add(path: string, name: string): Promise<void> {
    const device = (await stat(path).catch(() => undefined))?.dev
    if (device !== undefined && !this.#byDevice.has(device))
      this.#byDevice.set(device, new Disk(path, name, device))
  }
}

export class Disk {
  readonly name: string
  readonly device: number
  readonly space = new Gauge('space')
  readonly inodes = new Gauge('inodes')
  /** When each gauge last had room, or else its first reading. */
  readonly baselines = new Map<Gauge, Baseline>()
  readonly #path: string

  constructor(path: string, name: string, device: number) {
    this.#path = path
    this.name = name
    this.device = device
  }

  /** A disk that cannot be read has its own conditions. */
  async read(): Promise<Gauge[]> {
    const at = Date.now()
    const found = await statfs(this.#path).catch(() => undefined)
    if (found === undefined) return []
    this.space.note(found.blocks * found.bsize, found.bavail * found.bsize, performance.now())
    this.inodes.note(found.files, found.ffree, performance.now())
    const gauges = [this.space, this.inodes]
    for (const gauge of gauges)
      if (!gauge.isTight || !this.baselines.has(gauge))
        this.baselines.set(gauge, { free: gauge.free, at })
    return gauges
  }
}
