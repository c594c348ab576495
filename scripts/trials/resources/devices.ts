/** Processes and containers of a real agent try to open device files, and say on which cores they may run. */
import assert from 'node:assert/strict'
import { dirname } from 'node:path'
import { machineCores, parseCores } from '../../../node/tasks/runtime/resources/offer.ts'
import { type LocalAgent, LocalCluster, until } from '../../cluster/cluster.ts'
import { said, says } from '../../testbed/client/command-line.ts'
import { makeDevices, opening } from '../../testbed/device-files.ts'
import { image, startEngine } from '../../testbed/docker-engine.ts'
import { healthy, patienceMs, remove, report, submit } from './bed.ts'

const runs = {
  process: (script: string) => ({ process: { command: ['sh', '-c', script] } }),
  container: (script: string) => ({ docker: { image, pull: 'never', args: ['sh', '-c', script] } }),
}

/** The numbers of `fuse` and `loop-control`. Unlike `null`, they are not among those that each container may open. */
const guarded = ['10 229', '10 237']

type Kind = keyof typeof runs

export async function tryDevices(): Promise<boolean> {
  const engine = startEngine()
  const made = makeDevices([...guarded, '1 3'])
  const [a, b, gpu] = made.files
  const flags = ['--devices', `fpga=${a},${b},gpu=${gpu}`, '--cores', String(machineCores().at(-1))]
  flags.push('--host-paths', 'all')
  const wrap = () => ['env', `DOCKER_HOST=unix://${engine.socketPath}`]
  const cluster = await LocalCluster.start({ agents: 1, runtime: 'auto', flags, wrap })
  try {
    await openDevices(cluster, made.files)
    for (const kind of ['process', 'container'] as const) await lendCore(cluster.agents[0]!, kind)
    return true
  } finally {
    await cluster.stop()
    engine.down()
    made.remove()
  }
}

async function openDevices(cluster: LocalCluster, files: readonly string[]): Promise<void> {
  const agent = cluster.agents[0]!
  // A container lacks the files of others, so it makes them itself.
  const making = guarded.map((numbers, i) => `[ -e ${files[i]} ] || mknod ${files[i]} c ${numbers}`)
  const trying = `while :; do echo "$STARLING_DEVICES_FPGA:$(${opening(files)})"; sleep 1; done`
  const script = [`mkdir -p ${dirname(files[0]!)}`, ...making, trying].join('; ')
  const opens = async (id: string, kind: Kind, resources: object) => {
    await submit(agent, id, { ...runs[kind](script), resources })
    return await lastLine(agent, id)
  }
  const fpga = { devices: { fpga: 1 } }
  assert.equal(await opens('first', 'process', fpga), `${files[0]}:open refused refused`)
  assert.equal(await opens('second', 'container', fpga), `${files[1]}:refused open refused`)
  for (const kind of ['process', 'container'] as const) {
    assert.equal(await opens(`none-${kind}`, kind, {}), ':refused refused refused')
    assert.equal(await opens(`half-${kind}`, kind, { gpuShare: 500 }), ':refused refused open')
  }
  const { docker } = runs.container(script)
  await submit(agent, 'thief', { docker: { ...docker, devices: [{ source: files[0] }] } })
  await says(agent, 'status thief', /could give it a device or a GPU of another task/)
  await remove(agent, 'thief')
  report(true, 'a process and a container open their own device, and no other')
  await submit(agent, 'third', { ...runs.container(script), resources: fpga })
  await submit(agent, 'more', { ...runs.process(script), resources: { gpuShare: 1 } })
  assert.match(await said(agent, 'why third 0'), /fpga: needs 1, 0 free/)
  assert.match(await said(agent, 'why more 0'), /gpu: needs 0.001, 0 free/)
  assert.match(await said(agent, 'nodes'), /gpu=1\/1,fpga=2\/2,cores=0\/1/)
  await agent.kill()
  agent.start()
  await cluster.whole()
  await remove(agent, 'first')
  assert.equal(await lastLine(agent, 'third'), `${files[0]}:open refused refused`)
  assert.doesNotMatch(await said(agent, 'nodes'), /keeps? running/)
  report(true, 'a job that waits gets the device that comes free, also after the agent was killed')
  await remove(agent, 'second', 'third', 'more', 'half-process', 'half-container')
}

/** The jobs `none-…` run already, and have to make way. */
async function lendCore(agent: LocalAgent, kind: Kind): Promise<void> {
  const coresOf = async (job: string) => {
    const status = await said(agent, `exec ${job} -- cat /proc/self/status`)
    return parseCores(/^Cpus_allowed_list:(.*)$/m.exec(status)![1]!)!.join()
  }
  const othersHave = async (cores: readonly number[]) =>
    (await coresOf('none-process')) === cores.join() &&
    (await coresOf('none-container')) === cores.join()
  const all = machineCores()
  assert.ok(await othersHave(all))
  await submit(agent, kind, { ...runs[kind]('sleep 1000'), resources: { cores: 1 } })
  await healthy(agent, kind)
  assert.equal(await coresOf(kind), String(all.at(-1)))
  assert.ok(await othersHave(all.slice(0, -1)))
  await remove(agent, kind)
  await until(() => othersHave(all), 'the others have the core again', patienceMs)
  report(true, `a ${kind} has a core to itself, which the others leave and get back`)
}

async function lastLine(agent: LocalAgent, job: string): Promise<string> {
  const { id } = await healthy(agent, job)
  const read = async () => (await agent.request('GET', `/v1/allocations/${id}/logs?tail=1`)).text()
  await until(async () => (await read()) !== '', `${job} has tried`, patienceMs)
  return (await read()).trim()
}
