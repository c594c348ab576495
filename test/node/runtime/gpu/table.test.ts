/** Which GPUs real processes are told of. The devices and the driver are files that look like theirs. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { containerOptions } from '../../../../node/runtime/docker/container.ts'
import { GpuTable } from '../../../../node/runtime/gpu/table.ts'
import { findGpus } from '../../../../node/runtime/machine.ts'
import { createProcessRuntime } from '../../../../node/runtime/process/process.ts'
import { Runtimes } from '../../../../node/runtime/runtimes.ts'
import { main, taskSpec } from '../fixture.ts'

const test = suite('node/runtime/gpu')
const dataDir = mkdtempSync(join(tmpdir(), 'starling-gpus-'))
const place = { job: 'job', slot: 0, ports: {} }

test.before(() => {
  for (const name of ['nvidia0', 'nvidia1', 'nvidia2', 'nvidiactl'])
    mkdirSync(join(dataDir, 'dev', name), { recursive: true })
  for (const [bus, minor] of [2, 0, 1].entries()) {
    const directory = join(dataDir, `proc/driver/nvidia/gpus/0000:0${bus}:00.0`)
    mkdirSync(directory, { recursive: true })
    writeFileSync(
      join(directory, 'information'),
      `GPU UUID: \t GPU-a${minor}\nDevice Minor: \t ${minor}\n`,
    )
  }
})
test.after(() => rmSync(dataDir, { recursive: true }))

async function open(): Promise<Runtimes> {
  const runtime = createProcessRuntime({ dataDir, nodeId: 'gpus', limits: 'none', onExit() {} })
  const gpus = new GpuTable(findGpus(dataDir), join(dataDir, 'gpus.json'))
  const runtimes = new Runtimes({ runtimes: [runtime], dataDir, gpus })
  await runtimes.open()
  return runtimes
}

test('no two running tasks have the same GPU, whatever restarts', async () => {
  let runtimes = await open()
  const start = async (allocation: string, gpu: number) => {
    const spec = taskSpec({ process: { command: ['sleep', '600'] }, resources: { gpu } })
    await runtimes.start({
      ...main(allocation),
      ...place,
      spec,
      env: { CUDA_VISIBLE_DEVICES: '0' },
    })
    return (await runtimes.environment(main(allocation))).CUDA_VISIBLE_DEVICES
  }
  try {
    const first = [
      start('a', 1),
      start('b', 2),
      start('c', 0),
      start('d', 1).catch(({ code }) => code),
    ]
    assert.equal(await Promise.all(first), ['GPU-a0', 'GPU-a1,GPU-a2', '', 'gpus-taken'])
    await runtimes.close()
    runtimes = await open()
    await runtimes.stop(main('b'), 0)
    assert.is(await start('d', 1), 'GPU-a1')
    for (const each of 'ad') await runtimes.stop(main(each), 0)
    assert.is(await start('d', 1), 'GPU-a1', 'it gets its own again')
  } finally {
    for (const each of 'abcd') await runtimes.remove(each)
    await runtimes.close()
  }
})

test('a container asks the engine for its own GPUs, and one without any cannot ask for all', async () => {
  const table = new GpuTable(findGpus(dataDir), join(dataDir, 'containers.json'))
  const spec = taskSpec({ docker: { image: 'x' } })
  const start = { ...main('a'), ...place, spec, env: { NVIDIA_VISIBLE_DEVICES: 'all' } }
  const settings = { cluster: 'c', node: 'n', hostIp: '', logBytesMax: 1, logFiles: 1 }
  const optionsWith = (count: number) =>
    table.lend(
      { ...main('a'), kind: 'docker', count },
      async () => true,
      async (gpus) => containerOptions(start, settings, { gpus: await gpus }),
    )
  assert.equal((await optionsWith(2)).HostConfig?.DeviceRequests?.[0]?.DeviceIDs, [
    'GPU-a0',
    'GPU-a1',
  ])
  const { Env, HostConfig } = await optionsWith(0)
  assert.equal(
    [Env, HostConfig?.DeviceRequests],
    [['NVIDIA_VISIBLE_DEVICES=void', 'STARLING_GPUS='], undefined],
  )
})

test.run()
