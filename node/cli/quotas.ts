/** `quotas` and `preemption`: who gets the room when it is scarce. */

import { Argument, type Command, InvalidArgumentError } from 'commander'
import { defaultQuota } from '../../protocol/records/quota.ts'
import type { Written } from '../api/shapes.ts'
import type { Client } from '../client/client.ts'
import { CommandFailure, ignoreStatus } from '../client/failure.ts'
import { pathOf } from '../client/requests.ts'
import { compactBytes, nodeCount } from '../client/units.ts'
import type { Quotas, ShownQuota } from '../features/quotas/routes.ts'
import { readAmount, readTotalCpu } from './amounts.ts'
import { type CommonOptions, print, printJson, reading, readNumber } from './command.ts'
import { readFolder } from './names.ts'
import { type QuorumOptions, quorumOption, quorumQuery, refuseQuorum } from './quorum.ts'
import { table } from './text/table.ts'

type Amounts = NonNullable<ShownQuota['limit']>
type Measure = (typeof measures)[number]

interface SetOptions extends CommonOptions, QuorumOptions {
  limit?: Amounts | typeof none
  share?: Amounts | typeof none
  weight?: number | typeof none
  maxPriority?: number | typeof none
}

const none = 'none'
const measures = ['cpu', 'memory', 'disk', 'gpu', 'instances'] as const

const borrowing =
  "instances beyond a folder's share (0 with only a weight) can be preempted by any job that does " +
  'not borrow, including jobs without a quota; `quotas set default --weight 1` makes all other ' +
  'folders borrow\n'

const examples = `
  starling quotas                                       all of them, with what is used
  starling quotas set shop --limit cpu=8000,memory=16384    never more; millicores and MiB
  starling quotas set data --share gpu=8                more is borrowed, and stopped when others need it
  starling quotas set lab --weight 2 --max-priority 40
  starling quotas set shop --limit memory=32Gi,cpu=none what you leave out stays as it is
  starling quotas set default --weight 1                for each folder that has no quota
  starling quotas rm shop
`

export function addQuotas(program: Command): void {
  reading(program, 'quotas', 'List, set or delete the resource quotas of folders')
    .addArgument(new Argument('[action]').choices(['ls', 'set', 'rm']).default('ls'))
    .argument('[folder]')
    .option('--limit <amounts>', `hard limits for ${measures.join(', ')}`, addAmounts)
    .option('--share <amounts>', 'the guaranteed share', addAmounts)
    .option('--weight <number>', 'the fair-share weight for borrowed capacity', orNone(readNumber))
    .option('--max-priority <number>', 'the highest effective priority', orNone(readNumber))
    .addOption(quorumOption())
    .addHelpText('after', examples)
    .act(async (client, action: string, name: string | undefined, options: SetOptions) => {
      const folder = name && readFolder(name).replace(/\/$/, '')
      if (action === 'ls') refuseQuorum(options, 'a list')
      if (action === 'ls') return show(client, folder, options)
      if (!folder) throw new CommandFailure(`usage: \`starling quotas ${action} FOLDER\``)
      if (action === 'set') return set(client, folder, options)
      await write(client, folder, undefined, {}, options)
    })
  reading(program, 'preemption', 'Show, enable or disable preemption')
    .addArgument(new Argument('[state]').choices(['on', 'off']))
    .act(async (client, state: string | undefined, options: CommonOptions) => {
      if (state === undefined) {
        const { preemption: on } = await client.get<Quotas>('/v1/quotas')
        return options.json ? printJson({ on }) : print(preemptionIs(on))
      }
      const body = { on: state === 'on' }
      const answer = await client.put<Written>('/v1/preemption', body)
      tell(answer, `preemption is ${state}`, options)
    })
}

function orNone<T>(read: (text: string) => T): (text: string) => T | typeof none {
  return (text) => (text === none ? none : read(text))
}

/** The option may be repeated. An amount of `none` is there as undefined, so that it replaces the one that is set. */
function addAmounts(text: string, earlier: SetOptions['limit']): Amounts | typeof none {
  if (text === none) return none
  const pairs = text.split(',').map((pair) => {
    const [name, amount = ''] = pair.trim().split(/=(.*)/s, 2)
    if (measures.includes(name as Measure)) {
      if (amount === none) return [name, undefined]
      if (name === 'gpu' || name === 'instances') return [name, readNumber(amount)]
      return [name, name === 'cpu' ? readTotalCpu(amount) : readAmount('MiB', amount)]
    }
    throw new InvalidArgumentError(
      `write amounts as in cpu=8000,memory=16Gi. There are ${measures.join(', ')}, and NAME=none removes one.`,
    )
  })
  return { ...(earlier !== none && earlier), ...Object.fromEntries(pairs) }
}

const attemptsMax = 16

/** The write is conditional, so that it keeps what others have changed since the read. */
async function set(client: Client, folder: string, options: SetOptions): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    const held = await heldQuota(client, folder, options)
    // Agents of earlier releases tell no version.
    const ifMatch = held?.version ? { 'if-match': `"${held.version}"` } : {}
    try {
      return await write(
        client,
        folder,
        changed(held, options),
        held ? ifMatch : { 'if-none-match': '*' },
        options,
      )
    } catch (error) {
      const isOvertaken = error instanceof CommandFailure && error.status === 409
      if (!isOvertaken || attempt === attemptsMax) throw error
    }
  }
}

/** Without a body it deletes the quota. */
async function write(
  client: Client,
  folder: string,
  body: object | undefined,
  headers: { readonly [name: string]: string },
  options: SetOptions,
): Promise<void> {
  const path = pathOf('quotas', folder)
  const answer = await client.ask({
    method: body ? 'PUT' : 'DELETE',
    path,
    body,
    headers,
    query: quorumQuery(options),
  })
  tell(answer.body as Written, `quota of ${folder} ${body ? 'set' : 'deleted'}`, options)
  if (body && !options.json) await show(client, folder, options)
}

/** Returns the quota that the folder has, with what the options change. It is undefined if nothing is left. */
function changed(held: ShownQuota | undefined, options: SetOptions): object | undefined {
  const fields = (['limit', 'share', 'weight', 'maxPriority'] as const).map((name) => {
    const [given, before] = [options[name], held?.[name]]
    if (typeof given !== 'object') return [name, given === none ? undefined : (given ?? before)]
    const all = { ...(before as Amounts), ...given }
    return [name, Object.values(all).some((amount) => amount !== undefined) ? all : undefined]
  })
  const isEmptied = held !== undefined && fields.every(([, value]) => value === undefined)
  return isEmptied ? undefined : Object.fromEntries(fields)
}

async function heldQuota(
  client: Client,
  folder: string,
  options: QuorumOptions,
): Promise<ShownQuota | undefined> {
  // Agents of earlier releases have only the list.
  if (!options.quorum)
    return (await client.get<Quotas>('/v1/quotas')).items.find((each) => each.folder === folder)
  return await client
    .get<ShownQuota>(pathOf('quotas', folder), quorumQuery(options))
    .catch(ignoreStatus(404))
}

function tell(written: Written, what: string, { json }: CommonOptions): void {
  if (json) return printJson(written)
  print(`${what}, stored on ${nodeCount(written.copies)}\n`)
}

function preemptionIs(isOn: boolean): string {
  return isOn
    ? 'preemption is on: a job that does not fit preempts instances with a lower priority\n'
    : 'preemption is off: priority only affects the scheduling order\n'
}

async function show(client: Client, within: string | undefined, { json }: CommonOptions) {
  const { preemption, items: all } = await client.get<Quotas>('/v1/quotas')
  const items = all.filter(({ folder }) => !within || `${folder}/`.startsWith(`${within}/`))
  if (json) return printJson({ preemption, items })
  const heads = ['FOLDER', 'RESOURCE', 'USED', 'SHARE', 'LIMIT', 'NOTE']
  print(items.length === 0 ? 'no quotas\n' : table(heads, items.flatMap(rowsOf)))
  if (items.some(({ share, weight }) => (share ?? weight) !== undefined)) print(borrowing)
  print(preemptionIs(preemption))
}

function rowsOf(quota: ShownQuota): string[][] {
  const { folder, used, limit = {}, weight, maxPriority } = quota
  const share: Amounts = quota.share ?? {}
  const named = measures.filter((each) => (limit[each] ?? share[each]) !== undefined)
  const notes = [
    folder === defaultQuota && 'for each folder without a quota',
    quota.borrowing && 'borrows',
    weight !== undefined && `weight ${weight}`,
    maxPriority !== undefined && `priority at most ${maxPriority}`,
  ].filter(Boolean)
  return (named.length > 0 ? named : (['cpu', 'memory'] as const)).map((each, i) => [
    i === 0 ? folder : '',
    each,
    ...[used[each], share[each], limit[each]].map((amount) => shownAmount(each, amount)),
    [
      ...(used[each] > (limit[each] ?? Infinity) ? ['over its limit'] : []),
      ...(i === 0 ? notes : []),
    ].join(', '),
  ])
}

/** The units are shown, so that whoever has meant 8 cores sees `8m`. */
function shownAmount(measure: Measure, amount: number | undefined): string {
  if (amount === undefined) return '-'
  if (measure === 'cpu') return `${amount}m`
  return measure === 'memory' || measure === 'disk' ? compactBytes(amount) : String(amount)
}
