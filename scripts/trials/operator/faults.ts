/** Each fault changes objects while it lasts, and has ended when it returns. */
import type { Random } from '../../../protocol/base/random.ts'
import type { LocalAgent } from '../../cluster/cluster.ts'
import { until } from '../../cluster/wait.ts'
import { type ServicesBed, say } from '../services/bed.ts'
import { patienceMs } from './api.ts'
import { type Replica, untilReconciled } from './checks.ts'
import type { Sites } from './sites.ts'

export interface Round {
  readonly bed: ServicesBed
  readonly sites: Sites
  readonly random: Random
  readonly replicas: readonly Replica[]
}

type Fault = (round: Round) => Promise<void>

function anyAgent({ bed, random }: Round): LocalAgent {
  return random.pick(bed.cluster.agents)!
}

function pickVictim({ bed, random, replicas }: Round): LocalAgent {
  const hitsLeader = random.chance(1, 2)
  const victim = bed.agentOf(replicas.find(({ isLeader }) => isLeader === hitsLeader)!.pod)
  say(`  it hits ${victim.name}, the node of the ${hitsLeader ? 'leader' : 'standby'}`)
  return victim
}

/** Half of the outages end with the last write. The others last until the node is missed and the work is done. */
async function workWithout(victim: LocalAgent, { bed, random, sites }: Round): Promise<void> {
  const agent = random.pick(bed.cluster.agents.filter((each) => each !== victim))!
  await sites.changeAll(agent)
  if (random.chance(1, 2)) return
  await until(async () => (await agent.aliveCount()) === 2, `${victim.name} is missed`, patienceMs)
  await untilReconciled(agent, sites)
  say(`  the operator has worked without ${victim.name}`)
}

async function killAgent(round: Round): Promise<void> {
  const victim = pickVictim(round)
  await victim.kill()
  try {
    await workWithout(victim, round)
  } finally {
    await round.bed.restartAgents()
  }
}

async function pauseAgent(round: Round): Promise<void> {
  const victim = pickVictim(round)
  victim.child!.kill('SIGSTOP')
  try {
    await workWithout(victim, round)
  } finally {
    victim.child!.kill('SIGCONT')
  }
}

async function partition(round: Round): Promise<void> {
  const { network, cluster } = round.bed
  const victim = pickVictim(round)
  network.part(cluster.agents.indexOf(victim) + 1)
  try {
    await round.sites.editOwned(victim)
    await workWithout(victim, round)
  } finally {
    network.heal()
  }
}

async function killLeader(round: Round): Promise<void> {
  const { bed, replicas, sites } = round
  const { machine } = replicas.find(({ isLeader }) => isLeader)!
  const containers = await bed.docker(
    machine,
    'ps',
    '--no-trunc',
    '--format',
    '{{.ID}} {{.Command}}',
  )
  await bed.docker(machine, 'kill', /^(\w+) .*site-operator/m.exec(containers)![1]!)
  await sites.changeAll(anyAgent(round))
}

/** Edits a site, and makes the change three times while the operator reacts. */
function repeated(change: 'deleteOwned' | 'editOwned' | 'replace'): Fault {
  return async (round) => {
    // Another agent might not have heard of a new site yet.
    const agent = anyAgent(round)
    await round.sites.edit(agent)
    for (let i = 0; i < 3; i++) await round.sites[change](agent)
  }
}

export const faults: Record<string, Fault> = {
  'agent kill': killAgent,
  'agent pause': pauseAgent,
  'network partition': partition,
  'leader kill': killLeader,
  'deleted owned objects': repeated('deleteOwned'),
  'edited owned objects': repeated('editOwned'),
  'deleted custom resources': repeated('replace'),
}
