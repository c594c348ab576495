/**
 * What a node lets jobs do. Its operator decides that in the settings of its agent, and each setting is a list of what
 * is allowed. placement/fit/policy/ has the rules that read them.
 */
import { dictionary, list, type Schema, text } from '../base/schema.ts'

/** In a list, this word allows everything. */
export const all = 'all'
/** In a list, this word stands for what the setting allows if nobody sets it. */
export const usual = 'default'

/** Those that the engine gives to all, and those that lead to nothing outside of the container. */
const confinedCapabilities = (
  'AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE NET_RAW SETFCAP SETGID SETPCAP SETUID ' +
  'SYS_CHROOT IPC_LOCK IPC_OWNER LEASE NET_ADMIN NET_BROADCAST SYS_NICE SYS_RESOURCE'
).split(' ')

/** What each setting allows if nobody sets it. */
export const usualPolicy = {
  'host-paths': ['/etc/localtime:ro', '/etc/timezone:ro'],
  'shared-volumes': [],
  'volume-drivers': [],
  'unsafe-sub-paths': [],
  'host-network': [],
  capabilities: confinedCapabilities,
  'privileged-images': [],
  'new-privileges': [all],
  sysctls: [all],
  // Other drivers log in with the machine's account at a cloud, or send requests of HTTP from its loopback.
  'log-drivers': ['json-file', 'local', 'none', 'journald', 'syslog', 'fluentd', 'gelf'],
  images: [all],
  'unpinned-images': [all],
  'image-keys': [`${all}=none`],
  'container-users': [all],
  // A node that isolates by default tells `isolated`, as if somebody had set that.
  processes: ['plain'],
  'process-users': [all],
} satisfies { readonly [setting: string]: readonly string[] }

export type PolicySetting = keyof typeof usualPolicy

/**
 * It has only the settings that somebody has set, so most nodes tell `{}`. `guarded` are the paths that give away the
 * machine, such as the socket of its engine. It is left out if `host-paths` is. `unisolated` has the reason why
 * processes are plain, if nobody has asked for that.
 */
export type Policy = {
  readonly [name in PolicySetting | 'guarded' | 'unisolated']?: readonly string[]
}

/** Each list has so many entries. All of them together take at most an eighth of the 64 KiB of the node's record. */
export const policyLimits = { entries: 64, bytes: 8192 } as const

/** Names that a later version adds are kept. */
export const policySchema: Schema<Policy> = dictionary(
  list(text({ max: policyLimits.bytes }), policyLimits.entries),
  64,
)

/** Returns the entries of the setting, with those for which `default` stands. */
export function entriesOf(policy: Policy, setting: PolicySetting): readonly string[] {
  const usualOnes = usualPolicy[setting]
  return policy[setting]?.flatMap((entry) => (entry === usual ? usualOnes : entry)) ?? usualOnes
}
