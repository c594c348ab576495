/**
 * The log: one JSON object in each line, or text for people. It also logs the core's notifications, at the level at
 * which an operator should see them.
 */
import { Socket } from 'node:net'
import { type Logger, pino } from 'pino'
import type { MemberId } from '../../protocol/base/id.ts'
import type { Notification } from '../../protocol/contract/effect.ts'
import { clockTrouble } from './clock-trouble.ts'
import { printable } from './printable.ts'

export type { Logger } from 'pino'

export interface LogSettings {
  readonly log: 'auto' | 'pretty' | 'json'
  readonly logLevel: string
  /** Name of the node. */
  readonly name: string
}

export function createLogger(settings: LogSettings): Logger {
  const isPretty = settings.log === 'pretty' || (settings.log === 'auto' && process.stdout.isTTY)
  const options = {
    level: settings.logLevel,
    base: { node: settings.name },
    formatters: { level: (label: string) => ({ level: label }) },
  }
  // The agent must go on if its log cannot be written, because of a closed pipe or a full disk. A command would end.
  process.stdout.removeAllListeners('error').on('error', () => undefined)
  // Pipes, sockets and terminals are streams of this kind, and files are not.
  if (!isPretty && !(process.stdout instanceof Socket)) {
    const destination = pino.destination({ fd: 1, sync: true })
    destination.on('error', () => undefined)
    return pino(options, destination)
  }
  const colours = process.stdout.isTTY && process.env.NO_COLOR === undefined
  let dropped = 0
  const write = (line: string) => {
    if (process.stdout.writableLength > waitingBytesMax) dropped++
    else process.stdout.write(isPretty ? prettyLine(line, colours) : line)
  }
  const logger = pino(options, { write })
  process.stdout.on('drain', () => {
    if (dropped > 0)
      logger.warn({ dropped }, 'lines of this log were dropped, because nobody read it')
    dropped = 0
  })
  return logger
}

/** The agent does not wait for the reader of its log. Lines wait for him instead: 5,000 × 200 B = 1 MiB. */
const waitingBytesMax = 2 ** 20

const colourOf: { readonly [level: string]: number } = { error: 31, warn: 33, debug: 90, trace: 90 }
/** Fields that the line shows in another way, or that a person does not need. */
const hidden = new Set(['time', 'level', 'msg', 'node', 'err'])

export function prettyLine(line: string, colours: boolean): string {
  const entry = JSON.parse(line) as { [field: string]: unknown; time: number; level: string }
  const time = new Date(entry.time).toTimeString().slice(0, 8)
  const fields = Object.entries(entry)
    .filter(([name, value]) => !hidden.has(name) && value !== null)
    .map(([name, value]) => `${name}=${typeof value === 'string' ? value : JSON.stringify(value)}`)
  const { stack, message } = (entry.err ?? {}) as { stack?: string; message?: string }
  const text = printable([time, entry.level.padEnd(5), entry.msg, ...fields].join(' '))
  const colour = colours ? colourOf[entry.level] : undefined
  const shown = colour === undefined ? text : `\u001b[${colour}m${text}\u001b[0m`
  return `${shown}${entry.err ? `\n${stack ?? message}` : ''}\n`
}

/** Leaves out what other nodes log themselves. */
export function logNotification(
  logger: Logger,
  notification: Notification,
  { self, nameOf }: { self: MemberId; nameOf: (member: MemberId) => string },
): void {
  const { type } = notification
  switch (type) {
    case 'member-changed': {
      const { member, state, incarnation } = notification.update
      const { previous } = notification
      const level = state === 'down' ? 'warn' : 'info'
      const text = `node ${nameOf(member)} is ${state}`
      return logger[level]({ member, previous, incarnation }, text)
    }
    case 'message-rejected': {
      const { from, reason, detail } = notification.rejection
      return logger.debug({ from, reason, detail }, 'message rejected')
    }
    case 'job-changed': {
      const { job, member, change, count, reason } = notification
      return member === self ? logger.info({ job, count, reason }, `job ${change}`) : undefined
    }
    case 'secret-changed': {
      const { secret, member, change } = notification
      return member === self ? logger.info({ secret }, `secret ${change}`) : undefined
    }
    case 'variable-changed': {
      const { variable, member, change } = notification
      return member === self ? logger.info({ variable }, `variable ${change}`) : undefined
    }
    case 'write-lost':
      return logger.warn(notification, 'a change lost to a concurrent one')
    case 'job-conflict': {
      const { job, winner, loser } = notification
      return logger.warn({ job, winner, loser }, 'job was changed twice at the same time')
    }
    case 'deployment-changed': {
      const { job, version, state, reason } = notification
      const isBad = state === 'failed' || state === 'quarantined'
      return logger[isBad ? 'warn' : 'info']({ job, version, reason }, `deployment ${state}`)
    }
    case 'allocation-changed': {
      const { allocation, member, state, healthy, cause } = notification
      if (member !== self) return
      const reason = cause?.message ?? notification.reason
      const text = healthy ? `allocation is ${state}, healthy` : `allocation is ${state}`
      return logger[state === 'failed' ? 'warn' : 'info']({ allocation, reason }, text)
    }
    case 'slot-waiting': {
      const { job, slot, reason } = notification
      return logger.warn({ job, slot, reason }, 'instance is pending')
    }
    case 'volume-replaced':
      if (notification.member === self) logger.warn(notification, 'an instance has lost its volume')
      return
    case 'volume-left-behind':
      if (notification.member === self) logger.warn(notification, 'a recovered volume is kept')
      return
    case 'address-changed': {
      const { job, address, previous, reason } = notification
      return logger.warn({ job, address, previous }, reason)
    }
    case 'storage-failed':
      return logger.error({ code: notification.code }, 'cannot write to the disk')
    case 'storage-recovered':
      return logger.info('the disk accepts writes again')
    default:
      return logMachineNews(logger, notification, self, nameOf)
  }
}

function logMachineNews(
  logger: Logger,
  notification: Notification,
  self: MemberId,
  nameOf: (member: MemberId) => string,
): void {
  switch (notification.type) {
    case 'clock-changed': {
      const { member, aheadMs } = notification
      const where = member === self ? '' : `node ${nameOf(member)}: `
      const trouble = clockTrouble(aheadMs)
      if (trouble !== undefined) return logger.warn({ aheadMs }, `${where}${trouble}`)
      return logger.info(`${where}the clock is in sync again`)
    }
    case 'task-condition': {
      const { member, isActive, reason, type: _, ...fields } = notification
      if (member !== self) return
      return isActive ? logger.warn(fields, reason) : logger.info(fields, `resolved: ${reason}`)
    }
    case 'mesh-changed':
      return logger.info(`the mesh is ${notification.state}`)
    case 'node-address-changed': {
      const { member, address, previous } = notification
      return logger.warn({ address, previous }, `the address of node ${nameOf(member)} has changed`)
    }
  }
}
