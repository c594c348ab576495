/** Which test files `npm test` runs, and which are long. A file is in one tier as a whole. */

/**
 * Only `--long` and `--all` run these, so that `npm test` stays below 519 s of CPU. Most of them take more than 4 s of
 * it. Where a path ends with `/`, it is about all files below.
 */
const long = [
  'e2e/access/',
  'e2e/artifacts',
  'e2e/clocks',
  'e2e/cluster',
  'e2e/console/console',
  'e2e/deployments',
  'e2e/docker',
  'e2e/doctor',
  'e2e/duplicate-agents',
  'e2e/exec/',
  'e2e/frozen',
  'e2e/full-disk',
  'e2e/git-install',
  'e2e/jobs/schedules',
  'e2e/jobs/strict-slots',
  'e2e/joins',
  'e2e/logs',
  'e2e/machine/machine',
  'e2e/names/applications',
  'e2e/names/hosts',
  'e2e/operations',
  'e2e/partition',
  'e2e/releases',
  'e2e/requests',
  'e2e/secrets',
  'e2e/services',
  'e2e/strangers',
  'e2e/upgrade/mixed-cluster',
  'e2e/what-if/',
  'node/agent',
  'node/cli/cli',
  'node/cli/folders',
  'node/cli/job-files',
  'node/cli/logs',
  'node/cli/nodes',
  'node/cli/packages',
  'node/cli/program',
  'node/metrics/tasks',
  'node/network/network',
  'node/network/wire/stream',
  'node/runtime/process/adoption',
  'protocol/batches',
  'protocol/canaries',
  'protocol/chains',
  'protocol/placement/leases-model',
  'protocol/rebalance/moves',
  'protocol/repeating',
  'protocol/replication/sync/anti-entropy',
  'protocol/runs',
  'protocol/schedules',
  'protocol/switched-off',
  'protocol/wrong-clocks',
  'scripts/day',
  'scripts/demo',
  'sim/batches',
  'sim/calibration',
  'sim/cli/determinism',
  'sim/cli/sim',
  'sim/cli/what-if',
  'sim/encoding',
  'sim/fuzz/mixed',
  'sim/fuzz/seeds',
  'sim/loss',
  'sim/nemesis/nemesis',
  'sim/network/gossip',
  'sim/promises',
  'sim/quiet/lazy-start',
  'sim/quiet/postponed-deaths',
  'sim/strict-slots',
  'sim/what-if/forecast',
]

/** The files that must stay in `npm test`, with the features of the README for which each is the end-to-end path. */
export const essential: { readonly [name: string]: string } = {
  'static-checks': 'the linter and the type checker',
  'sim/fuzz/mixed-slice': 'the guarantees under faults',
  'e2e/commands':
    'run, plan, ps, logs, scale, why, events, doctor, folders, constraints, dispatch, dependencies',
  'e2e/console/submit': 'the console',
  'e2e/dcos/door': 'dcos, Marathon, Metronome, Chronos, Mesos frameworks',
  'e2e/ingress/ingress': 'requests from outside, autoscaling',
  'e2e/kubernetes/api': 'kubectl and helm, quotas, preemption',
  'e2e/late-clients': 'no request fails because an instance stops',
  'e2e/names/containers': 'containers, service addresses and names, Compose files',
  'e2e/outlets/outlets': 'outlets, forward',
  'e2e/package': 'the installed package, sim, replay',
  'e2e/processes': 'checks, batches, task roles, system jobs, volumes and their moves',
  'e2e/tour/hosts': 'network partitions, a new address of a node',
  'e2e/tour/jobs':
    'deployments, schedules, singletons, secrets, variables, files, packages, backups, exec, cp, what-if',
  'e2e/tour/nodes':
    'joins, certificates, tokens, keys, clocks, monitoring, drain, rebalance, adoption, a lost node',
  'node/runtime/resources/lending': 'GPUs and devices',
}

export const pathOf = (name: string): string => `test/${name}.test.ts`

export function isLong(file: string): boolean {
  return long.some((name) =>
    name.endsWith('/') ? file.startsWith(`test/${name}`) : file === pathOf(name),
  )
}
