/** What real processes get of a node. There is no GPU here: its files and those of its driver are made on the spot. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { containerOptions } from '../../../../../node/tasks/runtime/docker/container.ts'
import { NodePolicy } from '../../../../../node/tasks/runtime/policy/node-policy.ts'
import { createProcessRuntime } from '../../../../../node/tasks/runtime/process/process.ts'
import { canFence } from '../../../../../node/tasks/runtime/resources/fence.ts'
import { Lender } from '../../../../../node/tasks/runtime/resources/lender.ts'
import {
  labelsOf,
  machineCores,
  type Offer,
  parseCores,
  withGpus,
} from '../../../../../node/tasks/runtime/resources/offer.ts'
import { cpuOf, readResources } from '../../../../../node/tasks/runtime/resources/settings.ts'
import { Runtimes } from '../../../../../node/tasks/runtime/runtimes.ts'
import { makeDevices, opening } from '../../../../../scripts/testbed/device-files.ts'
import { taskSpec } from '../../../../../scripts/testbed/task-spec.ts'
import { skipIf } from '../../../../skip.ts'
import { limitsHere, main, readAll, until } from '../fixture.ts'

const test = suite('node/tasks/runtime/resources')
const dataDir = mkdtempSync(join(tmpdir(), 'starling-lending-'))
const place = { job: 'job', slot: 0, ports: {} }
const isRoot = canFence('/dev/null') && (await limitsHere()) !== 'none'
const asRoot = skipIf(!isRoot && 'devices and cores need root', test)

test.before(() => {
  mkdirSync(join(dataDir, 'dev'))
  for (const name of ['nvidia0', 'nvidia1', 'nvidia2', 'nvidiactl'])
    writeFileSync(join(dataDir, 'dev', name), '')
  for (const [bus, minor] of [2, 0, 1].entries()) {
    const directory = join(dataDir, `proc/driver/nvidia/gpus/0000:0${bus}:00.0`)
    mkdirSync(directory, { recursive: true })
    writeFileSync(
      join(directory, 'information'),
      `Model: \t\t Tesla T4\nGPU UUID: \t GPU-a${minor}\nDevice Minor: \t ${minor}\n`,
    )
  }
})
test.after(() => rmSync(dataDir, { recursive: true }))

const nvidia = () => withGpus(new Map(), dataDir)

function settingsOf(texts: { [name: string]: string }) {
  return readResources((name) => (texts[name] ? { text: texts[name], from: name } : undefined))
}

/** The runtimes of one node, whose agent can be restarted. */
async function withNode(
  offer: Offer,
  processes: string,
  body: (node: Awaited<ReturnType<typeof openNode>>) => Promise<void>,
) {
  const node = await openNode(offer, processes)
  try {
    await body(node)
  } finally {
    for (const each of 'abcde') await node.runtimes.remove(each)
    await node.runtimes.close()
  }
}

async function openNode(offer: Offer, processes: string) {
  const open = async () => {
    const policy = new NodePolicy({ policy: { processes: [processes] }, own: { data: dataDir } })
    const init = { dataDir, nodeId: `lend${process.pid}`, policy, pins: true, onExit() {} }
    const runtime = createProcessRuntime(init)
    const runtimes = new Runtimes({
      runtimes: [runtime],
      dataDir,
      policy,
      lender: (borrowers) => new Lender(offer, dataDir, borrowers),
      pollIntervalMs: 50,
    })
    await runtimes.open()
    return { runtime, runtimes }
  }
  const node = {
    ...(await open()),
    async restart() {
      await node.runtimes.close()
      Object.assign(node, await open())
    },
    start(allocation: string, resources: object, more: object = {}, script = '') {
      const command = ['sh', '-c', `${script}\nexec sleep 600`]
      const spec = taskSpec({ process: { command }, resources })
      const env = { CUDA_VISIBLE_DEVICES: '0', PATH: '/bin:/usr/bin' }
      return node.runtimes.start({ ...main(allocation), ...place, spec, env, ...more })
    },
  }
  return node
}

test('a node warns of a task that has a unit which is no longer offered, until that has ended', () => {
  const offer = new Map(nvidia())
  return withNode(offer, 'plain', async (node) => {
    const warning = () =>
      node.runtimes.conditions().find(({ code }) => code === 'device-withdrawn')?.message
    await node.start('a', { gpu: 1 })
    offer.set('gpu', offer.get('gpu')!.slice(1))
    await node.restart()
    assert.match(warning()!, 'stop --allocation a')
    await node.runtimes.stop(main('a'), 0)
    await until(() => warning() === undefined, 'the warning has gone')
  })
})

test('no two running tasks have the same GPU unless they share it, whatever restarts', () =>
  withNode(nvidia(), 'plain', async (node) => {
    const start = async (allocation: string, gpu: number, sharedGpu?: number) => {
      await node.start(allocation, { gpu }, { sharedGpu })
      return (await node.runtimes.environment(main(allocation))).CUDA_VISIBLE_DEVICES
    }
    const first = [
      start('a', 1),
      start('b', 2),
      start('c', 0),
      start('d', 1).catch(({ code }) => code),
    ]
    assert.equal(await Promise.all(first), ['GPU-a0', 'GPU-a1,GPU-a2', '', 'devices-taken'])
    await node.restart()
    await node.runtimes.stop(main('b'), 0)
    assert.is(await start('d', 1), 'GPU-a1')
    for (const each of 'acd') await node.runtimes.stop(main(each), 0)
    assert.is(await start('d', 1), 'GPU-a1', 'it gets its own again')
    assert.equal(await Promise.all([start('a', 0, 0), start('b', 0, 1)]), ['GPU-a0', 'GPU-a2'])
    await node.restart()
    assert.is(await start('c', 0, 1), 'GPU-a2', 'it joins the task with the same number')
    await node.runtimes.stop(main('b'), 0)
    assert.is(await start('e', 1).catch(({ code }) => code), 'devices-taken')
  }))

for (const processes of ['plain', 'isolated'])
  asRoot(`a device file is opened by its task and refused to others: ${processes}`, async () => {
    const { files, remove } = makeDevices()
    const { offer } = settingsOf({ devices: `fpga=${files[0]}+${files[1]},${files[2]}` })
    const script = opening(files)
    await withNode(offer, processes, async (node) => {
      const rows = [
        ['a', { fpga: 1 }, 'open open refused\n'],
        ['b', { fpga: 1 }, 'refused refused open\n'],
        ['c', {}, 'refused refused refused\n'],
      ] as const
      for (const [name, devices] of rows) await node.start(name, { devices }, {}, script)
      await node.restart()
      for (const [name, , opens] of rows) {
        await until(
          async () => (await readAll(node.runtime, main(name))) !== '',
          `${name} has tried`,
        )
        assert.is(await readAll(node.runtime, main(name)), opens)
        const { output } = await node.runtimes.exec(main(name), ['sh', '-c', script], 60_000)
        assert.is(output, opens, 'a check or a shell beside it')
      }
      assert.is(readFileSync(files[0]!).length, 0, 'the machine itself is not affected')
    }).finally(remove)
  })

const cores = machineCores()
const withTwoCores = skipIf(cores.length < 2 && 'it needs two cores', asRoot)

withTwoCores('others leave a core to its task, and get it back when that has ended', () =>
  withNode(settingsOf({ cores: String(cores[0]) }).offer, 'plain', async (node) => {
    const coresOf = ({ pid }: { pid: number | null }) =>
      parseCores(/^Cpus_allowed_list:(.*)$/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]!)
    const earlier = await node.start('a', {})
    assert.equal(coresOf(earlier), cores)
    const own = await node.start('b', { cores: 1 })
    await node.restart()
    const later = await node.start('c', {})
    assert.equal([own, earlier, later].map(coresOf), [[cores[0]], cores.slice(1), cores.slice(1)])
    await node.runtimes.stop(main('b'), 0)
    await until(() => coresOf(earlier)!.length === cores.length, 'it has the core again')
  }),
)

async function containerWith(task: object) {
  const borrowers = { mayRun: async () => true, pin: async () => {} }
  const lender = new Lender(nvidia(), mkdtempSync(join(dataDir, 'containers-')), borrowers)
  const spec = taskSpec({ docker: { image: 'x' }, ...task })
  const start = { ...main('a'), ...place, spec, env: { NVIDIA_VISIBLE_DEVICES: 'all' } }
  const settings = { cluster: 'c', node: 'n', hostIp: '', logBytesMax: 1, logFiles: 1 }
  return lender.lend(start, async (lent) => containerOptions(start, settings, { lent: await lent }))
}

test('a container asks the engine for its own GPUs, and one without any cannot ask for all', async () => {
  const two = await containerWith({ resources: { gpu: 2 } })
  assert.equal(two.HostConfig?.DeviceRequests?.[0]?.DeviceIDs, ['GPU-a0', 'GPU-a1'])
  const { Env, HostConfig } = await containerWith({})
  assert.equal(
    [Env, HostConfig?.DeviceRequests, HostConfig?.Devices],
    [['NVIDIA_VISIBLE_DEVICES=void', 'STARLING_GPUS='], undefined, undefined],
  )
  assert.is(labelsOf(nvidia())['gpu-model'], 'Tesla-T4')
})

asRoot('a process may use more than it asks for, up to its hard limit', () =>
  withNode(new Map(), 'plain', async (node) => {
    const takes = async (allocation: string, mib: number) => {
      const command = ['dd', 'if=/dev/zero', 'of=/dev/null', `bs=${mib}M`, 'count=1']
      const spec = taskSpec({
        process: { command },
        resources: { memory: 8 },
        limits: { memory: 48 },
      })
      await node.start(allocation, {}, { spec })
      await until(async () => (await node.runtime.stats(main(allocation))) === undefined, 'its end')
      return (await node.runtimes.stop(main(allocation), 0)).reason.message
    }
    assert.is(await takes('a', 24), 'exited with 0')
    assert.match(await takes('b', 96), 'out of memory (48 MiB)')
  }),
)

test('the CPU is over-committed, except for the cores that tasks can have to themselves', () => {
  const unit = { name: '1', files: [] }
  const offer = new Map([['cores', [unit]]])
  assert.equal(cpuOf({ cpu: 4000, ...settingsOf({ 'cpu-overcommit': '1.5' }) }).offered, 6000)
  assert.equal(cpuOf({ cpu: 4000, cpuOvercommit: 2, offer }), { real: 4000, offered: 7000 })
})

test('a wrong setting says what is wrong', () => {
  const rows: [texts: { [name: string]: string }, message: RegExp][] = [
    [{ 'cpu-overcommit': '0.5' }, /from 1 to 20/],
    [{ cores: '3-1' }, /a list such as/],
    [{ cores: '9999' }, /has no core 9999/],
    [{ cores: cores.join() }, /leave one core out/],
    [{ devices: '/dev/null' }, /KIND=FILE is expected/],
    [{ devices: 'fpga=/etc/passwd' }, /passwd is not a device file/],
    [{ devices: 'a=/dev/null,b=/dev/nul*' }, /\/dev\/null is named twice/],
  ]
  for (const [texts, message] of rows) assert.throws(() => settingsOf(texts), message)
  const { offer, missingDevices } = settingsOf({ devices: 'a=/dev/null,/dev/unplugged' })
  assert.equal([offer.get('a')!.length, missingDevices], [1, ['/dev/unplugged']])
})

test.run()
