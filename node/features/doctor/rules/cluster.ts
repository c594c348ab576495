/** These rules compare the nodes with each other, and judge the cluster as a whole. */

import { nodeConditions } from '../../../../protocol/records/node-conditions.ts'
import { entriesOf } from '../../../../protocol/records/policy.ts'
import { conditionsIn } from '../../../base/conditions.ts'
import { named } from '../../../base/named.ts'
import { hasRotated } from '../../trust/key-steps.ts'
import { type Facts, nameOf, type Patient } from './facts.ts'
import { type Findings, groupsOf, living, problem, type Rule, warning } from './rule.ts'

export const clusterRules: readonly Rule[] = [
  replicas,
  rotation,
  noneTakesWork,
  certificates,
  versions,
  settings,
  namesakes,
  lock,
  isolation,
]

/** Neighbours compare their records every 10 s, so six rounds have failed by then. */
const apartMsMax = 60_000
/** Each of the three steps of a rotation waits 30 s for stuck nodes at most. */
const rotationMsMax = 120_000

const namesOf = (nodes: readonly Patient[]) => named(nodes.map(nameOf))

/** Digests differ for a moment after each change, so only a difference that lasts counts. */
function replicas(facts: Facts): Findings {
  const [, ...others] = groupsOf(living(facts), ({ checkup }) => checkup?.digest)
  const apart = others
    .flatMap(([, nodes]) => nodes)
    .filter(({ checkup }) => (checkup!.apartMs ?? checkup!.upMs) > apartMsMax)
  if (apart.length === 0) return []
  return warning(
    'replicas-differ',
    `The records of ${namesOf(apart)} have differed from those of others for over a minute.`,
    'Fix clocks, disks, connectivity and versions first. ' +
      'If it persists while nothing changes, restart the agents there.',
  )
}

function rotation(facts: Facts): Findings {
  if (facts.rotation === undefined || facts.rotation.ageMs <= rotationMsMax) return []
  const { key, hasGrace } = facts.rotation
  const behind = living(facts).filter(({ body }) => body && !hasRotated(body.keys, key, hasGrace))
  if (behind.length === 0) return []
  const lacking = behind.filter(({ body }) => !body!.keys?.includes(key))
  const [say, todo] =
    lacking.length > 0
      ? [`${namesOf(lacking)} cannot fetch the key`, 'Let them reach a node that has it']
      : [`${namesOf(behind)} still accept an older key`, 'Check their logs']
  return problem(
    'rotation-stuck',
    `The rotation to the key ${key} is not finished: ${say}.`,
    `${todo}. \`starling keyring\` shows its progress.`,
  )
}

function noneTakesWork(facts: Facts): Findings {
  if (living(facts).some(({ cordoned, draining }) => !cordoned && !draining)) return []
  return problem(
    'all-cordoned',
    'All live nodes are cordoned or drained, so nothing new can start.',
    'Make one schedulable again with `starling uncordon NODE`.',
  )
}

function versions(facts: Facts): Findings {
  const groups = groupsOf(living(facts), ({ body }) => body?.version)
  if (groups.length < 2) return []
  const which = named(groups.map(([version, nodes]) => `${version} (${namesOf(nodes)})`))
  return warning(
    'versions',
    `The agents have different versions: ${which}.`,
    'Upgrade all to the same version with `starling upgrade VERSION`, unless that is in progress.',
  )
}

/** A setting that only some releases have is no difference. */
function settings(facts: Facts): Findings {
  const nodes = living(facts)
  const names = new Set(nodes.flatMap(({ checkup }) => Object.keys(checkup?.config ?? {})))
  const differences = [...names].flatMap((name) => {
    const [usual, other] = groupsOf(nodes, ({ checkup }) => checkup?.config[name]?.toString())
    if (usual === undefined || other === undefined) return []
    return [
      `${name} is ${other[0]} on ${namesOf(other[1])} and ${usual[0]} on ${namesOf(usual[1])}`,
    ]
  })
  if (differences.length === 0) return []
  return warning(
    'protocol-settings',
    `The agents have different protocol settings: ${named(differences)}.`,
    'Write the same values under `protocol:` in all settings files, and restart the agents that differ.',
  )
}

function namesakes(facts: Facts): Findings {
  return groupsOf(living(facts), ({ body }) => body?.name)
    .filter(([, nodes]) => nodes.length > 1)
    .map(([name, nodes]) => {
      const hosts = named(nodes.map(({ body }) => body!.host))
      const say = `${nodes.length} nodes are named ${name}, at ${hosts}, so commands and DNS cannot tell them apart.`
      return { ...warning('same-name', say, 'Start each with a unique --name.'), node: name }
    })
}

/** An agent that is still trying to join knows nothing of the lock of its cluster. */
function lock({ isLocked, nodes }: Facts): Findings {
  const joining: string[] = [nodeConditions.cannotJoin.code, nodeConditions.noCertificate.code]
  const conditions = nodes.length === 1 ? conditionsIn(nodes[0]!.checkup ?? {}) : []
  if (isLocked !== false || conditions.some(({ code }) => joining.includes(code))) return []
  return warning(
    'unlocked',
    'The cluster is unlocked, so every machine with a copy of its key file can join.',
    'Run `starling nodes lock`. New machines then need the command from `starling join-command`.',
  )
}

function certificates({ certificates = [] }: Facts): Findings {
  const todo = '`starling routes` names the jobs that use it.'
  return certificates
    .slice(0, 32)
    .map((each) => problem('certificate', `The route of ${each}.`, todo))
}

/** Where no node isolates, nobody counts on that. */
function isolation(facts: Facts): Findings {
  const withProcesses = living(facts).filter(({ body }) => body?.runtimes.includes('process'))
  const isolates = ({ body }: Patient) =>
    body!.policy !== undefined && entriesOf(body!.policy, 'processes').includes('isolated')
  const plain = withProcesses.filter((node) => !isolates(node))
  if (plain.length === 0 || plain.length === withProcesses.length) return []
  const say = `Processes are not isolated on ${named(plain.map(nameOf))}, so a job there may read the cluster's key.`
  return warning('not-isolated', say, 'Start those agents as root with --processes isolated.')
}
