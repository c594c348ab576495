/**
 * The rules of a node's policy, as a table. A steward reads them with the policy that the node has told, to choose
 * nodes. The node reads them with its own settings before each start, and only that protects it.
 */
import {
  all,
  entriesOf,
  type Policy,
  type PolicySetting,
  usual,
  usualPolicy,
} from '../../../records/policy.ts'
import type { Reason } from '../../../records/reasons.ts'
import { matchesGlob } from './glob.ts'
import { keysFor } from './image-keys.ts'
import { matchesImage, pushed } from './images.ts'
import { exposedBy, mayMount, mayUseDevice, type PathWish, readOnlyMark } from './paths.ts'

export type RuleName =
  | 'host-path'
  | 'device'
  | 'shared-volume'
  | 'volume-driver'
  | 'sub-path'
  | 'host-network'
  | 'capability'
  | 'host-capability'
  | 'privileged'
  | 'new-privileges'
  | 'sysctl'
  | 'log-driver'
  | 'image'
  | 'unpinned-image'
  | 'image-key'
  | 'unverified-image'
  | 'container-user'
  | 'process'
  | 'plain-process'
  | 'process-user'

/** One thing that a task asks for, such as a path or a capability. */
export interface Wish extends PathWish {
  readonly rule: RuleName
}

/** Stands for the user of the agent, which a process has unless it names another. */
export const agentUser = 'agent'

interface Rule {
  readonly setting: PolicySetting
  /** It is not asked if the setting says `all`. */
  allows(entries: readonly string[], wish: Wish, policy: Policy): boolean
  /** What was asked for, in words that follow "does not allow". */
  say(wish: Wish, policy: Policy): string
  /** What would allow it, in words that follow the name of the setting. By default the value is added to the list. */
  remedy?(wish: Wish, policy: Policy): string
}

const never = () => false
const isListed = (entries: readonly string[], { value }: Wish) =>
  entries.some((entry) => matchesGlob(entry, value))
const isListedImage = (entries: readonly string[], { value }: Wish) =>
  entries.some((entry) => matchesImage(entry, value))
const exposed = (wish: Wish, policy: Policy) =>
  exposedBy(wish, entriesOf(policy, 'host-paths'), policy.guarded ?? [])

const rules: { readonly [name in RuleName]: Rule } = {
  'host-path': {
    setting: 'host-paths',
    allows: (entries, wish, { guarded = [] }) => mayMount(wish, entries, guarded),
    say: (wish, policy) => {
      const path = exposed(wish, policy)
      const reach = path === undefined || path === wish.value ? '' : `, which reaches ${path}`
      return `the host path ${wish.value}${reach}`
    },
    remedy: (wish, policy) => {
      const entry = entryFor(wish, policy)
      return entry === undefined ? all : listWith(policy, 'host-paths', entry)
    },
  },
  device: {
    setting: 'host-paths',
    allows: (entries, wish) => mayUseDevice(wish, entries),
    say: ({ value }) => `the device ${value}`,
    remedy: ({ value }) => (value.endsWith('*') ? all : `${value}, and no directory that it is in`),
  },
  'shared-volume': {
    setting: 'shared-volumes',
    allows: isListed,
    say: ({ value }) => `the Docker volume ${value}, which another folder has made`,
  },
  'volume-driver': {
    setting: 'volume-drivers',
    allows: isListed,
    say: ({ value }) => `the volume driver ${value}`,
  },
  'sub-path': {
    setting: 'unsafe-sub-paths',
    allows: never,
    say: ({ value }) => `the subPath ${value} while a task may write into a directory above it`,
    remedy: () => 'allow',
  },
  'host-network': {
    setting: 'host-network',
    allows: never,
    say: () => 'a container in the network of the machine',
    remedy: () => 'allow',
  },
  capability: {
    setting: 'capabilities',
    allows: (entries, { value }) => entries.includes(value),
    say: ({ value }) => `the capability ${value}`,
  },
  'host-capability': {
    setting: 'capabilities',
    allows: (_, { value }, { capabilities = [] }) => capabilities.includes(value),
    say: ({ value }) => `the capability ${value} in the network of the machine`,
  },
  privileged: {
    setting: 'privileged-images',
    allows: isListedImage,
    say: ({ value }) =>
      `a privileged container of ${value === pushed ? 'an image that was pushed' : value}`,
  },
  'new-privileges': {
    setting: 'new-privileges',
    allows: never,
    say: () => 'a container without `noNewPrivileges: true`',
    remedy: () => 'allow',
  },
  sysctl: { setting: 'sysctls', allows: isListed, say: ({ value }) => `the sysctl ${value}` },
  'log-driver': {
    setting: 'log-drivers',
    allows: isListed,
    say: ({ value }) => `the log driver ${value}`,
  },
  image: {
    setting: 'images',
    allows: isListedImage,
    say: ({ value }) => (value === pushed ? 'images that were pushed' : `the image ${value}`),
  },
  'unpinned-image': {
    setting: 'unpinned-images',
    allows: isListedImage,
    say: ({ value }) => `the image ${value} without a digest`,
  },
  'image-key': {
    setting: 'image-keys',
    allows: (entries, { value }) => keysFor(entries, value) !== undefined,
    say: ({ value }) =>
      value === pushed
        ? 'images that were pushed, which have no signature'
        : `the image ${value}, for which it has no key`,
    remedy: ({ value }) =>
      value === pushed
        ? `with ${pushed}=none as its first entry`
        : 'with PATTERN=FILE for it, or PATTERN=none if it needs no signature',
  },
  'unverified-image': {
    setting: 'image-keys',
    allows: (entries, { value }) => keysFor(entries, value)?.length === 0,
    say: ({ value }) => `the image ${value} before it has verified its signature`,
    remedy: () => 'with a key that has signed it',
  },
  'container-user': {
    setting: 'container-users',
    // An image can give any name to root, so only numbers count.
    allows: (entries, { value }) => isInRange(entries, value.split(':')[0]!),
    say: ({ value }) => `a container of the user ${value}`,
    remedy: ({ value }, policy) => {
      const [uid = ''] = value.split(':')
      return /^\d+$/.test(uid) ? listWith(policy, 'container-users', uid) : all
    },
  },
  process: {
    setting: 'processes',
    allows: (entries) => entries.length > 0,
    say: () => 'processes',
    remedy: () => 'plain, or isolated if its machine can do that',
  },
  'plain-process': {
    setting: 'processes',
    allows: (entries, wish, policy) =>
      entries.includes('plain') || (isIsolating(policy) && isUser(namedUsers(policy), wish)),
    say: ({ value }) => `a process that is not isolated, with ${userInWords(value)}`,
    remedy: ({ value }, policy) => {
      const users = [...namedUsers(policy), value.replace(':', ',')].join(',')
      return isIsolating(policy) ? `plain, or --process-users ${users}` : 'plain'
    },
  },
  'process-user': {
    setting: 'process-users',
    allows: (entries, wish, policy) => isIsolating(policy) || isUser(entries, wish),
    say: ({ value }) => `a process with ${userInWords(value)}`,
    remedy: ({ value }, policy) => listWith(policy, 'process-users', value.replace(':', ',')),
  },
}

export function isOfPath({ rule }: Wish): boolean {
  return rule === 'host-path' || rule === 'device'
}

/** Returns the entry of `host-paths` that allows the wish, or undefined if no single entry does. */
export function entryFor(wish: Wish, policy: Policy): string | undefined {
  const { rule, value, isReadOnly } = wish
  if (!isOfPath(wish) || value.includes('..') || value === '/') return undefined
  const reachesMore =
    rule === 'device'
      ? value.endsWith('*')
      : exposed(wish, policy) !== undefined && !policy.guarded?.includes(value)
  return reachesMore ? undefined : value + (isReadOnly ? readOnlyMark : '')
}

/** Quotes a path for a command that somebody will paste into a shell. */
export function toWord(text: string): string {
  return /^[\w/.:@+=,-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`
}

export function isIsolating(policy: Policy): boolean {
  return entriesOf(policy, 'processes').includes('isolated')
}

/** On a node that isolates, jobs may ask only for the users that its operator has written down. */
function namedUsers(policy: Policy): readonly string[] {
  return policy['process-users'] ?? []
}

function isUser(entries: readonly string[], { value }: Wish): boolean {
  const isAllowed = (part: string) => entries.includes(part) || isInRange(entries, part)
  return entries.includes(all) || value.split(':').every(isAllowed)
}

function userInWords(user: string): string {
  return user === agentUser ? 'the user of the agent' : `the user ${user}`
}

/** An entry is a number, or a range such as `1000-1999`. */
function isInRange(entries: readonly string[], id: string): boolean {
  if (!/^\d{1,10}$/.test(id)) return false
  return entries.some((entry) => {
    const [, first, last = first] = /^(\d+)(?:-(\d+))?$/.exec(entry) ?? []
    return Number(first) <= Number(id) && Number(id) <= Number(last)
  })
}

/** The whole value of the setting with one more entry. A long one is cut short. */
function listWith(policy: Policy, setting: PolicySetting, entry: string): string {
  const entries = policy[setting] ?? (usualPolicy[setting].length > 0 ? [usual] : [])
  return [...(entries.length > 3 ? ['…'] : entries), entry].join(',')
}

/** Returns the first wish that the policy forbids. Agents of older releases tell none, and are asked for anything. */
export function forbiddenBy(policy: Policy | undefined, wishes: readonly Wish[]): Wish | undefined {
  if (policy === undefined) return undefined
  return wishes.find((wish) => {
    const { setting, allows } = rules[wish.rule]
    const entries = entriesOf(policy, setting)
    return !entries.includes(all) && !allows(entries, wish, policy)
  })
}

/** Returns `policy host-paths`. */
export function nameOfRule({ rule }: Wish): string {
  return `policy ${rules[rule].setting}`
}

/** Names the rule, the node, and the setting that would allow the wish. */
export function describeForbidden(wish: Wish, node: string, policy: Policy): Reason {
  const { setting, say, remedy } = rules[wish.rule]
  const value = remedy?.(wish, policy) ?? listWith(policy, setting, wish.value)
  const entry = entryFor(wish, policy)
  const command =
    entry === undefined ? '' : `, or \`starling allow ${toWord(entry)}\` on that machine`
  const detail = `${node} does not allow ${say(wish, policy)}; its agent would need --${setting} ${value}${command}`
  return { code: 'policy-refused', setting, detail, message: `${nameOfRule(wish)}: ${detail}` }
}
