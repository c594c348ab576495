/** Runs an agent as a process: gets what it needs to start, handles signals and bugs, and sets the exit code. */

import { flushCompileCache } from 'node:module'
import { setTimeout as sleep } from 'node:timers/promises'
import { suspectsOf } from '../../protocol/replication/set-aside.ts'
import { AgentError, bugExitCode } from '../base/errors.ts'
import { onUnreadableFile } from '../base/json/note-file.ts'
import { createLogger, type Logger } from '../base/logger.ts'
import { optimizeSooner } from '../base/optimizer.ts'
import { MachineAddresses } from '../cluster/machine/addresses.ts'
import { type FetchKey, openDataDirectory } from '../data/data-directory.ts'
import { withInheritedPolicy } from '../data/formats/open-format.ts'
import type { InCloud } from '../features/cloud/this-machine.ts'
import { noteEnd } from '../features/doctor/last-end.ts'
import type { Seeker } from '../features/join/find.ts'
import { loadRuntimes } from '../tasks/runtime/factories.ts'
import { evictSquatters } from '../tasks/runtime/isolation/squatters.ts'
import { Agent, type AgentInit } from './agent.ts'
import { createFeatures } from './features.ts'
import { becomeChildOfInit } from './init-process.ts'
import { listenFailure } from './listen-failure.ts'
import { seekerOf } from './node-description.ts'
import type { SettingWarning } from './setting-warnings.ts'
import { type Flags, isApiOpen, readSettings, type Settings } from './settings.ts'
import { isShuttingDown, notifySystemd } from './systemd.ts'

/** Time to tell the other members and to remove what tasks have left, after the tasks have had their grace. */
const leaveMarginMs = 30_000
/** While tasks stop, systemd is asked this often for this much more time. So it still kills an agent that hangs. */
const heartbeatMs = 5000
const extensionMs = 90_000
const forcedExitCode = 1

/** Only the calibration of the simulator passes other `runtimes`. */
export async function runAgent(flags: Flags, runtimes = loadRuntimes): Promise<void> {
  becomeChildOfInit()
  const warnings: SettingWarning[] = []
  const settings = readSettings(flags, process.env, (warning) => warnings.push(warning))
  const logger = createLogger(settings)
  for (const { code, message } of warnings) logger.warn({ code }, message)
  onUnreadableFile((file) =>
    logger.warn(
      { code: 'unreadable-file', file },
      'a stored file cannot be read, and is treated as missing',
    ),
  )
  const onBug = (error: unknown, record?: string) => {
    const keys = suspectsOf(error).map(({ key }) => key)
    logger.fatal(
      { err: error, record, ...(keys.length > 0 && { keys }) },
      'internal error: the agent is exiting',
    )
    const message = `internal error, see the log. The flight record is ${record ?? 'missing'}`
    noteEnd(settings.data, { code: 'bug', message })
    process.exit(bugExitCode)
  }
  let agent: Agent | undefined
  const crash = (error: unknown) => (agent === undefined ? onBug(error) : agent.crash(error))
  process.on('uncaughtException', crash)
  process.on('unhandledRejection', crash)
  const signals = waitForSignals(logger, () => agent)
  const machine = new MachineAddresses(settings)
  await machine.reconcile()
  const init: AgentInit = { settings, logger, machine, onBug }
  agent = await startAgent(init, signals.asked, runtimes).catch((error) => {
    if (error instanceof AgentError) noteEnd(settings.data, error)
    throw error
  })
  noteEnd(settings.data, undefined)
  if (signals.isAsked()) void leave(agent, logger)
  notifySystemd('READY=1', logger)
  // Writes the compile cache now, if there is one. At the end it would be too late for an agent that is killed.
  flushCompileCache()
  optimizeSooner()
  await agent.stopped
  if (agent.failure !== undefined) {
    logger.error(agent.failure.message)
    noteEnd(settings.data, agent.failure)
    process.exit(agent.failure.exitCode)
  }
  logger.info('agent has stopped')
  process.exit(0)
}

async function startAgent(
  init: AgentInit,
  askedToEnd: Promise<void>,
  runtimes: typeof loadRuntimes,
): Promise<Agent> {
  const { logger } = init
  const cloud = await askCloud(init.settings)
  const settings = { ...init.settings, labels: { ...cloud.labels, ...init.settings.labels } }
  const directory = await openDataDirectory(settings, keyFetcher(init, askedToEnd))
  const { damage } = directory.journal
  if (damage !== undefined)
    logger.error(
      { damage, kept: directory.entries.length },
      'the journal was damaged: the intact records were kept, and the rest is fetched from other nodes',
    )
  directory.unreadable.log(logger)
  const { api, listen, ingress } = settings
  const ports = [api, listen, ingress?.http, ingress?.https].flatMap((each) => each?.port || [])
  for (const eviction of evictSquatters(settings.data, ports)) logger.warn(eviction)
  const given = { policy: settings.policy, isApiOpen: isApiOpen(settings) }
  const allowing = { ...settings, policy: withInheritedPolicy(given, directory.inherited, logger) }
  const agent = new Agent(
    { ...init, settings: allowing },
    directory,
    await runtimes(settings),
    (context) => createFeatures(context, allowing, cloud),
  )
  try {
    await agent.start()
  } catch (error) {
    await agent.close()
    throw error
  }
  return agent
}

async function askCloud({ cloud }: Settings): Promise<InCloud> {
  if (cloud === 'none') return { labels: {} }
  const { describeMachine } = await import('../features/cloud/this-machine.ts')
  return await describeMachine(cloud)
}

/** The wait for the key has no limit, so a signal ends it. Nothing runs yet that would have to be stopped. */
function keyFetcher(
  { settings, logger, machine }: AgentInit,
  askedToEnd: Promise<void>,
): FetchKey | undefined {
  const { joinToken: token, join, listen, name } = settings
  if (token === undefined) return undefined
  // The machine may get its address only while it waits for the key.
  const seeker = (): Seeker => {
    machine.refresh()
    return seekerOf(settings, machine.advertised, token.cluster)
  }
  return async (identity) => {
    const { fetchKey } = await import('../features/join/fetch-key.ts')
    const fetched = fetchKey({ token, identity, name, join, listen, seeker, logger })
    const handover = await Promise.race([fetched, askedToEnd]).catch((error) => {
      throw listenFailure(error, '--listen', `${listen.host}:${listen.port}`)
    })
    return handover ?? process.exit(0)
  }
}

/** Lets the agent leave, and ends the process if that takes too long. */
async function leave(agent: Agent, logger: Logger): Promise<void> {
  const [isShutdown] = await Promise.all([isShuttingDown(), agent.prepareToLeave()])
  if (isShutdown) logger.info('the machine is shutting down: stopping tasks')
  agent.leave(isShutdown)
  let limitMs = leaveMarginMs
  // Time in which the agent is stalled does not count.
  for (let waitedMs = 0; waitedMs < limitMs; waitedMs += heartbeatMs) {
    if (!agent.keepsTasks) notifySystemd(`EXTEND_TIMEOUT_USEC=${extensionMs * 1000}`, logger)
    await sleep(heartbeatMs)
    // An agent that has just started learns of its tasks only now.
    limitMs = Math.max(limitMs, agent.longestStopMs() + leaveMarginMs)
  }
  exitNow(logger, `timed out after ${limitMs / 1000} s`)
}

function exitNow(logger: Logger, reason: string): never {
  logger.warn(`exiting immediately: ${reason}`)
  process.exit(forcedExitCode)
}

/** After the first signal the agent leaves. A second signal, or too long a wait, ends the process at once. */
function waitForSignals(logger: Logger, agent: () => Agent | undefined) {
  let isAsked = false
  const asked = Promise.withResolvers<void>()
  const onSignal = (signal: NodeJS.Signals) => {
    if (isAsked) exitNow(logger, 'second signal received')
    isAsked = true
    asked.resolve()
    logger.info({ signal }, 'the agent is leaving the cluster')
    const started = agent()
    if (started !== undefined) void leave(started, logger)
  }
  process.on('SIGTERM', onSignal)
  process.on('SIGINT', onSignal)
  // People send this to have settings read again. systemd would take the end for a clean one, and leave it at that.
  if (process.env.INVOCATION_ID !== undefined && process.ppid === 1)
    process.on('SIGHUP', () =>
      logger.warn('SIGHUP ignored: restart the agent to reload its settings'),
    )
  return { isAsked: () => isAsked, asked: asked.promise }
}
