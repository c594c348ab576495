/**
 * The Pod Security Standards of Kubernetes, applied to a job. A folder has a level if a document says so. A version
 * that violates it gets no new instance, whichever API has submitted it, and the instances that run go on.
 */
import { remembered } from '../../base/remembered.ts'
import type { JobSpec } from '../../records/job/job.ts'
import { folderOf } from '../../records/job/job-id.ts'
import type { TaskSpec } from '../../records/job/task.ts'
import { kinds } from '../../records/kinds.ts'
import type { ReasonWith } from '../../records/reasons.ts'
import { wishesOfTask } from '../fit/policy/wishes.ts'
import type { PlacementContext } from '../state/context.ts'

/** The folder follows, and the text of the document is its level. */
export const securityPrefix = 'security-level:'

export type SecurityLevel = 'baseline' | 'restricted'
export type SecurityViolation = ReasonWith<'security-level'>

export const baselineCapabilities: readonly string[] = `AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID
  KILL MKNOD NET_BIND_SERVICE SETFCAP SETGID SETPCAP SETUID SYS_CHROOT`.split(/\s+/)

export const baselineSysctls: readonly string[] =
  `kernel.shm_rmid_forced net.ipv4.ip_local_port_range
  net.ipv4.ip_unprivileged_port_start net.ipv4.tcp_syncookies net.ipv4.ping_group_range
  net.ipv4.ip_local_reserved_ports net.ipv4.tcp_keepalive_time net.ipv4.tcp_fin_timeout
  net.ipv4.tcp_keepalive_intvl net.ipv4.tcp_keepalive_probes net.ipv4.tcp_rmem
  net.ipv4.tcp_wmem`.split(/\s+/)

/** Returns why the version may get no new instance in its folder. An unknown level counts as the strictest. */
export function securityViolation(
  { spec }: { readonly spec: JobSpec },
  { read }: Pick<PlacementContext, 'read'>,
): SecurityViolation | undefined {
  const record = read(kinds.document.key(securityPrefix + folderOf(spec.id)))
  const text = kinds.document.read(record?.body ?? null)?.text
  if (text === undefined) return undefined
  const level = text === 'baseline' ? text : 'restricted'
  const faults = violationsOf(spec, level)
  if (faults.length === 0) return undefined
  const told = faults.slice(0, 4).join(', ').slice(0, 400)
  const message = `the job violates the Pod Security level ${level} of its namespace: ${told}`
  return { code: 'security-level', message }
}

export const violationsOf = remembered((spec: JobSpec, level: SecurityLevel): string[] =>
  spec.tasks.flatMap((task) =>
    [...beyondBaseline(task), ...(level === 'restricted' ? beyondRestricted(task) : [])].map(
      (fault) => `${task.name} ${fault}`,
    ),
  ),
)

function beyondBaseline(task: TaskSpec): string[] {
  if (task.docker === undefined) return ['is a process on the host']
  const ofWishes = wishesOfTask(task).flatMap(({ rule, value }) => {
    if (rule === 'host-path' || rule === 'device') return [`mounts the host path ${value}`]
    if (rule === 'host-network') return ['uses the host network']
    if (rule === 'volume-driver') return [`uses the volume driver ${value}`]
    if (rule === 'privileged') return ['is privileged']
    if (rule === 'sysctl' && !baselineSysctls.includes(value)) return [`sets the sysctl ${value}`]
    const isCapability = rule === 'capability' || rule === 'host-capability'
    return isCapability && !baselineCapabilities.includes(value) ? [`adds ${value}`] : []
  })
  return [
    ...ofWishes,
    ...task.ports.flatMap(({ host }) => (host ? `has the host port ${host}` : [])),
  ]
}

/** Every container has the default seccomp profile of its engine. */
function beyondRestricted({ docker }: TaskSpec): string[] {
  if (docker === undefined) return []
  const { add = [], drop = [] } = docker.capabilities ?? {}
  const added = add.filter(
    (each) => each !== 'NET_BIND_SERVICE' && baselineCapabilities.includes(each),
  )
  return [
    ...(docker.noNewPrivileges ? [] : ['may gain privileges']),
    ...(drop.includes('ALL') ? [] : ['does not drop ALL capabilities']),
    ...added.map((each) => `adds ${each}`),
    ...(docker.nonRoot && !/^0+(:|$)/.test(docker.user ?? '') ? [] : ['may run as root']),
  ]
}
