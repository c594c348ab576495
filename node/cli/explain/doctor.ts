/** `doctor`: what is wrong with an agent and its cluster, or with a snapshot, and what to do about it. */

import type { Command } from 'commander'
import type { Condition } from '../../../protocol/records/condition.ts'
import { nodeConditions } from '../../../protocol/records/node-conditions.ts'
import { conditionsIn, type ReportedConditions } from '../../base/conditions.ts'
import { readTextFile } from '../../base/decode-text.ts'
import { printable } from '../../base/printable.ts'
import type { Client } from '../../client/client.ts'
import { CommandFailure, Ended, Unreachable } from '../../client/failure.ts'
import { sayQuorum } from '../../client/quorum-words.ts'
import type { Finding, Report } from '../../features/doctor/rules/facts.ts'
import { type CommonOptions, clientOf, print, printJson, reading } from '../command.ts'
import { paint } from '../text/colour.ts'

/** An agent that is well answers /readyz at once. It gives each of the others 20 s at most. */
const [readyMs, reportMs] = [10_000, 40_000]

/** The simulator takes snapshots of the same size. */
const snapshotBytesMax = 500 * 1024 * 1024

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
  let content: unknown
  try {
    content = JSON.parse(readTextFile(file, snapshotBytesMax))
  } catch (error) {
    throw new CommandFailure(`${file} cannot be read: ${printable((error as Error).message)}`)
  }
  const report = examineSnapshot(content)
  if ('wrong' in report)
    throw new CommandFailure(`${file} is not a file of \`starling snapshot\`: ${report.wrong}`)
  return report
}

async function ask(client: Client): Promise<Report> {
  let conditions: Condition[] | undefined
  let signal = AbortSignal.timeout(readyMs)
  try {
    const { body } = await client.ask({ path: '/readyz', signal })
    conditions = conditionsOfReadiness(body)
    // The examination would wait for the disk.
    if (conditions.some(({ code }) => code === nodeConditions.diskHung.code))
      return await onlyConditions(conditions)
    signal = AbortSignal.timeout(reportMs)
    return (await client.ask({ path: '/v1/doctor', signal })).body as Report
  } catch (error) {
    if (!(error instanceof CommandFailure)) throw error
    if (conditions !== undefined) return await onlyConditions(conditions, error)
    const { judgeAbsence, lookForAgent } = await import('./no-agent.ts')
    // The client's own remedy is left out, because the doctor knows a better one.
    const reason = error instanceof Unreachable ? error.reason : error.message
    const absence = await lookForAgent(client.api, signal.aborted ? undefined : reason)
    const report = await askAnother(client)
    return { ...report, findings: [judgeAbsence(absence), ...report.findings] }
  }
}

async function askAnother(client: Client): Promise<Report> {
  const scope = 'No agent responded, so the cluster was not checked.'
  if (!client.hasOtherAgents) return { scope, findings: [] }
  try {
    const signal = AbortSignal.timeout(readyMs + reportMs)
    return (await client.ask({ path: '/v1/doctor', signal })).body as Report
  } catch (error) {
    if (!(error instanceof CommandFailure)) throw error
    if (error instanceof Unreachable) return { scope, findings: [] }
    return { scope: `Another agent could not check the cluster: ${error.message}.`, findings: [] }
  }
}

function conditionsOfReadiness(body: unknown): Condition[] {
  const readiness = (body ?? {}) as ReportedConditions & { status?: string }
  if (readiness.status === 'ok' || readiness.status === 'degraded') return conditionsIn(readiness)
  throw new CommandFailure('the server is not a Starling agent')
}

/** An agent shows its own conditions to everybody, also if it is older or the token is not an admin's. */
async function onlyConditions(conditions: Condition[], refusal?: CommandFailure): Promise<Report> {
  const { judgeCondition } = await import('../../features/doctor/rules/conditions.ts')
  const unexamined: Finding | undefined = refusal && {
    cause: 'not-examined',
    severity: 'problem',
    say: `The agent is running, but could not check the cluster: ${refusal.message}.`,
    todo: "Run the doctor as root on a node, or with an admin's --token. Older agents have no doctor.",
  }
  return {
    scope: 'Only the public conditions of this agent were checked.',
    findings: conditions.map((each) => judgeCondition('The agent', each)).concat(unexamined ?? []),
  }
}

function show({ scope, findings, quorum }: Report): string {
  const lines = findings.map(({ severity, cause, say, todo }) => {
    const head = paint(severity, severity === 'problem' ? 'red' : 'yellow')
    return `${head} (${printable(cause)}): ${printable(say)}\n  → ${printable(todo)}\n\n`
  })
  if (quorum !== undefined) lines.push(`${printable(sayQuorum(quorum))}.\n`)
  const verdict = findings.length === 0 ? ' No problems found.' : ''
  return `${lines.join('')}${printable(scope)}${verdict}\n`
}
