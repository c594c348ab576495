/**
 * A process of the ingress. It listens once the agent has told it the first table. If the agent crashes or is upgraded,
 * it goes on with the last table until the processes of the next agent listen.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { Meters } from '../../autoscale/traffic/meters.ts'
import { Streams } from '../proxy/streams.ts'
import { BuiltIn } from './built-in.ts'
import { Haproxy } from './haproxy.ts'
import {
  beatMs,
  type FromWorker,
  stopMs,
  succession,
  type ToWorker,
  type WorkerOptions,
} from './messages.ts'

/** An agent is back within seconds. Without one the table grows old, and nobody else would end this process. */
const orphanMs = 120_000
/** After an upgrade, downloads and WebSockets have so much time. */
const successionMs = 600_000
/** What has failed is tried again after this time, since a quiet cluster sends no new table. */
const mendMs = 2000
const logMs = 200
/** Lines of the access log that wait for a busy agent. More are lost. */
const logBytesMax = 4 * 2 ** 20

const options: WorkerOptions = JSON.parse(process.argv[2]!)
const meters = new Meters((traffic) => tell({ type: 'traffic', traffic }))
const engine = new (options.haproxy ? Haproxy : BuiltIn)(options, log, meters)
const streams = new Streams((options.http ?? options.https)!.host, meters)
let told: Required<ToWorker> | undefined
let work = Promise.resolve()
let isDue = false
let isDraining = false
let mending: NodeJS.Timeout | undefined
let lines = ''
let isSendingLog = false

function tell(message: FromWorker, done = () => {}): void {
  if (process.connected) process.send!(message, done)
  else done()
}

function log(more: string): void {
  if (process.connected && lines.length < logBytesMax) lines += more
}

function sendLog(done = () => {}): void {
  if (lines === '' || isSendingLog) return void done()
  isSendingLog = true
  tell({ type: 'log', lines }, () => {
    isSendingLog = false
    done()
  })
  lines = ''
}

/** Tables that come while one is followed are skipped, but for the last. */
function follow(): void {
  if (isDue) return
  isDue = true
  work = work.then(followNow).catch((error: Error) => {
    process.stderr.write(`${error.message}\n`)
    process.exit(1)
  })
}

async function followNow(): Promise<void> {
  isDue = false
  clearTimeout(mending)
  if (isDraining) return
  const troubles = [...(await engine.update(told!)), ...(await streams.update(told!.table))]
  tell({ type: 'state', troubles })
  if (troubles.length > 0) mending = setTimeout(follow, mendMs)
}

async function end(withinMs: number): Promise<void> {
  setTimeout(() => process.exit(), withinMs)
  if (isDraining) return
  isDraining = true
  await work
  streams.close()
  await engine.drain()
  while (streams.open > 0) await pause(logMs)
  sendLog(() => process.exit())
}

process.on('message', (message: ToWorker) => {
  told = { certificates: told?.certificates ?? {}, ...message }
  follow()
})
const onOrphaned = () => setTimeout(() => void end(stopMs), told === undefined ? 0 : orphanMs)
if (process.connected) process.on('disconnect', onOrphaned)
else onOrphaned()
process.on('SIGTERM', () => void end(stopMs))
process.on(succession, () => void end(successionMs))
process.stderr.on('error', () => undefined)
setInterval(sendLog, logMs)
setInterval(() => tell({ type: 'beat' }), beatMs)
