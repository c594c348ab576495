import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { skipIf } from '../../../../skip.ts'
import {
  exitedWith,
  exitOf,
  limitsHere,
  main,
  noLimits,
  processStart,
  until,
  withProcesses,
} from '../fixture.ts'

const test = suite('what processes use')
const limits = await limitsHere()

skipIf(limits === 'none' && noLimits, test)(
  'kills a task that takes more memory than it asked for',
  withProcesses(async ({ runtime, told }) => {
    const task = { resources: { memory: 16 } }
    await runtime.start(processStart({ allocation: 'a', command: ['tail', '/dev/zero'], task }))
    const reason = {
      code: 'out-of-memory',
      limit: 16,
      message: 'killed by SIGKILL: out of memory (16 MiB)',
    }
    assert.equal(await exitOf(told, main('a')), { exitCode: 137, reason })
    // The count is of one life, not of its group's name.
    await runtime.start(processStart({ allocation: 'a', command: ['false'], task }))
    await until(() => told.length === 2, 'the second exit')
    assert.equal(told[1]?.exit, exitedWith(1))
  }),
)

skipIf(limits === 'none' && noLimits, test)(
  'restores changed limits, and keeps those of a resize',
  withProcesses(async ({ runtime }) => {
    for (const latency of [undefined, 'tolerant']) {
      const ref = main(latency ?? 'plain')
      const task = { resources: { memory: 16, ...(latency && { latency }) }, limits: { cpu: 333 } }
      await runtime.start(processStart({ ...ref, command: ['sleep', '600'], task }))
      assert.equal(await runtime.repairLimits(ref), [])
    }
    const ref = main('plain')
    const { directories } = (await runtime.examine(ref)).cgroup
    await runtime.resize(ref, { cpu: 500, memory: 32, disk: 0, gpu: 0 })
    assert.equal(await runtime.repairLimits(ref), [])
    const files = ['memory.max', 'memory.limit_in_bytes', 'memory.memsw.limit_in_bytes']
      .flatMap((name) => directories.map((directory) => join(directory, name)))
      .filter(existsSync)
    for (const file of files) writeFileSync(file, '8M')
    assert.is((await runtime.repairLimits(ref)).length, files.length)
    assert.is(Number(readFileSync(files[0], 'utf8')), 32 * 2 ** 20)
  }),
)

skipIf(limits === 'none' && noLimits, test)(
  'knows a peak of memory that no reading has seen',
  withProcesses(async ({ runtime }) => {
    const command = ['sh', '-c', 'head -c 40M /dev/zero | tail >/dev/null; exec sleep 600']
    const { pid } = await runtime.start(processStart({ allocation: 'a', command }))
    await until(() => readFileSync(`/proc/${pid}/comm`, 'utf8') === 'sleep\n', 'the peak is over')
    const { memory, peakMemory } = await runtime.stats(main('a'))
    assert.ok(memory < 20 && peakMemory >= 35, `${memory} and ${peakMemory} MiB`)
  }),
)

test(
  'measures what a task uses',
  withProcesses(async ({ runtime }) => {
    const command = ['sh', '-c', 'while :; do :; done']
    await runtime.start(processStart({ allocation: 'a', command }))
    await until(async () => (await runtime.stats(main('a')))!.cpu > 50, 'some use of CPU')
    assert.is(await runtime.stats(main('b')), undefined)
  }),
)

test(
  'measures also without control groups',
  withProcesses(
    async ({ runtime }) => {
      const command = ['sh', '-c', 'while :; do :; done']
      await runtime.start(processStart({ allocation: 'a', command }))
      await until(async () => (await runtime.stats(main('a')))!.cpu > 50, 'some use of CPU')
      assert.is(runtime.describe().limits, 'none')
    },
    { limits: 'none' },
  ),
)

test.run()
