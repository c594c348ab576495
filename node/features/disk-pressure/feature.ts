/** Keeps one task from using up the space or the inodes of a disk. While there is room, it only calls statfs. */
import { join } from 'node:path'
import { isEnded } from '../../../protocol/records/allocation.ts'
import type { Context, Feature } from '../../api/feature.ts'
import { Controller, type Result } from '../../base/controller/controller.ts'
import { Disks } from './disks.ts'
import type { Evictor } from './evictor.ts'
import { pollMs } from './gauge.ts'

export function diskPressureFeature(context: Context): Feature {
  const { dataDir, runtimes, view, self } = context
  const disks = new Disks()
  let evictor: Evictor | undefined
  /** Undefined after a change. */
  let hasTasks: boolean | undefined
  const watch = async (): Promise<Result> => {
    let nextMs = pollMs.max
    for (const disk of disks.all())
      for (const gauge of await disk.read()) {
        if (gauge.isTight && evictor === undefined) {
          evictor = new (await import('./evictor.ts')).Evictor(context)
          context.controllers.run(evictor.controller)
        }
        await evictor?.review(disk, gauge)
        nextMs = Math.min(nextMs, gauge.nextPollMs)
      }
    if (nextMs === pollMs.max) return
    hasTasks ??= view()
      .allocations({ member: self })
      .some(({ body }) => !isEnded(body.state))
    if (hasTasks) return { requeueAfterMs: nextMs }
  }
  const find = async (): Promise<void> => {
    await disks.add(dataDir, 'the data disk')
    for (const part of ['allocations', 'volumes'])
      await disks.add(join(dataDir, part), `the disk of the ${part}`)
    watcher.enqueue()
    if (!runtimes.kinds().includes('docker')) return
    // An engine that does not answer has its own condition.
    for (const root of (await runtimes.engine?.roots().catch(() => undefined)) ?? [])
      await disks.add(root, "the container engine's disk")
  }
  const watcher = new Controller({ name: 'disk-pressure', resyncMs: pollMs.max, reconcile: watch })
  const finder = new Controller({ name: 'task-disks', resyncMs: 60_000, reconcile: find })
  return {
    controllers: [finder, watcher],
    conditions: () => evictor?.conditions() ?? [],
    stop: () => evictor?.close(),
    onChange() {
      hasTasks = undefined
    },
    taskHooks: {
      resolve({ allocation }) {
        evictor?.requireRoom(allocation)
        watcher.enqueue('', pollMs.falling)
        return {}
      },
    },
  }
}
