/**
 * Records how long the disk and the runtimes of this machine take, with the agent's own code: single writes, 64 writes
 * at a time, and starts and stops of processes and, if there is a container engine, of containers.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { openJournal } from '../../node/cluster/storage/journal.ts'
import { createDockerRuntime } from '../../node/tasks/runtime/docker/docker.ts'
import { createProcessRuntime } from '../../node/tasks/runtime/process/process.ts'
import type { Runtime } from '../../node/tasks/runtime/runtime.ts'
import { timeFsyncs } from '../benchmark/fsync.ts'
import { image, startEngine, whyNoEngine } from '../testbed/docker-engine.ts'
import { taskSpec } from '../testbed/task-spec.ts'
import { machine, quantiles } from './recording.ts'

const writes = 600
const starts = 100

export async function recordMachine() {
  const on = machine()
  const directory = mkdtempSync(join(tmpdir(), 'starling-calibrate-'))
  try {
    return {
      machine: on,
      fsync: quantiles(timeFsyncs(directory, writes).map((ms) => ms * 1000)),
      journal: await journalWrites(join(directory, 'store')),
      process: await processStarts(directory),
      docker: await containerStarts(),
    }
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
}

async function journalWrites(directory: string) {
  const journal = await openJournal(directory)
  const value = { text: 'x'.repeat(400) }
  const write = async (i: number) => {
    const startedAt = performance.now()
    await journal.write([{ key: `key-${i}`, value }])
    return (performance.now() - startedAt) * 1000
  }
  const alone: number[] = []
  for (let i = 0; i < writes; i++) alone.push(await write(i))
  const batchesBefore = journal.counters.batches
  const together: number[] = []
  let next = 0
  const writer = async () => {
    while (next < 10 * writes) together.push(await write(writes + next++))
  }
  await Promise.all(Array.from({ length: 64 }, writer))
  const batches = journal.counters.batches - batchesBefore
  await journal.close()
  return {
    alone: quantiles(alone),
    at64: quantiles(together),
    writesPerBatchAt64: Math.round((10 * together.length) / batches) / 10,
  }
}

async function processStarts(dataDir: string) {
  const runtime = createProcessRuntime({
    dataDir,
    nodeId: 'calibrate',
    onExit: () => undefined,
    limits: 'none',
  })
  await runtime.observe()
  return startsOf(runtime, { process: { command: ['sleep', '600'] } })
}

async function containerStarts() {
  const missing = whyNoEngine()
  if (missing !== undefined) return { missing }
  const engine = startEngine()
  try {
    const runtime = createDockerRuntime({
      nodeId: 'calibrate',
      cluster: 'calibrate',
      onExit: () => undefined,
      host: `unix://${engine.socketPath}`,
    })
    await runtime.available()
    await runtime.observe()
    return await startsOf(runtime, { docker: { image, args: ['sleep', '600'], network: 'none' } })
  } finally {
    engine.down()
  }
}

async function startsOf(runtime: Runtime, task: object) {
  const spec = taskSpec(task)
  const [start, stop]: [number[], number[]] = [[], []]
  // The first five warm up the code.
  for (let i = -5; i < starts; i++) {
    const allocation = `job.${i + 5}.00000001`
    const startedAt = performance.now()
    await runtime.start({ allocation, task: 'main', job: 'job', slot: 0, spec, ports: {}, env: {} })
    const upAt = performance.now()
    await runtime.stop({ allocation, task: 'main' }, 1000)
    const downAt = performance.now()
    await runtime.remove(allocation)
    if (i < 0) continue
    start.push((upAt - startedAt) * 1000)
    stop.push((downAt - upAt) * 1000)
  }
  await runtime.close()
  return { start: quantiles(start), stop: quantiles(stop) }
}
