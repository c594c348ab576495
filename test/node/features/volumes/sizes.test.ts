/** What this node tells of its volumes once its disk is short. The disk is a small one in memory, which needs root. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { systemTimers } from '../../../../node/base/controller/timers.ts'
import { run } from '../../../../node/features/volumes/archive.ts'
import { VolumeDirectories } from '../../../../node/features/volumes/directories.ts'
import { VolumeSizes } from '../../../../node/features/volumes/sizes.ts'
import type { Event } from '../../../../protocol/contract/event.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { needsRoot, skipIf } from '../../../skip.ts'

const sizes = suite('node/features/volumes/sizes')
const test = skipIf(needsRoot, sizes)

test('all volumes are measured at once when the disk is short, and when it has room again', async () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'starling-sizes-'))
  await run(['mount', '-t', 'tmpfs', '-o', 'size=8m', 'tmpfs', dataDir], 0).ended
  try {
    const told: Event[] = []
    const volumes = [{ id: 'a.data', member: 'self' }]
    const volumeSizes = new VolumeSizes({
      self: 'self',
      dataDir,
      timers: systemTimers,
      directories: new VolumeDirectories(dataDir, { fetch: () => Promise.reject() }),
      view: () => ({ volumes: () => volumes }) as unknown as ClusterView,
      tell: (event) => told.push(event),
    })
    const content = join(dataDir, 'volumes/a.data/data')
    mkdirSync(content, { recursive: true })
    const look = async (mib: number) => {
      writeFileSync(join(content, 'file'), Buffer.alloc(mib * 2 ** 20 - 65_536))
      await volumeSizes.reconcile()
      return told.splice(0).map((event) => (event.type === 'volume-measured' ? event : undefined))
    }
    const measured = { type: 'volume-measured', volume: 'a.data' } as const
    assert.equal(await look(1), [{ ...measured, used: 1, isDiskShort: false }])
    assert.equal(await look(2), [], 'that is not urgent')
    assert.equal(await look(8), [{ ...measured, used: 8, isDiskShort: true }])
    assert.equal(await look(3), [{ ...measured, used: 3, isDiskShort: false }])
  } finally {
    await run(['umount', '-l', dataDir], 0).ended
    rmSync(dataDir, { recursive: true })
  }
})

sizes.run()
