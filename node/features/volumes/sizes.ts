/**
 * Measures how much is in the volumes of this node. As long as its disk has room, a volume may have more in it than its
 * size. Once the disk is short, the protocol ends the tasks that have written more.
 */
import { stat, statfs } from 'node:fs/promises'
import { text } from 'node:stream/consumers'
import type { VolumeView } from '../../../protocol/contract/volume-view.ts'
import { roleOf } from '../../../protocol/records/job/role.ts'
import type { Context } from '../../api/feature.ts'
import { freeBytes } from '../../base/archive/room.ts'
import { backoffMs } from '../../base/backoff.ts'
import { Controller } from '../../base/controller/controller.ts'
import type { Timers } from '../../base/controller/timers.ts'
import { restMs } from '../../base/rest.ts'
import type { Runtime } from '../../tasks/runtime/runtime.ts'
import { run } from './archive.ts'
import { hasVolumes } from './copies.ts'
import { contentOf, type VolumeDirectories } from './directories.ts'
import { isUnmounted, noteMount } from './mount-point.ts'

const resyncMs = 10_000
/** `du` looks at each file, and needs a second for some 100,000 that the system remembers. */
const pauses = { firstMs: resyncMs / 2, maxMs: 300_000 }
/** This share of the time at most goes into measuring. */
const busyShare = 1 / 20
const execMs = 60_000

export interface VolumeSizesInit extends Pick<Context, 'self' | 'view' | 'tell'> {
  readonly directories: VolumeDirectories
  /** On the disk that has the volumes. */
  readonly dataDir: string
  /** An agent that is not root cannot read all that containers write, and asks them. */
  readonly runtimes?: Pick<Runtime, 'exec'>
  readonly timers: Timers
}

interface Turn {
  /** The instance and the directory that the volume had. If one of these changes, so does its size as a rule. */
  readonly use: string
  readonly count: number
  readonly nextAt: number
}

export class VolumeSizes {
  readonly controller = new Controller({
    name: 'volume-sizes',
    resyncMs,
    startDelayMs: resyncMs / 2,
    stuckMs: 3600_000,
    isNeeded: () => hasVolumes(this.#init.view()),
    reconcile: () => this.reconcile(),
  })
  readonly #init: VolumeSizesInit
  #turns = new Map<string, Turn>()
  /** Listed again for each pass, and after a size has changed. */
  #own: readonly VolumeView[] | undefined
  #wasShort = false
  #restsUntil = 0

  constructor(init: VolumeSizesInit) {
    this.#init = init
  }

  /** How much of their reserved space the volumes of this node have filled, in MiB. */
  filled(): number {
    if (!hasVolumes(this.#init.view())) return 0
    return this.#ownVolumes().reduce((sum, { used, size }) => sum + Math.min(used, size), 0)
  }

  #ownVolumes(): readonly VolumeView[] {
    const { view, self } = this.#init
    this.#own ??= view()
      .volumes()
      .filter(({ member }) => member === self)
    return this.#own
  }

  /** The protocol publishes only what makes a difference. */
  async reconcile(): Promise<void> {
    const isDiskShort = await isShort(this.#init.dataDir)
    this.#own = undefined
    const beganAt = this.#init.timers.now()
    const hasChanged = isDiskShort !== this.#wasShort
    if (beganAt < this.#restsUntil && !hasChanged) return
    this.#wasShort = isDiskShort
    const turns = new Map<string, Turn>()
    for (const volume of this.#ownVolumes())
      turns.set(volume.id, await this.#takeTurn(volume, isDiskShort || hasChanged))
    this.#turns = turns
    this.#restsUntil = beganAt + restMs(this.#init.timers.now() - beganAt, 1 / busyShare, 3_600_000)
  }

  /** A volume is measured soon after a start, a stop or a restore, and then less and less often. */
  async #takeTurn(volume: VolumeView, isUrgent: boolean): Promise<Turn> {
    const { id, allocation } = volume
    const content = contentOf(this.#init.directories.directoryOf(id))
    const use = `${allocation} ${(await stat(content).catch(() => undefined))?.ino}`
    const last = this.#turns.get(id)
    const now = this.#init.timers.now()
    if (last?.use === use && now < last.nextAt && !isUrgent) return last
    const used = await this.#measure(volume, content)
    if (used !== volume.used) this.#own = undefined
    if (used !== undefined)
      this.#init.tell({ type: 'volume-measured', volume: id, used, isDiskShort: this.#wasShort })
    const count = last?.use === use ? last.count + 1 : 1
    return { use, count, nextAt: now + backoffMs(pauses, count) }
  }

  /** What cannot be read does not count as gone. */
  async #measure(volume: VolumeView, content: string): Promise<number | undefined> {
    if (await isUnmounted(content)) return undefined
    await noteMount(content)
    const found = await walk(content)
    if (found === undefined || found.isComplete) return found?.mib
    return (await this.#askContainer(volume)) ?? Math.max(found.mib, volume.used)
  }

  async #askContainer({ job, name, allocation }: VolumeView): Promise<number | undefined> {
    const { view, runtimes } = this.#init
    const spec = view().specs(job)?.activeSpec
    const task = spec?.tasks.find((each) => each.docker && roleOf(each) === 'main')
    if (allocation === null || task === undefined) return undefined
    const mounts = task.docker!.volumes
    const path = mounts
      ? mounts.find((each) => each.name === name && !each.subPath)?.target
      : (spec!.volumes?.find((each) => each.name === name)?.path ?? `/volumes/${name}`)
    if (path === undefined) return undefined
    const ran = await runtimes
      ?.exec({ allocation, task: task.name }, ['du', '-skx', path], execMs)
      .catch(() => undefined)
    return ran?.exitCode === 0 ? mibIn(ran.output) : undefined
  }
}

/** Whether a twentieth of the disk is left at most, or 1 GiB if that is less. */
async function isShort(directory: string): Promise<boolean> {
  const disk = await statfs(directory).catch(() => undefined)
  if (disk === undefined) return false
  return disk.bavail * disk.bsize < Math.min(freeBytes, (disk.blocks * disk.bsize) / 20)
}

/** In MiB. Undefined if there is no such directory. */
export async function sizeOf(directory: string): Promise<number | undefined> {
  return (await walk(directory))?.mib
}

async function walk(directory: string): Promise<{ mib: number; isComplete: boolean } | undefined> {
  const { child, ended } = run(['du', '-skx', directory], 0)
  // Root reads everything, so it fails only for files that go meanwhile.
  const complete = ended.then(
    () => true,
    () => process.getuid?.() === 0,
  )
  const [said, isComplete] = await Promise.all([text(child.stdout!), complete])
  const mib = mibIn(said)
  return mib === undefined ? undefined : { mib, isComplete }
}

function mibIn(output: string): number | undefined {
  const [, kib] = /^(\d+)/.exec(output) ?? []
  return kib === undefined ? undefined : Math.ceil(Number(kib) / 1024)
}
