/** Turns refusals and network errors into failures that tell the user what to do. */
import type { IncomingMessage } from 'node:http'
import { ApiError, type ProblemBody, parseProblem } from './api-error.ts'
import type { Endpoint } from './endpoint.ts'
import { CommandFailure, Refusal, Unauthorized, Unreachable } from './failure.ts'

/** Reads why the agent has refused a request. */
export async function refusalIn(
  answer: IncomingMessage,
  givenToken: string | undefined,
): Promise<CommandFailure> {
  const text = await readAll(answer)
  // The agent says by itself whether an access token has expired or was revoked.
  if (answer.statusCode === 401 && !givenToken?.startsWith('stl_'))
    return new Unauthorized(givenToken === undefined ? tokenNeeded : tokenRefused, [])
  const problem = parseProblem(text)
  const error = new ApiError(answer.statusCode ?? 0, problem && (await withCause(problem)))
  const failure =
    problem === undefined
      ? new CommandFailure(`the agent answered ${error.status}`, [text])
      : failureOf(error)
  failure.answer = error
  return failure
}

export function unreachable(
  { api, isPinned }: Endpoint,
  error: NodeJS.ErrnoException,
): Unreachable {
  if (isPinned && /CERT|SIGNATURE|SSL|EPROTO/.test(error.code ?? ''))
    return new Unreachable(
      `${api.origin} did not prove that it is an agent of this cluster, so nothing was sent. ` +
        'If the cluster was replaced, remove its context and set it again',
      'it did not prove that it is an agent of this cluster',
    )
  if (error.code === 'ERR_TLS_CERT_ALTNAME_INVALID')
    return new Unreachable(
      `the certificate of the agent is not for ${api.hostname}. Put that address into /etc/hosts as api.starling, ` +
        'and use this name. Or give the agents a certificate for it with --tls-cert',
    )
  if (/CERT|SIGNATURE/.test(error.code ?? ''))
    return new Unreachable(
      `the certificate of ${api.origin} is not trusted: ${error.message}. ` +
        'Put what `starling authority` prints on a node into a file, and name that in NODE_EXTRA_CA_CERTS',
    )
  // Codes that begin with HPE_ are those of the HTTP parser.
  const isOther = error.code?.startsWith('HPE_')
  const other = "the server does not speak HTTP (is this the agent's --listen port?)"
  const refused = error.code === 'ECONNREFUSED' ? 'connection refused' : error.message
  const reason = isOther ? other : refused
  // Where an agent is installed, `starling agent` would found a second cluster beside it.
  const remedy = process.execPath.match(/^\/(opt|usr\/lib)\/starling\//)
    ? 'If this machine has one, it may be restarting: see `systemctl status starling`. Or'
    : 'Start one with `starling agent`, or'
  return new Unreachable(
    `no agent at ${api.origin}: ${reason}. ${remedy} name another with --api`,
    reason,
  )
}

/** Released agents send no cause. The patterns for their sentences are loaded only after a failure. */
async function withCause(problem: ProblemBody): Promise<ProblemBody> {
  if (problem.cause !== undefined) return problem
  const { olderProblemCause } = await import('../../protocol/records/older-reasons.ts')
  return { ...problem, cause: olderProblemCause(problem.code ?? '', problem.detail ?? '') }
}

function failureOf({ status, detail, cause, issues }: ApiError): CommandFailure {
  const parameters = issues.filter(({ path }) => path.startsWith('?'))
  if (parameters.length > 0)
    return new CommandFailure(
      parameters.map(({ path, message }) => `${optionOf(path)} ${message}`).join('; '),
    )
  if (status === 401) return new Unauthorized(detail, [])
  // A command that waits for something keeps waiting while an agent starts.
  if (cause?.code === 'starting' || cause?.code === 'starting-or-leaving')
    return new Unreachable(detail)
  return new Refusal(detail, issues, cause?.code === 'unknown-route' ? [olderAgent] : [])
}

const olderAgent =
  'the agent may be of an earlier release: ask another with --api, or use the `starling` that came with it'

/** Most parameters have the names of the options that set them. */
function optionOf(parameter: string): string {
  const name = parameter.slice(1)
  return `--${optionNames[name] ?? name}`
}

const optionNames: { readonly [parameter: string]: string } = { w: 'copies' }

const tokenNeeded =
  'the agent requires a token: `starling token` prints it on a node; ' +
  'give it with --token or STARLING_TOKEN. On the node itself, `sudo starling` needs none'

const tokenRefused =
  'the agent does not accept this token: `starling token` prints the current one on a node. ' +
  "It changes with the cluster's key, and agents with `--cluster-token off` take only those of " +
  '`starling token --role`'

export async function readAll(answer: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = []
  try {
    for await (const chunk of answer) chunks.push(chunk as Buffer)
  } catch (error) {
    throw new Unreachable(`incomplete response: ${(error as Error).message}`)
  }
  return Buffer.concat(chunks).toString()
}
