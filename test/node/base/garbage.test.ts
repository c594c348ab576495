import { getHeapStatistics } from 'node:v8'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { runController } from '../../../node/base/controller/run-controller.ts'
import { collectWhenCalm, growthPercent } from '../../../node/base/garbage.ts'
import { until } from '../../../scripts/cluster/cluster.ts'

const garbage = suite('garbage')

const heapMib = () => getHeapStatistics().total_heap_size / 2 ** 20

garbage('a process that has become calm gives back what it no longer needs', async () => {
  const before = heapMib()
  const names = Array.from({ length: 500_000 }, (_, i) => [`name ${i}`])
  assert.ok(heapMib() > before + 20)
  names.length = 0
  runController(
    collectWhenCalm(200, () => 0),
    console.error,
  )
  await until(() => heapMib() < before + 10, 'the heap is small again', 60_000, 500)
})

garbage('a heap of any usual size may grow by about as much until it is collected', () => {
  for (const usedMib of [20, 64, 128, 300]) {
    const growthMib = (usedMib * growthPercent(usedMib * 2 ** 20)) / 100
    assert.ok(Math.abs(growthMib - 48) < 2, `${usedMib} MiB grow by ${growthMib} MiB`)
  }
})

garbage.run()
