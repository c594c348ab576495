/** Finds out why no agent answers, from a knock at its port and from its data directory. */
import { access, constants, statfs } from 'node:fs/promises'
import { dataDirectories } from '../../api/auth/local-token.ts'
import { succeeds } from '../../base/attempt.ts'
import { isUnanswered, type Knocked, knock } from '../../cluster/network/knock.ts'
import { type LastEnd, readLastEnd } from '../../features/doctor/last-end.ts'
import type { Finding } from '../../features/doctor/rules/facts.ts'
import { problem } from '../../features/doctor/rules/rule.ts'
import { isLoopback } from '../../http/auth.ts'

export interface Absence {
  readonly api: string
  readonly knocked: Knocked
  /** Why the request has failed. It is undefined if its time has run out. */
  readonly failure: string | undefined
  /** It is left out if the API is on another machine, or this one has no data directory. */
  readonly data?:
    | { path: string; isReadOnly?: boolean; freeBytes: number; lastEnd: LastEnd | undefined }
    | undefined
  /** It says what is wrong with the settings of the installed agent. */
  readonly wrongSetting?: string | undefined
}

const knockMs = 2500
/** An agent that starts writes its journal's log anew, which has up to 4 MiB. */
const fullBelowBytes = 8 * 2 ** 20

export async function lookForAgent(api: URL, failure: string | undefined): Promise<Absence> {
  const host = api.hostname.replace(/^\[|\]$/g, '')
  const port = Number(api.port) || (api.protocol === 'https:' ? 443 : 80)
  const knocked = await knock({ host, port }, knockMs)
  return {
    api: api.origin,
    knocked,
    failure,
    data: isLoopback(host) ? await findData() : undefined,
    wrongSetting: isLoopback(host) ? await findWrongSetting() : undefined,
  }
}

/** An agent with a wrong setting ends before it knows its directory, and so leaves no note. */
async function findWrongSetting(): Promise<string | undefined> {
  const config = '/etc/starling/agent.yaml'
  if (!(await succeeds(access(config, constants.R_OK)))) return undefined
  try {
    return void (await import('../../agent/settings.ts')).readSettings({ config }, {})
  } catch (error) {
    return (error as Error).message
  }
}

/** The doctor looks at the directory whose agent has ended last, if there are several. */
async function findData(): Promise<Absence['data']> {
  const named = process.env.STARLING_DATA
  const looks = (named ? [named] : dataDirectories()).map(async (path) => {
    const disk = await statfs(path).catch(() => undefined)
    const isReadOnly = await access(path, constants.W_OK).then(
      () => false,
      ({ code }) => code === 'EROFS',
    )
    return disk
      ? [{ path, isReadOnly, freeBytes: disk.bavail * disk.bsize, lastEnd: readLastEnd(path) }]
      : []
  })
  const found = (await Promise.all(looks)).flat()
  return found.sort((a, b) => (b.lastEnd?.at ?? 0) - (a.lastEnd?.at ?? 0))[0]
}

const start =
  'start the agent: `systemctl start starling` if it is installed, else `starling agent`'

export function judgeAbsence({ api, knocked, failure, data, wrongSetting }: Absence): Finding {
  if (wrongSetting !== undefined && knocked === 'refused')
    return problem(
      'setting-invalid',
      `The installed agent cannot start: ${wrongSetting}.`,
      `Correct that, and ${start}.`,
    )
  // If something listens, the note may be that of another agent of this machine.
  if (data?.lastEnd && (knocked === 'refused' || data.lastEnd.code === 'address-in-use')) {
    const { at, code, message } = data.lastEnd
    const say = `The agent of ${data.path} exited at ${new Date(at).toISOString()}: ${message}.`
    return problem(
      code,
      say,
      `${code === 'bug' ? 'Report this bug' : 'Fix this error'}, and ${start}.`,
    )
  }
  if (isUnanswered(knocked))
    return problem(
      'api-unreachable',
      `The connection to ${api} timed out.`,
      'Check the address, whether that machine is on, and its firewall. Or ask another agent with --api.',
    )
  if (knocked === 'open' && failure === undefined)
    return problem(
      'agent-hangs',
      `${api} accepts connections, but does not respond.`,
      'Check whether the machine is overloaded or a disk hangs. ' +
        'If not, kill and restart the agent; tasks keep running.',
    )
  if (knocked === 'open')
    return problem(
      'api-unusable',
      `Something listens at ${api}, but the request has failed: ${failure}.`,
      "Try again if the agent is starting. Otherwise compare --api with the agent's own. " +
        'If the cluster was replaced, remove its context and set it again.',
    )
  if (data?.isReadOnly)
    return problem(
      'data-unusable',
      `Nothing listens at ${api}, and ${data.path} is read-only.`,
      `See \`dmesg\` for errors of its disk, mount it for writing, and ${start}.`,
    )
  if (data !== undefined && data.freeBytes < fullBelowBytes)
    return problem(
      'disk-full',
      `Nothing listens at ${api}, and the disk of ${data.path} is full.`,
      `Free disk space there, and ${start}.`,
    )
  return problem(
    'no-agent',
    `Nothing listens at ${api}. The agent is stopped or was killed, or uses another --api address.`,
    `See \`journalctl -u starling\` on its machine, or run the doctor there as root. Then ${start}.`,
  )
}
