/** `doctor`: what is wrong with an agent and its cluster, or with a snapshot, and what to do about it. */
import { readFile } from 'node:fs/promises'
import type { Command } from 'commander'
import { printable } from '../../base/printable.ts'
import type { Client } from '../../client/client.ts'
import { CommandFailure, Ended } from '../../client/failure.ts'
import { hungDisk } from '../../cluster/storage/disk-watch.ts'
import type { Finding, Report } from '../../features/doctor/rules/facts.ts'
import { type CommonOptions, clientOf, print, printJson, reading } from '../command.ts'
import { paint } from '../text/colour.ts'

/** An agent that is well answers /readyz at once. It gives each of the others 20 s at most. */
const [readyMs, reportMs] = [10_000, 40_000]

export function addDoctor(program: Command): void {
  reading(program, 'doctor', 'Run diagnostics on the cluster and suggest fixes')
    .option('--from <snapshot>', 'examine a file of `starling snapshot`, and ask no agent')
    .action(async (options: CommonOptions & { from?: string }, command: Command) => {
      const { from, json } = options
      const report = await (from === undefined ? ask(clientOf(options, command)) : read(from))
      if (json) printJson(report)
      else print(show(report))
      if (report.findings.some(({ severity }) => severity === 'problem')) throw new Ended(1)
    })
}

async function read(file: string): Promise<Report> {
  const { examineSnapshot } = await import('../../features/doctor/snapshot.ts')
  const content: unknown = await readFile(file, 'utf8')
    .then(JSON.parse)
    .catch((error: Error) => {
      throw new CommandFailure(`${file} cannot be read: ${printable(error.message)}`)
    })
  const report = examineSnapshot(content)
  if ('wrong' in report)
    throw new CommandFailure(`${file} is no file of \`starling snapshot\`: ${report.wrong}`)
  return report
}

async function ask(client: Client): Promise<Report> {
  let troubles: string[] | undefined
  let signal = AbortSignal.timeout(readyMs)
  try {
    const { body } = await client.ask({ path: '/readyz', signal })
    troubles = troublesIn(body)
    // The examination would wait for the disk.
    if (troubles.includes(hungDisk)) return await onlyTroubles(troubles)
    signal = AbortSignal.timeout(reportMs)
    return (await client.ask({ path: '/v1/doctor', signal })).body as Report
  } catch (error) {
    if (!(error instanceof CommandFailure)) throw error
    if (troubles !== undefined) return await onlyTroubles(troubles, error)
    const { judgeAbsence, lookForAgent } = await import('./no-agent.ts')
    // The client's own remedy is left out, because the doctor knows a better one.
    const reason = error.message.replace(/^no agent at \S+ (.*?)\. [A-Z].*/s, '$1')
    const absence = await lookForAgent(client.api, signal.aborted ? undefined : reason)
    const scope = 'No agent has answered, so the cluster has not been examined.'
    return { scope, findings: [judgeAbsence(absence)] }
  }
}

function troublesIn(readiness: unknown): string[] {
  const { status, troubles = [] } = (readiness ?? {}) as { status?: string; troubles?: string[] }
  if (status === 'ok' || status === 'degraded') return troubles
  throw new CommandFailure('it is a web server, but no agent')
}

/** An agent tells its own troubles to everybody, also if it is older or the token is not an admin's. */
async function onlyTroubles(troubles: string[], refusal?: CommandFailure): Promise<Report> {
  const { judgeTrouble } = await import('../../features/doctor/rules/troubles.ts')
  const unexamined: Finding | undefined = refusal && {
    cause: 'not-examined',
    severity: 'problem',
    say: `The agent runs, but has not examined its cluster: ${refusal.message}.`,
    todo: "Run the doctor as root on a node, or with an admin's --token. An agent of an earlier release has none.",
  }
  return {
    scope: 'Only the troubles that this agent tells everybody have been examined.',
    findings: troubles.map((each) => judgeTrouble('The agent', each)).concat(unexamined ?? []),
  }
}

function show({ scope, findings }: Report): string {
  const lines = findings.map(({ severity, cause, say, todo }) => {
    const head = paint(severity, severity === 'problem' ? 'red' : 'yellow')
    return `${head} (${printable(cause)}): ${printable(say)}\n  → ${printable(todo)}\n\n`
  })
  const verdict = findings.length === 0 ? ' Nothing was found.' : ''
  return `${lines.join('')}${printable(scope)}${verdict}\n`
}
