/**
 * `why` and `graph`: where each slot runs, and for a slot that waits, what each node lacks; and which jobs wait for
 * which others.
 */

import type { Command } from 'commander'
import type { Job, Why } from '../../api/jobs.ts'
import type { Client } from '../../client/client.ts'
import { CommandFailure } from '../../client/failure.ts'
import { compactDuration } from '../../client/units.ts'
import {
  type CommonOptions,
  clientOf,
  print,
  printJson,
  readArgument,
  reading,
} from '../command.ts'
import { jobPath, readFolder } from '../names.ts'
import { stateCell } from '../text/colour.ts'
import { asDot, asMermaid, asTrees, edgesOf, relatedTo } from '../text/graph.ts'
import { type Cell, table } from '../text/table.ts'

type Slot = Why['slots'][number]

export function addWhy(program: Command): void {
  reading(program, 'why <job> [slot]', 'Explain where each instance runs, or why it is pending')
    .option('--from <snapshot>', 'answer from a file of `starling snapshot`, and ask no agent')
    .action(
      async (job: string, slot: string | undefined, options: WhyOptions, command: Command) => {
        const only = slot === undefined ? undefined : readArgument('slot', slot)
        const { why, at } =
          options.from === undefined
            ? await askWhy(clientOf(options, command), job, only)
            : await (await import('./why-from.ts')).whyFrom(options.from, job, only)
        if (options.json) printJson(why)
        else print(showWhy(why, only, at))
      },
    )
  reading(program, 'graph [job]', 'Show the dependencies between jobs')
    .option('--dot', 'for Graphviz')
    .option('--mermaid', 'for Mermaid')
    .act(async (client, name: string | undefined, options: GraphOptions) => {
      const jobs = await readGraph(client, name)
      if (options.json) return printJson({ edges: edgesOf(jobs) })
      const draw = options.dot ? asDot : options.mermaid ? asMermaid : asTrees
      print(draw(jobs) || 'no job dependencies; define them with `needs` or `after`\n')
    })
}

interface WhyOptions extends CommonOptions {
  from?: string
}

async function askWhy(client: Client, job: string, slot: number | undefined) {
  return { why: await client.get<Why>(`${jobPath(job)}/why`, { slot }), at: Date.now() }
}

async function readGraph(client: Client, name: string | undefined): Promise<Job[]> {
  if (name === undefined || name.endsWith('/'))
    return await client.list<Job>('/v1/jobs', { folder: name && readFolder(name) })
  // Says so if there is no such job.
  await client.get(jobPath(name))
  return relatedTo(name, await client.list<Job>('/v1/jobs'))
}

interface GraphOptions extends CommonOptions {
  dot?: boolean
  mermaid?: boolean
}

function showWhy(
  { job, steward, note, slots }: Why,
  only: number | undefined,
  now: number,
): string {
  const shown = only === undefined ? slots : slots.filter(({ slot }) => slot === only)
  if (only !== undefined && shown.length === 0)
    throw new CommandFailure(`${job} has no instance ${only}: its count is ${slots.length}`)
  const led = steward === null ? 'scheduled by each node' : `scheduled by ${steward.node}`
  const head = `${job}: ${led}\n${note === undefined ? '' : `${note}\n`}`
  const rows = shown.map((each): Cell[] => [
    String(each.slot),
    stateCell(each.state),
    each.node ?? '-',
    showReason(each, now),
  ])
  const heads = ['INSTANCE', 'STATE', 'NODE', 'REASON']
  const places = table(rows.some((row) => row.at(-1) !== '') ? heads : heads.slice(0, -1), rows)
  const explained = only === undefined ? shown.filter(({ node }) => node === undefined) : shown
  return [head, places, ...alike(explained).map(showCandidates)].join('')
}

function showReason({ reason, until }: Slot, now: number): string {
  const [first = ''] = (reason ?? '').split('\n')
  if (until === undefined || until <= now) return first
  return `${first}${first === '' ? '' : '; '}retrying in ${compactDuration(until - now + 999)}`
}

/** Groups the slots that wait for the same reasons, so that these are shown once. */
function alike(slots: readonly Slot[]): Slot[][] {
  const ranked = slots.filter(({ candidates }) => candidates.length > 0)
  return [...Map.groupBy(ranked, ({ candidates }) => JSON.stringify(candidates)).values()]
}

function showCandidates(slots: readonly Slot[]): string {
  const numbers = slots.map(({ slot }) => slot).join(', ')
  const rows = slots[0]!.candidates.map(({ node, score, refusal, trouble }) => [
    node,
    score === undefined ? '-' : String(score),
    refusal ?? (trouble === undefined ? 'fits' : `fits, but ${trouble}`),
  ])
  const head = `\ncandidate nodes for instance${slots.length === 1 ? '' : 's'} ${numbers}, lowest score first:\n`
  return head + table(['NODE', 'SCORE', 'RESULT'], rows)
}
