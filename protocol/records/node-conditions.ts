/**
 * The node conditions of the agent itself, and those that released agents report without a code. A feature declares
 * further ones in its own `conditions.ts`. docs/reference/codes.md is generated from all of them.
 *
 * Released agents recognise these conditions by the beginning of their messages, so those must not change:
 * older-reasons.ts has the patterns.
 */
import { type Condition, type ConditionKind, raise } from './condition.ts'

export const nodeConditions = {
  diskFull: {
    code: 'disk-full',
    severity: 'problem',
    meaning: 'The data disk is full, has no inodes left or is read-only.',
    remedy:
      'Free space or inodes on the disk of its data directory. Otherwise check whether it is read-only or broken.',
  },
  diskLow: {
    code: 'disk-low',
    severity: 'problem',
    meaning: 'The data disk has less than 1 GiB free.',
    remedy:
      'Free space on the disk of its data directory. `starling volumes` and `starling artifacts` show what uses it.',
  },
  diskHung: {
    code: 'disk-hung',
    severity: 'problem',
    meaning: 'The data disk neither completes nor refuses writes.',
    remedy:
      'Check `dmesg`, and whether the data volume is frozen or detached. The agent continues when the disk responds.',
  },
  dataLost: {
    code: 'data-directory-lost',
    severity: 'problem',
    meaning: 'The data directory was deleted or replaced while the agent ran.',
    remedy: 'Restore the directory, or drain the node and add it again.',
  },
  journalRebuilt: {
    code: 'journal-rebuilt',
    severity: 'warning',
    meaning: 'The journal was damaged and has been rebuilt.',
    remedy:
      "Check the agent's log. If this is the only node, compare its jobs and volumes with your backup.",
  },
  diskRolledBack: {
    code: 'disk-rolled-back',
    severity: 'warning',
    meaning:
      'The agent started from a data directory that lacks some of its own writes, such as a restored VM snapshot.',
    remedy:
      'Other nodes restore its records. Check `starling volumes`, and restart the agent to clear this warning.',
  },
  setAside: {
    code: 'set-aside',
    severity: 'problem',
    meaning: 'A record crashed the agent twice and is quarantined.',
    remedy:
      'This is a bug in Starling. Please report it, with the log and the newest file in flight/ of its data directory.',
  },
  unreadableRecords: {
    code: 'unreadable-records',
    severity: 'problem',
    meaning: 'Some stored records cannot be read.',
    remedy:
      'If a later release has written them, upgrade this node. Otherwise set or delete what its log names.',
  },
  unreadableJobs: {
    code: 'unreadable-jobs',
    severity: 'problem',
    meaning: 'Some jobs have fields of a later release.',
    remedy: 'Upgrade the node to the version of the other nodes with `starling upgrade`.',
  },
  mixedFormats: {
    code: 'mixed-formats',
    severity: 'problem',
    meaning: 'Some nodes still run a release with data format 1.',
    remedy:
      'Start this release on each of those nodes, with the same data directory. Their tasks are adopted.',
  },
  clock: {
    code: 'clock',
    severity: 'problem',
    meaning: 'The system clock differs from the cluster time.',
    remedy: 'Enable time synchronisation, for example with `timedatectl set-ntp true`.',
  },
  behind: {
    code: 'replication-stalled',
    severity: 'warning',
    meaning: 'The node reaches other nodes, but does not receive their records.',
    remedy: 'Compare the MTUs of the nodes, and check whether this one is overloaded.',
  },
  meshRangeFull: {
    code: 'mesh-range-full',
    severity: 'problem',
    meaning: 'The range of the mesh has no free block for the node.',
    remedy:
      'Switch the mesh off, and on with a larger --cidr. A block is also free 48 hours after `starling nodes forget`.',
  },
  addressGone: {
    code: 'address-gone',
    severity: 'problem',
    meaning: "The host has lost the node's address, and has no replacement.",
    remedy:
      'Give the machine that address again, or restart its agent with another --listen or --advertise.',
  },
  addressFamily: {
    code: 'address-family',
    severity: 'problem',
    meaning: 'The agent listens on `0.0.0.0`, but the host has only IPv6 addresses.',
    remedy: "Start its agent with --listen '[::]:4601', or give the machine an IPv4 address.",
  },
  cannotJoin: {
    code: 'cannot-join',
    severity: 'problem',
    meaning: 'The agent is alone, and cannot join a given address.',
    remedy: "Check the agent's log for the cause and the fix.",
  },
  noRelay: {
    code: 'no-relay',
    severity: 'problem',
    meaning: 'Other nodes cannot dial this node, and no node relays for it.',
    remedy:
      'Check that it reaches a node that others can dial, and that does not run with --relay off. Or forward its port.',
  },
  notDialable: {
    code: 'not-dialable',
    severity: 'warning',
    meaning: 'The node uses relays because of a firewall, or a wrong or missing `--advertise`.',
    remedy:
      'Open that TCP port in its firewall, or correct --advertise. If this is intended, start it with --relay always.',
  },
  noCertificate: {
    code: 'no-certificate',
    severity: 'problem',
    meaning: 'A locked cluster refuses the node, because one side lacks a certificate.',
    remedy:
      'Start the agent with the --join-token that `starling join-command` prints on another node.',
  },
  stranger: {
    code: 'stranger',
    severity: 'warning',
    meaning: 'The agent refuses connections from another agent.',
    remedy: 'Run `starling doctor` on that machine. If it is not yours, close the port to it.',
    // Otherwise anybody who reaches the port could cause writes.
    scope: 'agent',
  },
  keyMissing: {
    code: 'key-missing',
    severity: 'problem',
    meaning: 'The node cannot fetch the rotated cluster key.',
    remedy:
      'Let the node reach an agent that has the key, or start it with a --join-token from `starling join-command`.',
  },
  keyUnsaved: {
    code: 'key-unsaved',
    severity: 'problem',
    meaning: 'The cluster key or the list of revoked nodes cannot be written to disk.',
    remedy:
      'Free space on the disk of its key file. If it has space, check whether it is read-only or broken.',
  },
  secretClosed: {
    code: 'secret-closed',
    severity: 'problem',
    meaning: 'The node lacks the key that decrypts a secret.',
    remedy: 'See `starling keyring`. If no node has that key any more, set the secret again.',
  },
  engineDead: {
    code: 'engine-dead',
    severity: 'problem',
    meaning: 'The Docker engine does not respond.',
    remedy:
      'Restart the engine with `systemctl restart docker`. If it responds, check that the agent may use its socket.',
  },
  processesUnavailable: {
    code: 'processes-unavailable',
    severity: 'warning',
    meaning: 'The node cannot start processes, because it lacks Linux or cannot isolate them.',
    remedy: 'Run the agent as root on Linux with util-linux, or change --processes.',
  },
  processesUnisolated: {
    code: 'processes-unisolated',
    severity: 'warning',
    meaning: 'Some processes started before isolation was enabled.',
    remedy: 'Restart the jobs that its log names.',
  },
  limitsUnavailable: {
    code: 'limits-unavailable',
    severity: 'warning',
    meaning: 'The node lacks the cgroups that limit processes or pin them to cores.',
    remedy: 'Run the agent as root, with the cgroup controllers memory, cpu, pids and cpuset.',
  },
  policyViolated: {
    code: 'policy-violated',
    severity: 'warning',
    meaning: 'The node policy would refuse a running task if it restarted.',
    remedy: 'Change the jobs that its log names, or change the node policy.',
  },
  deviceMissing: {
    code: 'device-missing',
    severity: 'warning',
    meaning: 'A device in `--devices` did not exist when the agent started.',
    remedy: 'Add the device or correct --devices, and restart the agent.',
  },
  deviceWithdrawn: {
    code: 'device-withdrawn',
    severity: 'warning',
    meaning: 'A task uses a device or core that the node no longer offers.',
    remedy: 'Stop that instance, or offer the device again.',
  },
  devicesUnprotected: {
    code: 'devices-unprotected',
    severity: 'warning',
    meaning: 'A process can open devices that were not assigned to it.',
    remedy: 'Run the agent as root, or with --processes none.',
  },
  noServiceAddresses: {
    code: 'no-service-addresses',
    severity: 'problem',
    meaning: 'The node cannot serve virtual IPs or DNS.',
    remedy:
      'Fix that cause. If the range is in use on the machine, start all agents with another --service-cidr.',
  },
  serviceRanges: {
    code: 'service-ranges',
    severity: 'problem',
    meaning: 'Nodes have different ranges of virtual IPs.',
    remedy: 'Restart the agents that differ with the --service-cidr of the others.',
  },
  ingress: {
    code: 'ingress',
    severity: 'problem',
    meaning: 'The ingress cannot open a port, or a worker has failed.',
    remedy:
      'Free the port if another program has it. Otherwise take the node out of your load balancer, and see its log.',
  },
  exporter: {
    code: 'outlet',
    severity: 'problem',
    meaning: 'An exporter has failed to send more than once in a row.',
    remedy:
      'Check that the receiver runs, and correct its URL or its headers in the file of --exporters.',
    // The message can contain the receiver's address and answer.
    scope: 'admin',
  },
  featureFailed: {
    code: 'feature-failed',
    severity: 'warning',
    meaning: 'A feature of the agent has thrown an unexpected error.',
    remedy: 'This is a bug in Starling. Please report it with the log, and restart the agent.',
  },
  controllerFailing: {
    code: 'controller-failing',
    severity: 'warning',
    meaning: 'Background work of the agent has failed three times in a row. It is still retried.',
    remedy: 'Search the log of that agent for `reconcile failed`, and fix the cause.',
  },
  controllerStuck: {
    code: 'controller-stuck',
    severity: 'problem',
    meaning: 'Background work of the agent has run much longer than it should.',
    remedy: 'Check the disks and the container engine of that node. Then restart the agent.',
  },
  unknown: {
    code: 'trouble',
    severity: 'warning',
    meaning: 'An agent of an earlier release reports a problem that has no code.',
    remedy: "Check the agent's log. Drain the node if the fix takes long.",
  },
} as const satisfies { readonly [name: string]: ConditionKind }

export const behindCondition: Condition = raise(
  nodeConditions.behind,
  'it hears other nodes but does not get their records: compare the MTUs, and check whether it is overloaded',
)

/** Such a node admits no instance, or will soon admit none. */
export function hasFullDisk(
  node: { readonly conditions?: readonly Condition[] | undefined } | undefined,
): boolean {
  return node?.conditions?.some(({ code }) => code === nodeConditions.diskFull.code) ?? false
}
