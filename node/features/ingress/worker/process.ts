/**
 * A process of the ingress. It listens once the agent has told it the first table. If the agent crashes or is upgraded,
 * it goes on with the last table until the processes of the next agent listen. It ends with its last connection.
 */
import { setTimeout as pause } from 'node:timers/promises'
import type { Result } from '../../../base/controller/controller.ts'
import { runController } from '../../../base/controller/run-controller.ts'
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

/** An agent is back within seconds. Without one the table grows old, and could lead new clients to another job. */
const orphanMs = 120_000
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

/** After an error the agent reports the last words of this process, and starts another. */
const controller = runController({ name: 'routes', reconcile }, (error) => {
  process.stderr.write(`${(error as Error).message}\n`)
  process.exit(1)
})

async function reconcile(): Promise<Result> {
  if (told === undefined) return
  const troubles = [...(await engine.update(told)), ...(await streams.update(told.table))]
  tell({ type: 'state', troubles })
  if (troubles.length > 0) return { requeueAfterMs: mendMs }
}

async function drain(): Promise<void> {
  if (controller.isStopped) return
  controller.stop()
  await controller.idle()
  streams.drain()
  await engine.drain()
  while (streams.open > 0) await pause(logMs)
  sendLog(() => process.exit())
}

process.on('message', (message: ToWorker) => {
  told = { certificates: told?.certificates ?? {}, ...message }
  controller.enqueue()
})
function onOrphaned(): void {
  streams.pin()
  setTimeout(() => void drain(), told === undefined ? 0 : orphanMs)
}
if (process.connected) process.on('disconnect', onOrphaned)
else onOrphaned()
process.on('SIGTERM', () => {
  setTimeout(() => process.exit(), stopMs)
  streams.close()
  void drain()
})
process.on(succession, () => void drain())
process.stderr.on('error', () => undefined)
setInterval(sendLog, logMs)
setInterval(() => tell({ type: 'beat' }), beatMs)
