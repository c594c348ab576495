/**
 * Gives codes to the sentences of agents that write none. No other file may match Starling's own sentences, and this
 * one is used only for a record, message or answer without a code.
 *
 * The patterns describe released agents, so they do not change when a message is reworded. Sentences contain commands,
 * names and the output of programs. So each pattern is anchored at the start, and matches a name only with `\S+`.
 */

import { type Condition, type ConditionKind, raise } from './condition.ts'
import { nodeConditions } from './node-conditions.ts'
import type { ProblemCause } from './problem-cause.ts'
import type { Shortage } from './reason-facts.ts'
import type { Reason, ReasonCode } from './reasons.ts'

/**
 * Where a sentence was found. `stop` is the reason of an allocation, a stop request, a batch job or a run. `task` is
 * the reason or the failing health check of a task. `placement` is a refusal, or why an instance waits.
 */
export type ReasonKind = 'stop' | 'task' | 'deployment' | 'placement'

type Groups = { readonly [name: string]: string | undefined }

/** A named group becomes the fact of that name, unless the row has a function that returns the facts. */
type Row = readonly [pattern: RegExp, code: ReasonCode, factsOf?: (message: string) => object]

const numericFacts = ['count', 'limit', 'port', 'slot']

const configMissing: Row = [
  /^(?:secret|variable) \S+ is not set: `starling /,
  'config-missing',
  missingConfigIn,
]
const quarantined: Row = [/^version \S+ is quarantined: /, 'quarantined']
const cancelled: Row = [/^the job was cancelled$/, 'cancelled']
const deadlineExceeded: Row = [
  /^the job took longer than its deadline of \S+$/,
  'deadline-exceeded',
]
const volumeFull: Row = [/^the disk of its node is full, and volume /, 'volume-full']

const stops: readonly Row[] = [
  [/^a new version replaces it$/, 'updated'],
  [/^the job was changed$/, 'system-job-updated'],
  [/^the job was scaled to (?<count>\d+)$/, 'scaled-down'],
  [/^its job is gone$/, 'job-deleted'],
  [/^stopped by a user$/, 'stopped-by-user'],
  [/^its node is draining$/, 'drained'],
  [/^drained from (?<node>\S+)$/, 'drain-deadline'],
  [/^the node is leaving$/, 'node-leaving'],
  [/^its volumes go to another node$/, 'volumes-moved'],
  [/^a rebalance moves it to another node$/, 'rebalanced'],
  [/^its node no longer meets the constraints of the job$/, 'constraints-changed'],
  [/^preempted for (?<job>\S+), /, 'preempted'],
  [/^(?:replaced|its slot is run|its work was begun) by (?<allocation>\S+)/, 'duplicate'],
  [/^not healthy in time/, 'healthy-deadline'],
  [/^lost with (?<node>\S+)$/, 'node-lost'],
  [/^its node was lost$/, 'node-lost'],
  [/^the node lost its record$/, 'record-lost'],
  [/^the next run takes its place$/, 'run-replaced'],
  [/^it could not begin before /, 'run-missed'],
  [/^it runs only if /, 'skipped'],
  cancelled,
  deadlineExceeded,
  volumeFull,
  configMissing,
  quarantined,
  [/^ports: (?:port \d+ is|no port of) /, 'port-taken'],
  [/^(?<task>[\w-]+): /, 'task-failed'],
]

const ending =
  'exited with -?\\d+|killed by (?:SIG\\w+|signal \\d+)|ended while no agent was watching'

const tasks: readonly Row[] = [
  [new RegExp(`^(?:${ending}): out of memory(?: \\((?<limit>\\d+) MiB\\))?$`), 'out-of-memory'],
  [/^exited with -?\d+$/, 'exited'],
  [/^killed by (?<signal>SIG\w+|signal \d+)$/, 'killed'],
  [/^exited with (?:-?\d+|an unknown code) while the agent was away$/, 'ended-unobserved'],
  [
    /^(?:ended while no agent was watching|not running when the agent came back)$/,
    'ended-unobserved',
  ],
  [/^(?:its container was removed|ended while the engine was away)$/, 'container-lost'],
  [
    /^its (?<check>\w+) check(?: for \w+)?(?: \(checks\[\d+\]\))? fail(?:s|ed)(?:$|: )/,
    'check-failed',
  ],
  [/^there is no program /, 'command-missing'],
  [/^image \S+ (?:could not be pulled: |is not on this (?:node|machine))/, 'image-missing'],
  [
    /^(?:its image is refused: |the file \w+ is no image: |that is no name of an image$)/,
    'image-missing',
  ],
  [/^the registry \S+ (?:does not answer|limits requests), /, 'registry-unavailable'],
  [/^policy image-keys: \S+ runs \S+ only if cosign /, 'image-unsigned'],
  [/^policy (?<setting>[\w-]+): /, 'policy-refused'],
  [/^secret \S+ cannot be opened on this node: /, 'secret-sealed'],
  [/^a file with a secret is never written to a disk, /, 'memory-missing'],
  [/^\S+ belongs to another user, so no secret is written there: /, 'memory-taken'],
  configMissing,
  [/^(?:secret|variable) \S+ (?:must be|has no) /, 'bundle-refused'],
  // A task that was stopped has the reason of its allocation.
  ...stops,
]

const deployments: readonly Row[] = [
  [/^slot (?<slot>\d+) has failed/, 'instance-failed'],
  [/^no further instance became healthy within /, 'progress-deadline'],
]

const constraint =
  '(?<attribute>\\S+) (?<operator>=|!=|like|unlike|unique|max-per|cluster|group-by)(?: (?<value>.*?))?'

const placements: readonly Row[] = [
  [/^declined: (?<detail>.*)$/s, 'declined'],
  [/^[\w./-]+: needs [\d.]+, [\d.]+ free/, 'insufficient-resources', shortagesIn],
  [/^runtime: has no (?<runtime>\w+)$/, 'runtime-missing'],
  [/^policy (?<setting>[\w-]+): (?<detail>.*)$/s, 'policy-refused'],
  [/^port (?<port>\d+): is taken by another allocation$/, 'port-taken'],
  [new RegExp(`^${constraint}: is (?:not set|(?<actual>.*))$`, 's'), 'constraint-unmet'],
  [/^volume: that of the slot is on another node$/, 'volume-elsewhere'],
  [/^volume: another slot of the job uses that of the node$/, 'volume-in-use'],
  [/^not known yet$/, 'node-unknown'],
  [/^suspect$/, 'node-suspect'],
  [/^down$/, 'node-down'],
  [/^left$/, 'node-left'],
  [/^away$/, 'node-away'],
  [/^leaving$/, 'node-leaving'],
  [/^draining$/, 'node-draining'],
  [/^cordoned$/, 'node-cordoned'],
  [/^room has come free elsewhere$/, 'preemption-withdrawn'],
  [/^quota: /, 'quota-exceeded'],
  [/^waits for job (?<job>[^\s,]+)/, 'waiting-for-job'],
  cancelled,
  deadlineExceeded,
  volumeFull,
  configMissing,
  quarantined,
]

const rowsByKind: { readonly [Kind in ReasonKind]: readonly Row[] } = {
  stop: stops,
  task: tasks,
  deployment: deployments,
  placement: placements,
}

export function olderReason(kind: ReasonKind, message: string): Reason {
  for (const [pattern, code, factsOf] of rowsByKind[kind]) {
    const match = pattern.exec(message)
    if (match === null) continue
    const facts = factsOf === undefined ? factsIn(match.groups ?? {}) : factsOf(message)
    return { code, message, ...facts } as Reason
  }
  return { code: 'unknown', message }
}

function factsIn(groups: Groups): object {
  const facts: { [name: string]: string | number } = {}
  for (const [name, value] of Object.entries(groups)) {
    if (value !== undefined) facts[name] = numericFacts.includes(name) ? Number(value) : value
  }
  return facts
}

/** Reads `cpu: needs 2500, 1100 free, memory: needs 4096, 512 free`. */
function shortagesIn(message: string): { readonly shortages: Shortage[] } {
  const pattern = /(?:^|, )([\w./-]+): needs ([\d.]+), ([\d.]+) free( \(its agent offers none)?/g
  const shortages = [...message.matchAll(pattern)].map(([, resource, needs, free, none]) => ({
    resource: resource!,
    needs: Number(needs),
    free: Number(free),
    ...(none !== undefined && { isOffered: false }),
  }))
  return { shortages }
}

/** Reads ``secret a is not set: `…` sets it; variable b is not set: `…` sets it; and 2 more``. */
function missingConfigIn(message: string): object {
  const secrets: string[] = []
  const variables: string[] = []
  for (const [, kind, name] of message.matchAll(/(?:^|; )(secret|variable) (\S+) is not set: /g)) {
    const names = kind === 'secret' ? secrets : variables
    names.push(name!)
  }
  const more = /; and (\d+) more$/.exec(message)?.[1]
  return { secrets, variables, ...(more !== undefined && { more: Number(more) }) }
}

/** Released agents report the conditions of their nodes as sentences. */
const olderTroubles: readonly (readonly [RegExp, ConditionKind])[] = [
  [/^the Docker engine /, nodeConditions.engineDead],
  [/^the disk (refuses writes|is full|of its data has hardly an inode)/, nodeConditions.diskFull],
  [/^the disk does not answer/, nodeConditions.diskHung],
  [/^less than 1 GiB is free/, nodeConditions.diskLow],
  [/^the data directory was deleted/, nodeConditions.dataLost],
  [/^its journal was damaged/, nodeConditions.journalRebuilt],
  [/^the agent has crashed twice over /, nodeConditions.setAside],
  [/^stored records cannot be read/, nodeConditions.unreadableRecords],
  [/^only a later version can read/, nodeConditions.unreadableJobs],
  [/^the cluster mixes formats/, nodeConditions.mixedFormats],
  [/^the machine's clock is/, nodeConditions.clock],
  [/^it hears other nodes but does not get/, nodeConditions.behind],
  [/^cannot join \S+ (the node has|this agent knows) no certificate/, nodeConditions.noCertificate],
  [/^cannot join /, nodeConditions.cannotJoin],
  [/^an agent from \S+ (and others )?is refused/, nodeConditions.stranger],
  [/^cannot get the cluster's new key/, nodeConditions.keyMissing],
  [/^the cluster's key or the list of revoked nodes is not/, nodeConditions.keyUnsaved],
  [/^secret \S+ (and \d+ more )?cannot be opened on this node/, nodeConditions.secretClosed],
  [/^services have no addresses/, nodeConditions.noServiceAddresses],
  [/^services have other addresses/, nodeConditions.serviceRanges],
  [/^the ingress: /, nodeConditions.ingress],
  [/^the outlet /, nodeConditions.exporter],
]

export function conditionOfOlderTrouble(trouble: string): Condition {
  const kind = olderTroubles.find(([pattern]) => pattern.test(trouble))?.[1]
  return raise(kind ?? nodeConditions.unknown, trouble)
}

/** Each row has the code of an API problem, its detail in released agents, and its cause. */
const olderProblems: readonly (readonly [string, RegExp, ProblemCause['code']])[] = [
  ['not-ready', /^the agent is starting or leaving/, 'starting-or-leaving'],
  ['not-ready', /^the agent is starting/, 'starting'],
  ['not-found', /^no route /, 'unknown-route'],
  ['not-found', /^no instance (?:of slot (?<slot>\d+) )?of (?<job>\S+) has run yet$/, 'never-ran'],
  ['forbidden', /^everybody on the network /, 'token-exposed'],
]

export function olderProblemCause(problemCode: string, detail: string): ProblemCause | undefined {
  for (const [ofProblem, pattern, code] of olderProblems) {
    const match = ofProblem === problemCode ? pattern.exec(detail) : null
    if (match !== null) return { code, ...factsIn(match.groups ?? {}) }
  }
  return undefined
}
