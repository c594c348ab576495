/** `rebalance` moves instances so that nodes are about equally full, and jobs are spread as they ask. */

import { type Command, InvalidArgumentError, Option } from 'commander'
import type { Client } from '../../client/client.ts'
import { CommandFailure, Unreachable } from '../../client/failure.ts'
import { automaticSentence } from '../../client/rebalance-words.ts'
import type { Plan, RebalanceStatus } from '../../features/rebalance/shapes.ts'
import { type CommonOptions, print, printJson, reading, readNumber } from '../command.ts'
import { isConfirmed } from '../confirm.ts'
import { waitFor } from '../wait.ts'
import { movesTable, planText, rowsAsked, statusText } from './text.ts'

const path = '/v1/rebalance'

interface Options extends CommonOptions {
  readonly only?: string[]
  readonly tolerance?: number
  readonly maxMoves?: number
  readonly parallel?: number
  readonly stopFirst?: boolean
  readonly moveVolumes?: boolean
  readonly plan?: boolean
  readonly yes?: boolean
  readonly detach?: boolean
  readonly status?: boolean
  readonly wait?: boolean
  readonly cancel?: boolean
  readonly auto?: 'on' | 'off'
  readonly every?: string
}

const modes = ['plan', 'status', 'wait', 'cancel', 'auto']

export function addRebalance(program: Command): void {
  const mode = (flags: string, description: string) => {
    const option = new Option(flags, description)
    return option.conflicts(modes.filter((other) => other !== option.name()))
  }
  reading(program, 'rebalance [jobs...]', 'Move instances to even out load and spread')
    .addOption(mode('--plan', 'only show the moves'))
    .option('--only <aims>', 'the goals: any of spread,affinity,load', (aims: string) =>
      aims.split(','),
    )
    .option(
      '--tolerance <points>',
      "allowed difference from the cluster's load, in percentage points (default: 5)",
      readNumber,
    )
    .option('--max-moves <count>', 'the maximum number of moves', readNumber)
    .option(
      '--parallel <count>',
      'moves at a time (default: 4, or a tenth of the nodes)',
      readNumber,
    )
    .option('--stop-first', 'also move instances that must stop first, such as singletons')
    .option('--move-volumes', 'also move instances with volumes; they stop during the copy')
    .option('-y, --yes', 'begin without confirmation')
    .option('--detach', 'do not wait for the end')
    .addOption(mode('--status', 'show the progress of the latest rebalance'))
    .addOption(mode('--wait', 'wait for the end of the rebalance that is under way'))
    .addOption(mode('--cancel', 'start no further moves'))
    .addOption(
      mode('--auto <state>', 'enable or disable automatic rebalancing with these options').choices([
        'on',
        'off',
      ]),
    )
    .option('--every <duration>', 'with --auto on: how often to check the balance (default: 5m)')
    .act(perform)
}

async function perform(client: Client, jobs: string[], options: Options): Promise<void> {
  const { only, tolerance, maxMoves, parallel, stopFirst, moveVolumes, every, auto } = options
  const given = { only, tolerance, maxMoves, parallel, stopFirst, moveVolumes }
  const wish = { ...given, jobs: jobs.length > 0 ? jobs : undefined }
  const isAboutAll = options.status || options.wait || options.cancel || auto === 'off'
  if (isAboutAll && Object.values(wish).some((value) => value !== undefined))
    throw new InvalidArgumentError('jobs and limits are only for a new rebalance, or for --auto on')
  if (every !== undefined && auto !== 'on')
    throw new InvalidArgumentError('--every is only for --auto on')
  if (options.status) return show(await client.get<RebalanceStatus>(path), options)
  if (options.wait) return await follow(client, undefined, options)
  if (options.cancel) return await cancel(client, options)
  if (auto === undefined) return await begin(client, wish, options)
  const status = await (auto === 'on'
    ? client.put<RebalanceStatus>(`${path}/automatic`, { ...wish, every })
    : client.delete<RebalanceStatus>(`${path}/automatic`))
  if (options.json) printJson(status)
  else print(`${automaticSentence(status.automatic)}\n`)
}

/** The moves that were shown are sent back, so exactly those are made. */
async function begin(client: Client, wish: object, options: Options): Promise<void> {
  const { rebalance: last } = await client.get<RebalanceStatus>(path)
  if (last?.state === 'running' || last?.state === 'cancelling')
    throw new CommandFailure(last.summary, [
      '`starling rebalance --wait` follows it, and --cancel ends it',
    ])
  const plan = await client.post<Plan>(`${path}/plan`, wish)
  if (options.plan || plan.moves.length === 0)
    return options.json ? printJson(plan) : print(planText(plan))
  if (options.yes) process.stderr.write(planText(plan, rowsAsked))
  else if (!(await isConfirmed(planText(plan, rowsAsked), 'Move these instances?'))) return
  const moves = plan.moves.map(({ allocation, toId: to, aim }) => ({ allocation, to, aim }))
  const begun = await client.post<RebalanceStatus>(path, { ...wish, moves })
  if (!options.detach) return await follow(client, begun.rebalance?.id, options)
  if (options.json) printJson(begun)
  else print('Rebalance started. Run `starling rebalance --status` to see its progress.\n')
}

async function cancel(client: Client, options: Options): Promise<void> {
  const status = await client.delete<RebalanceStatus>(path)
  if (options.json) return printJson(status)
  print('Rebalance cancelled. Moves in progress will finish.\n')
  if (status.automatic !== null)
    print(
      'Automatic rebalancing is still enabled. Disable it with `starling rebalance --auto off`.\n',
    )
}

/** Fails unless all moves were made that were still needed. */
async function follow(client: Client, id: string | undefined, options: Options): Promise<void> {
  const look = async () => {
    const status = await client.get<RebalanceStatus>(path)
    if (status.rebalance === null) throw new CommandFailure('there has been no rebalance')
    const { state, summary: text } = status.rebalance
    if (status.rebalance.id !== (id ?? status.rebalance.id))
      throw new CommandFailure('another rebalance has replaced this one')
    return { text, isDone: state !== 'running' && state !== 'cancelling', status }
  }
  const goesOn = 'the rebalance continues: any agent shows it with `starling rebalance --status`'
  const never = () => new CommandFailure(goesOn)
  const { status } = await waitFor(look, Number.POSITIVE_INFINITY, never, goesOn).catch((error) => {
    throw error instanceof Unreachable ? new CommandFailure(error.message, [goesOn]) : error
  })
  const { state, moves } = status.rebalance!
  const left = moves.filter((move) => move.state !== 'done')
  if (options.json) printJson(status)
  else if (left.length > 0) print(movesTable(left))
  if (state === 'complete') return
  throw new CommandFailure(`${left.length} of ${moves.length} moves were not made`, [
    '`starling rebalance --plan` shows what is left to do',
  ])
}

function show(status: RebalanceStatus, { json }: Options): void {
  if (json) printJson(status)
  else print(statusText(status))
}
