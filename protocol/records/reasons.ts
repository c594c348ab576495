/**
 * The catalogue of reason codes. A reason says why an allocation stopped, why a task failed, why a node refused an
 * instance or why an instance waits. Programs decide by its code and its facts, and only people read its message.
 *
 * Codes and facts are part of the API and of stored records, so they are never renamed or removed. Later releases may
 * add more, so every decision needs a default for a code that it does not know.
 */
import type { Facts } from './reason-facts.ts'

export interface CodeDescription {
  readonly meaning: string
  readonly facts: readonly (keyof Facts)[]
}

function code<const Names extends readonly (keyof Facts)[]>(
  meaning: string,
  ...facts: Names
): { readonly meaning: string; readonly facts: Names } {
  return { meaning, facts }
}

export const stopCodes = {
  updated: code('A new version replaces the instance.'),
  'system-job-updated': code('The node changes to the new version of a system job.'),
  'scaled-down': code('The job has fewer instances now.', 'count'),
  'job-deleted': code('The job was deleted.'),
  'stopped-by-user': code('A user stopped the allocation.'),
  drained: code('The instance moves because its node is draining.'),
  'drain-deadline': code('The deadline of the drain has passed.', 'node'),
  'node-leaving': code('The agent is leaving the cluster.'),
  'volumes-moved': code('The volumes of the instance move to another node.'),
  rebalanced: code('A rebalance moves the instance to another node.'),
  'rebalance-failed': code('The instance that a rebalance started did not become healthy.'),
  'constraints-changed': code('The node no longer meets the constraints of the job.'),
  'mesh-changed': code(
    'The instance gets new addresses, because the mesh or a network policy changed.',
  ),
  preempted: code('Another job gets the capacity of the instance.', 'job'),
  duplicate: code('Another allocation runs the same instance.', 'allocation'),
  'reservation-ended': code('The reservation that the instance used has ended.', 'job'),
  'volume-rolled-back': code('A volume has older data than the cluster knows of.'),
  'volume-restoring': code('The volumes of the job are being restored from a backup.'),
  'volume-abandoned': code('A volume of the instance was discarded.'),
}

export const failureCodes = {
  'task-failed': code('A task failed and is not restarted. The task has its own code.', 'task'),
  'healthy-deadline': code('The instance was not stable within `update.healthyDeadline`.'),
  'node-lost': code('The node was lost, and the work may not be repeated.', 'node'),
  'record-lost': code('The node lost its record of the allocation.'),
  'restart-refused': code('The node went down soon after the instance started.'),
  'volume-full': code('The disk is full, and a volume holds more than its size.'),
  'disk-evicted': code('The instance was using up the space or the inodes of a disk.'),
  cancelled: code('The batch job or run was cancelled.'),
  'deadline-exceeded': code('The batch job took longer than `batch.deadline`.'),
  skipped: code('The jobs in `after` did not end as the job requires.', 'detail'),
  'run-replaced': code('A newer run replaces this one.'),
  'run-missed': code('The scheduled run could not start in time.'),
  'run-refused': code('The run has ended, is late, or has started on another node.'),
  'instance-failed': code('An instance of the new version failed.', 'slot'),
  'ready-deadline': code('A new instance was not healthy within `update.readyDeadline`.', 'slot'),
  'progress-deadline': code('No instance became stable within `update.progressDeadline`.'),
  unknown: code('An older agent gave a reason that has no code.'),
}

export const exitCodes = {
  exited: code('The task exited. Its `exitCode` has the status.'),
  killed: code('A signal ended the task.', 'signal'),
  'out-of-memory': code('The kernel killed the task at its memory limit.', 'limit'),
  'ended-unobserved': code('The task ended while no agent was running, or its exit code was lost.'),
  'container-lost': code('The container was removed, or lost its engine or its network.'),
  'not-running': code('The task was not running.'),
  'check-failed': code('A health check fails.', 'check'),
  'address-changed': code('The task was restarted because the address of its node changed.'),
  'image-changed': code('A container with `inPlace` was restarted with a new image.'),
  'last-task-skipped': code('A task with `role: last` did not run.'),
  'last-task-timeout': code('A task with `role: last` did not finish within `stopGrace`.'),
}

/** These are also the codes with which the runtimes reject a start. */
export const startCodes = {
  'command-missing': code('The program does not exist.'),
  'not-executable': code('The program is not executable.'),
  'directory-missing': code('The working directory does not exist.'),
  'user-missing': code('The user does not exist on the node.'),
  'user-refused': code('The task may not run as this user.'),
  'image-missing': code('The image is not on the node, and could not be pulled or loaded.'),
  'image-unsigned': code('The image lacks the signature that the node policy requires.'),
  'registry-unavailable': code('The registry is down or limits requests. The pull is retried.'),
  'service-unavailable': code(
    'A service that the task names has no address. The start is retried.',
  ),
  'engine-unavailable': code('The Docker engine does not answer.'),
  'create-failed': code('The Docker engine could not create the container.'),
  'network-failed': code('The shared network of the containers could not be created.'),
  'secret-sealed': code('The node has no key that decrypts a secret of the task.'),
  'bundle-refused': code('A secret or variable lacks the form or the key that the task needs.'),
  'memory-missing': code('The node has no tmpfs for files with secrets.'),
  'memory-taken': code('The directory for files with secrets belongs to another user.'),
  'text-refused': code('A placeholder of the task could not be filled in.'),
  'artifact-missing': code('No node or source has an artifact of the task.'),
  'artifact-unreachable': code('The source of an artifact does not answer.'),
  'artifact-changed': code('An artifact does not match its checksum.'),
  'volume-failed': code('A volume could not be prepared.'),
  'volume-missing': code('The directory of a volume is gone.'),
  'devices-taken': code('A device that the task needs is not free.'),
  'limits-failed': code('The resource limits could not be set.'),
  'node-unable': code('The node is out of disk space, inodes or file descriptors.'),
  'version-unknown': code('The node no longer knows this version of the job.'),
  'start-failed': code('The task could not start for another reason.', 'error'),
}

export const refusalCodes = {
  'insufficient-resources': code('The node has too little free capacity.', 'shortages'),
  'neighbour-rule': code(
    'A required rule in `neighbours` excludes the node. `job` is the job that has the rule.',
    'job',
    'attribute',
  ),
  'constraint-unmet': code(
    'The node does not meet a constraint.',
    'attribute',
    'operator',
    'value',
    'actual',
  ),
  'policy-refused': code('The node policy forbids the task.', 'setting', 'detail'),
  'runtime-missing': code('The node lacks the runtime of a task.', 'runtime'),
  'port-taken': code('A host port is in use.', 'port'),
  'mesh-unavailable': code('The mesh is on, and the node lacks something that it needs.', 'detail'),
  'mesh-starting': code('The mesh is on, and the tunnels are not set up yet.'),
  'mesh-range-full': code('The range of the mesh has no free block for the node.'),
  'mesh-block-full': code('All instance addresses of the node are in use.'),
  'network-policy-unenforced': code('The node cannot enforce the network policy of the job.'),
  'volume-elsewhere': code('The volume of the instance is on another node.'),
  'volume-in-use': code('Another allocation uses the volume.'),
  'volume-moving': code('The volume is being copied to another node.'),
  'volume-unknown': code('The record of the volume has not reached the node yet.'),
  'reservation-unavailable': code('The node lacks the reservation that the job names.', 'job'),
  'node-unknown': code('The record of the node has not arrived yet.'),
  'node-suspect': code('The node does not answer, and may be down.'),
  'node-down': code('The node is down.'),
  'node-left': code('The node has left the cluster.'),
  'node-away': code('The agent is restarting.'),
  'node-draining': code('The node is draining.'),
  'node-cordoned': code('The node is cordoned.'),
  'node-starting': code('The agent is still recovering its tasks or catching up.'),
  'storage-failed': code('The node cannot write to its disk.'),
  'no-state-room': code("The replicated state, or the node's share of it, is full."),
  'request-outdated': code('The node and the scheduler disagree about the job for a moment.'),
  'preemption-refused': code('A job that would be preempted needs all of its instances.'),
  'preemption-withdrawn': code('The preemption is not needed, because another node has capacity.'),
  'no-answer': code('The node did not answer the placement request.'),
  declined: code('The node declined the instance a moment ago.', 'error', 'detail'),
}

export const waitCodes = {
  'no-node-fits': code('Every node refuses the instance.', 'preemptionFailed'),
  'config-missing': code('A secret or variable is not set.', 'secrets', 'variables', 'more'),
  'config-unknown': code('The earlier value of a secret or variable is not known on the node.'),
  'security-level': code('The job violates the Pod Security level of its namespace.'),
  'waiting-for-job': code('Another job or run has to be healthy or to end first.', 'job'),
  'waiting-for-first': code('Instance 0 has to be healthy first.'),
  'waiting-for-volume': code('The node with the volume cannot run the instance.', 'node', 'error'),
  'waiting-for-preemption': code('Other instances are being stopped to free capacity.', 'node'),
  'waiting-for-nodes': code('The node reaches too few other nodes to act safely.'),
  'lease-unavailable': code('The singleton has no lease.'),
  'quota-exceeded': code('A quota does not allow the instance.'),
  'capacity-held': code('The free capacity is held for another job.'),
  quarantined: code('The version is quarantined, because nodes went down after it started.'),
  'on-probation': code('A node was lost with this version, so one instance is tried at a time.'),
  'replaced-too-often': code('The last allocations ended as soon as they were placed.'),
  'rollout-waiting': code('The rollout is paused, has failed, or waits for a promotion or a node.'),
  'backing-off': code('The instance has failed, and is tried again after a delay.'),
  placing: code('A node is being asked to run the instance.'),
  stopping: code('An earlier allocation of the instance is still stopping.'),
  handoff: code('A planned stop waits for the `handoff` command of the instance.'),
  queued: code('As many instances run as `batch.parallelism` allows.'),
  finishing: code('The batch instance finishes its work before it leaves a draining node.'),
  'batch-ended': code('The batch job ended before the instance started.'),
  'runs-only': code('The job has a schedule or parameters, so only its runs have instances.'),
  'not-healthy': code('The instance is placed, but it is not healthy.'),
  'tasks-running': code('Some main tasks have ended, and others still run.'),
}

export const reasonCodes = {
  ...stopCodes,
  ...failureCodes,
  ...exitCodes,
  ...startCodes,
  ...refusalCodes,
  ...waitCodes,
}

export type ReasonCode = keyof typeof reasonCodes

/** Every fact is optional, because the reason may come from an agent of another release. */
export type Reason = {
  [Code in ReasonCode]: Readonly<
    { code: Code; message: string } & Pick<Facts, (typeof reasonCodes)[Code]['facts'][number]>
  >
}[ReasonCode]

export type ReasonWith<Code extends ReasonCode> = Extract<Reason, { readonly code: Code }>
