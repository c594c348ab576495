/** Makes the record of an upgrade from what somebody has asked for, or says why it could not work. */
import { limits } from '../../../protocol/base/limits.ts'
import {
  boolean,
  type Infer,
  integer,
  object,
  optional,
  refine,
  text,
  withDefault,
} from '../../../protocol/base/schema.ts'
import type { NodeView } from '../../../protocol/contract/view.ts'
import { duration, durationMs } from '../../../protocol/records/job/duration.ts'
import {
  releaseFiles,
  releaseVersion,
  type UpgradeBody,
  versionsMax,
} from '../../../protocol/records/upgrade.ts'
import { RequestProblem } from '../../http/problem.ts'
import { manualReason } from './status.ts'

const between = (min: string, max: string) =>
  refine(duration, (given, path, complain) => {
    if (durationMs(given) < durationMs(min) || durationMs(given) > durationMs(max))
      complain(path, `must be from ${min} to ${max}`)
  })

export const wishSchema = object({
  version: releaseVersion,
  /** The agent reads the `SHA256SUMS` at this URL. Without it and `files`, the nodes must have the version already. */
  from: optional(text({ max: 1024, pattern: /^https?:\/\/\S+$/, hint: 'must be a URL' })),
  files: withDefault(releaseFiles, {}),
  /** This is a node's name or id. */
  canary: optional(text({ min: 1, max: 256 })),
  canaryOnly: withDefault(boolean(), false),
  parallel: withDefault(integer(1, limits.members), 1),
  watch: withDefault(between('1s', '12h'), '1m'),
  /** With the 30 s after which a guard ends the task of a strict slot, this leaves 10 s for the way back. */
  timeout: withDefault(between('5s', '10m'), '20s'),
  /** The answer shows what would be done, and nothing begins. */
  dryRun: withDefault(boolean(), false),
})

export type Wish = Infer<typeof wishSchema>

type Planned = Pick<NodeView, 'id' | 'state' | 'body' | 'instances'> & {
  readonly isStrict?: boolean
}

/** Returns undefined if all nodes that are here have the version. Throws a problem that says what to do. */
export function planUpgrade(
  wish: Omit<Wish, 'canary' | 'from' | 'dryRun'> & { canary?: Planned | undefined },
  nodes: readonly Planned[],
  { id, now }: { readonly id: string; readonly now: number },
): UpgradeBody | undefined {
  const { version, files, parallel, canaryOnly: isCanaryOnly } = wish
  const behind = nodes.filter(({ state, body }) => state !== 'left' && body?.version !== version)
  const here = behind.filter(({ state, body }) => state !== 'down' && body !== undefined)
  if (here.length === 0) return undefined
  const able = here.filter(({ body }) => body!.installation !== undefined)
  if (able.length === 0) throw refusal(`${nameOf(here[0]!)} cannot be upgraded: ${byHand}`)
  const canary = wish.canary ?? bestCanary(able)
  if (!able.some((node) => node.id === canary.id)) throw unfit(canary, version)
  for (const node of isCanaryOnly ? [canary] : able) requireVersion(node, wish)
  const from = [...new Set([...able, ...behind].flatMap(({ body }) => body?.version ?? []))]
  return {
    ...{ id, version, files, from: from.slice(0, versionsMax), canary: canary.id, isCanaryOnly },
    ...{ parallel, watchMs: durationMs(wish.watch), startMs: durationMs(wish.timeout) },
    ...{ begunAt: now, isCancelled: false },
  }
}

const byHand = `${manualReason}. Restart it with the new version, or run the install.sh of the new release there`

/**
 * A canary without tasks would not show whether they go on, and one with many would put many at risk. The task of a
 * strict slot ends if its agent is cut off for 15 s, so a node with one comes last.
 */
function bestCanary(nodes: readonly Planned[]): Planned {
  const many = 1_000_000
  const risk = ({ instances, isStrict }: Planned) =>
    isStrict ? 2 * many + instances : instances || many
  return nodes.reduce((best, node) => (risk(node) < risk(best) ? node : best))
}

function unfit(node: Planned, version: string): RequestProblem {
  const isHere = node.state === 'alive' || node.state === 'suspect'
  const own = node.body?.version === version ? `the node already runs ${version}` : manualReason
  const reason = isHere ? own : `the node is ${node.state}`
  return refusal(`${nameOf(node)} cannot be the canary, since ${reason}: choose another node`)
}

function requireVersion(node: Planned, { version, files }: Pick<Wish, 'version' | 'files'>): void {
  const { arch, versions } = node.body!.installation!
  if (files[arch] !== undefined || versions.includes(version)) return
  throw refusal(
    Object.keys(files).length === 0
      ? `${nameOf(node)} has only ${versions.join(', ')} on its disk: use --from to specify where the release ` +
          `${version} is`
      : `the release has no starling-${version}-linux-${arch}.run, which ${nameOf(node)} needs`,
  )
}

const nameOf = ({ id, body }: Planned) => body?.name ?? id
const refusal = (detail: string) => new RequestProblem('invalid', detail)
