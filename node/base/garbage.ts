/**
 * Gives memory back to the system when the agent has become calm. V8 collects garbage when the heap has grown by a good
 * part, and then keeps the pages. So after many short tasks an agent would hold 20 MiB more than it needs, for as long
 * as little happens. To collect all of it takes 0.1 to 0.2 s, in which the agent stands still, so a busy agent is left
 * to V8. So is one on a busy machine, where it could take seconds, and others might believe that the agent is dead.
 */
import { getHeapStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { readOrEmpty } from './attempt.ts'
import type { ControllerSpec } from './controller/controller.ts'

function collect(
  flavor: 'regular' | 'last-resort',
  type: 'major' | 'minor' = 'major',
): Promise<void> {
  if (gc === undefined) {
    // Node.js has a function for it only with this flag.
    setFlagsFromString('--expose-gc')
    gc = runInNewContext('gc') as Collect
  }
  return gc({ type, execution: 'async', flavor })
}

type Collect = (how: object) => Promise<void>
let gc: Collect | undefined

/** Of a core. An agent with nothing to do uses a hundredth. */
const calmShare = 0.05
/** With 5 s for each look, 0.2 s / 60 s = 0.3 % of a core at worst. */
const looksBetween = 12
const worthBytes = 4 * 1024 * 1024
/** To collect more than this at once could stop the agent for a second. A cluster with so much is left to V8. */
const quicklyCollectedBytes = 256 * 1024 * 1024

/** A process needs only one. `waitedMs` returns for how long it has waited for a processor. */
export function collectWhenCalm(resyncMs = 5000, waitedMs = readWaitedMs): ControllerSpec {
  let cpu = process.cpuUsage()
  let waited = waitedMs()
  let heldAtLast = 0
  // An agent that ends within a minute, as most in tests do, need not collect anything.
  let looksLeft = looksBetween
  const reconcile = async (): Promise<void> => {
    const { user, system } = process.cpuUsage(cpu)
    cpu = process.cpuUsage()
    const usedMs = (user + system) / 1000
    const hadToWait = waitedMs() - waited > usedMs
    waited = waitedMs()
    looksLeft -= 1
    limitGrowth()
    if (hadToWait || usedMs > calmShare * resyncMs) return
    if (looksLeft > 0 || heldBytes() < heldAtLast + worthBytes) return
    looksLeft = looksBetween
    await collect('last-resort')
    heldAtLast = heldBytes()
  }
  return { name: 'heap', startDelayMs: resyncMs, resyncMs, reconcile }
}

/**
 * V8 would let a busy heap grow to four times what it holds before it collects. With much less room than this it cannot
 * finish its small steps in time, and stops the agent for the rest.
 */
const growthBytes = 48 * 1024 * 1024

/** Returns by how much the heap may grow until V8 collects it in small steps. */
export function growthPercent(usedBytes: number): number {
  return Math.max(10, Math.min(300, Math.round((100 * growthBytes) / usedBytes)))
}

function limitGrowth(): void {
  if (frugal !== undefined) return
  setFlagsFromString(`--heap-growing-percent=${growthPercent(getHeapStatistics().used_heap_size)}`)
}

/** The flags are taken back so long after the last call, because they slow the agent down. */
const frugalMs = 60_000
let frugal: NodeJS.Timeout | undefined

/**
 * For the next minute the heap may grow by only a tenth, and V8 gives free pages back. V8 sets the next limit when it
 * collects, so it has to collect once now.
 */
export function collectSooner(): void {
  if (frugal !== undefined) return void frugal.refresh()
  setFlagsFromString('--heap-growing-percent=10 --optimize-for-size')
  if (heldBytes() < quicklyCollectedBytes) void collect('regular')
  frugal = setTimeout(() => {
    frugal = undefined
    setFlagsFromString('--no-optimize-for-size')
    limitGrowth()
  }, frugalMs).unref()
}

const streamedBytesMax = 4 * 1024 * 1024
let streamedBytes = 0

/** A stream leaves large buffers but few objects, so V8 would wait too long before it collects the young generation. */
export function noteStreamed(bytes: number): void {
  streamedBytes += bytes
  if (streamedBytes < streamedBytesMax) return
  streamedBytes = 0
  void collect('regular', 'minor')
}

/** Linux counts that for the main thread. */
function readWaitedMs(): number {
  return Number(readOrEmpty('/proc/self/schedstat').split(' ')[1] ?? 0) / 1e6
}

/** Buffers are outside of the heap. */
function heldBytes(): number {
  const { total_heap_size: heap, external_memory: outside } = getHeapStatistics()
  return heap + outside
}
