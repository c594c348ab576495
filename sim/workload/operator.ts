/**
 * Plays the operator who steers jobs and nodes. Each command goes to an agent drawn at random, and is about something
 * for which it makes sense as far as that agent knows. When the faults are over, the operator ends what would otherwise
 * wait for a person.
 */

import type { Random } from '../../protocol/base/random.ts'
import type { Command, Step } from '../../protocol/contract/request.ts'
import type { ClusterView, JobView } from '../../protocol/contract/view.ts'
import { policyPrefixOf } from '../../protocol/network-policy/restrictions.ts'
import { folderOf, foldersOf } from '../../protocol/records/job/job-id.ts'
import { kinds } from '../../protocol/records/kinds.ts'
import { wholeCluster } from '../../protocol/records/trust.ts'
import { holdersIn, shardsKey } from '../../protocol/shards/setting.ts'
import type { OperatorAct } from '../scenario/workload-shape.ts'
import type { Simulator } from '../simulator/simulator.ts'
import { settingName } from './job.ts'
import { relabelling, writingService } from './routing.ts'
import { trackedPrefix } from './writer.ts'

const write = { copies: null } as const
const guarded = { copies: null, ifMatch: null } as const

interface Scene {
  readonly view: ClusterView
  readonly random: Random
  readonly simulator: Simulator
  /** Draws one of the users' jobs. */
  job(suits: (job: JobView) => boolean): JobView | undefined
}

type Commands = { readonly [act in OperatorAct]: (scene: Scene) => Command | undefined }

const isService = ({ spec }: JobView): boolean => spec.type === 'service'

const quorumActs: readonly OperatorAct[] = [
  'conditional-scale',
  'conditional-document',
  'restart',
  'variable',
  'secret',
]

const commands: Commands = {
  pause: ({ job }) => {
    const found = job(({ spec }) => spec.type === 'service' || spec.schedule !== undefined)
    return found && { type: 'pause-job', job: found.id, paused: !isPaused(found), ...guarded }
  },
  promote: ({ job }) => {
    const found = job(({ deployment }) => deployment?.state === 'awaiting-promotion')
    return found && { type: 'promote-job', job: found.id, ...guarded }
  },
  restart: ({ job }) => {
    const found = job(isService)
    return found && { type: 'restart-job', job: found.id, ...guarded }
  },
  rollback: ({ job }) => {
    const found = job(isService)
    return found && { type: 'roll-back-job', job: found.id, version: null, ...guarded }
  },
  cancel: ({ job }) => {
    const found = job(({ spec, live }) => spec.type === 'batch' && live > 0)
    return found && { type: 'cancel-job', job: found.id, ...guarded }
  },
  dispatch: ({ job, random }) => {
    const found = job(({ state }) => state === 'ready' || state === 'scheduled')
    const token = `token-${random.below(8)}`
    return found && { type: 'dispatch-job', job: found.id, token, given: {}, ...write }
  },
  'make-singleton': ({ job }) => {
    const found = job((each) => isService(each) && !each.spec.singleton)
    if (found === undefined) return undefined
    const { canary: _, ...update } = found.spec.update
    const spec = { ...found.spec, singleton: true, update }
    return { type: 'submit-job', spec, mode: 'replace', ...guarded }
  },
  'end-singleton': ({ job, random }) => {
    const found = job((each) => isService(each) && each.spec.singleton === true)
    if (found === undefined) return undefined
    const { singleton: _, ...plain } = found.spec
    // Beside a canary, the singleton's instances outlive the change.
    const update = { ...plain.update, ...(random.chance(2, 3) && { canary: 1 }) }
    return { type: 'submit-job', spec: { ...plain, update }, mode: 'replace', ...guarded }
  },
  'scale-together': ({ job, random }) => {
    const found = job(isService)
    if (found === undefined) return undefined
    const step = {
      type: 'scale-job',
      job: found.id,
      count: 1 + random.below(3),
      ...guarded,
    } as const
    return { type: 'write-together', documents: [], steps: [step], ...write }
  },
  'stop-instance': ({ view, random }) => {
    const running = view.allocations().filter(({ state }) => state === 'running')
    const found = random.pick(running.filter(({ body }) => isOfUsers(body.job)))
    return (
      found && { type: 'stop-allocation', allocation: found.body.id, isKill: random.chance(1, 2) }
    )
  },
  cordon: ({ view, random }) => {
    const node = random.pick(view.nodes())
    return node && { type: 'cordon-node', member: node.id, cordoned: !node.cordoned, ...write }
  },
  label: ({ view, random }) => {
    const labels = { tier: String(random.below(2)) }
    const node = random.pick(view.nodes())
    return node && { type: 'label-node', member: node.id, labels, ...write }
  },
  forget: ({ simulator, random }) => random.pick(forgetting(simulator, false)),
  revoke: ({ view, simulator }) => {
    const gone = simulator.machines.filter(({ isDestroyed }) => isDestroyed)
    const revoked = gone.map(({ id: member, name }) => ({ member, name }))
    const held = kinds.rotation.read(view.record(kinds.rotation.key(wholeCluster))?.body ?? null)
    const rotation = { number: (held?.number ?? 0) + 1, key: 'simulated', graceUntil: 0, revoked }
    return gone.length > 0
      ? { type: 'rotate-key', rotation, isLocking: false, ...write }
      : undefined
  },
  mesh: ({ view }) => {
    const setting = view.meshSetting()
    return setting && { type: 'set-mesh', isOn: !setting.isOn, isForced: true, ...write }
  },
  variable: ({ random }) => settingVariable(random),
  secret: ({ random }) =>
    random.chance(1, 4)
      ? { type: 'delete-secret', name: settingName, ...guarded }
      : settingSecret(random),
  quota: ({ view, random }) => {
    const found = random.pick(view.quotas().quotas.filter(({ limit }) => limit?.cpu))
    if (found === undefined) return undefined
    const cpu = Math.ceil((found.limit!.cpu! * (2 + random.below(5))) / 4)
    return { type: 'set-quota', folder: found.folder, quota: { limit: { cpu } }, ...write }
  },
  isolate: ({ view, random }) => {
    const folder = random.pick([...new Set(view.jobIds().flatMap(foldersOf))]) ?? 'shop'
    const isolation = view.record(kinds.isolation.key(folder))?.body ? null : { allow: [] }
    return { type: 'set-isolation', folder, isolation, ...write }
  },
  'network-policy': ({ view, job }) => {
    const folder = folderOf(job(isService)?.id ?? '')
    const isSet = view.keys(policyPrefixOf(folder)).length > 0
    const policy = isSet ? null : { match: [], ingress: [{ peers: [{}] }] }
    return { type: 'set-network-policy', folder, name: 'own-folder', policy, ...write }
  },
  'write-service': ({ view, random }) => writingService(view, random),
  relabel: ({ view, random }) => relabelling(view, random),
  shards: ({ view }) => {
    const isOn = holdersIn(view.record(shardsKey)) !== undefined
    return { type: 'set-shard-holders', holders: isOn ? null : 2, ...write }
  },
  preemption: ({ view }) => ({
    type: 'set-preemption',
    isOn: !view.quotas().isPreempting,
    ...write,
  }),
  rebalance: ({ view, random }) => {
    const options = {
      tolerance: 1,
      stopFirst: random.chance(1, 2),
      moveVolumes: random.chance(1, 2),
    }
    const { moves } = view.planRebalance(options)
    return moves.length > 0 ? { type: 'begin-rebalance', moves, options, ...write } : undefined
  },
  conflict: ({ view, random }) => {
    const found = random.pick(view.conflicts())
    if (found?.restoration === undefined || found.job !== undefined) return found?.dismissal
    if (found.name.startsWith(trackedPrefix)) return found.dismissal
    // The scenario decides when a drain ends, so nobody would end a restored one.
    if (found.restoration.type === 'drain-node') return found.dismissal
    const steps = [found.restoration, found.dismissal]
    return { type: 'write-together', documents: [], steps, ...write }
  },
  'resolve-rollback': ({ view, random }) => {
    const found = random.pick(view.volumes().filter(({ isRolledBack }) => isRolledBack))
    if (found === undefined) return undefined
    const about = { member: found.member, volume: found.id, ...write }
    return found.copiedAt !== null && random.chance(1, 2)
      ? { type: 'delete-volume', ...about, isForced: true, goesOn: true }
      : { type: 'accept-volume', ...about }
  },
  'cancel-rebalance': () => ({ type: 'cancel-rebalance', ...write }),
  'conditional-scale': ({ job, random }) => {
    const found = job(isService)
    const count = 1 + random.below(3)
    return found && { type: 'scale-job', job: found.id, count, ifMatch: found.revision, ...write }
  },
  // The Kubernetes API writes a ConfigMap or a Secret this way.
  'conditional-document': ({ view, random }) => {
    const name = `simulated:${settingName}`
    const ifStamp = view.record(kinds.document.key(name))?.stamp ?? 0
    const documents = [{ name, body: { text: String(random.below(1000)) }, ifStamp }]
    const step = random.chance(1, 2) ? settingVariable(random) : settingSecret(random)
    return { type: 'write-together', documents, steps: [step], ...write }
  },
  'quorum-write': (scene) => {
    const command = commands[scene.random.pick(quorumActs)!](scene)
    return command && { ...command, quorum: 'required' }
  },
  'quorum-read': () => ({
    type: 'read-latest',
    key: kinds.variable.key(settingName),
    quorum: 'required',
  }),
}

export class Operator {
  readonly #simulator: Simulator
  readonly #random: Random

  constructor(simulator: Simulator, random: Random) {
    this.#simulator = simulator
    this.#random = random
  }

  /** Returns the command for one of the acts. Undefined if there is nothing for which that makes sense. */
  draw(acts: readonly OperatorAct[], view: ClusterView): Command | undefined {
    const random = this.#random
    const job: Scene['job'] = (suits) => random.pick(view.jobs(isOfUsers).filter(suits))
    return commands[random.pick(acts)!]({ view, random, simulator: this.#simulator, job })
  }

  /** Returns the commands that set the variable and the secret which jobs may name, if they are missing. */
  settings(view: ClusterView): Command[] {
    return [
      ...(view.variable(settingName) === undefined ? [settingVariable(this.#random)] : []),
      ...(view.secret(settingName) === undefined ? [settingSecret(this.#random)] : []),
    ]
  }

  /** Returns the commands for all that waits for a person. */
  tidyUp(view: ClusterView): Command[] {
    const ofJobs = view.jobs().flatMap((job): Command[] => {
      if (isPaused(job)) return [{ type: 'pause-job', job: job.id, paused: false, ...guarded }]
      const isTried = job.deployment?.state === 'awaiting-promotion'
      return isTried ? [{ type: 'promote-job', job: job.id, ...guarded }] : []
    })
    const ofNodes = view
      .nodes()
      .filter(({ cordoned, draining }) => cordoned && !draining)
      .map(({ id }): Command => ({ type: 'cordon-node', member: id, cordoned: false, ...write }))
    const ofLost = forgetting(
      this.#simulator,
      lacksQuorum(view, this.#simulator) || awaitsConversion(view),
    )
    return [...this.settings(view), ...ofJobs, ...ofNodes, ...ofLost]
  }
}

function isPaused({ state, deployment }: JobView): boolean {
  return state === 'paused' || deployment?.state === 'paused'
}

/** The jobs of frameworks and of the load `writes` are left to these. */
function isOfUsers(job: string): boolean {
  return !job.startsWith('mesos/') && !job.startsWith(trackedPrefix)
}

/** Whether at least half of the voters have lost their votes, or none have been chosen. */
function lacksQuorum(view: ClusterView, { byId }: Simulator): boolean {
  const voters = view.nodes().flatMap(({ id, votes }) => (votes ? id : []))
  return (
    2 * voters.filter((id) => byId.get(id)?.isDestroyed || byId.get(id)?.wasRolledBack).length >=
    voters.length
  )
}

/** A job that has become a singleton waits for each absent node, which may still run an earlier version. */
function awaitsConversion(view: ClusterView): boolean {
  return view
    .allocations()
    .some(({ body }) => body.state === 'pending' && body.isStrict && wasEdited(body.job, view))
}

function wasEdited(job: string, view: ClusterView): boolean {
  return (kinds.spec.read(view.record(kinds.spec.key(job))?.body ?? null)?.generation ?? 0) > 1
}

/** Only a machine that is destroyed may be forgotten. */
function forgetting({ machines }: Simulator, isNeeded: boolean): Command[] {
  return machines
    .filter(({ isDestroyed, isAbandoned }) => isDestroyed && (isNeeded || !isAbandoned))
    .map(({ id }) => ({ type: 'forget-node', member: id, ...write }))
}

function settingVariable(random: Random): Step {
  return { type: 'set-variables', changes: { [settingName]: String(random.below(1000)) }, ...write }
}

function settingSecret(random: Random): Step {
  const valueId = String(random.below(1_000_000))
  const sealed = { key: 'simulated', text: valueId }
  return { type: 'set-secret', name: settingName, sealed, valueId, mode: 'upsert', ...guarded }
}
