/** The settings of an agent that make up its policy: what they are called, and which entries each may have. */

import {
  all,
  entriesOf,
  type Policy,
  type PolicySetting,
  policyLimits,
  usual,
} from '../../../../protocol/records/policy.ts'
import { invalidSetting as invalid } from '../../../base/errors.ts'
import type { Given } from '../../../base/given.ts'

interface Setting {
  readonly value: string
  readonly help: string
  readonly fallback: string
  /** The form of an entry of the list, and the same in words. */
  readonly entry?: readonly [RegExp, string]
  /** The entry for which `all` stands, if that is another one. */
  readonly whole?: string
  /** A setting with these is one of the words, and no list. */
  readonly words?: { readonly [word: string]: readonly string[] }
}

const allowOrDeny = { value: 'allow|deny', words: { allow: [all], deny: [] } }
const names = [/^[\w.*/:-]+$/, 'names'] as const
const images = [/^[\w.*/:@-]+$/, 'names of images, such as registry.example/shop/*'] as const

export const policySettings = {
  'host-paths': {
    value: 'PATH[:ro],…',
    help: 'directories and devices that containers may use',
    fallback: 'only /etc/localtime and /etc/timezone, to read',
    entry: [/^\/(?!(.*\/)?\.\.(\/|$))/, 'absolute paths'],
  },
  'shared-volumes': {
    value: 'NAME,…',
    help: 'Docker volumes that jobs of several folders may mount',
    fallback: 'none',
    entry: names,
  },
  'volume-drivers': {
    value: 'NAME,…',
    help: 'volume plugins, and types such as local:nfs, with which jobs may create Docker volumes',
    fallback: 'none',
    entry: names,
  },
  'unsafe-sub-paths': {
    ...allowOrDeny,
    help: 'a subPath that a task could replace with a symlink to the host',
    fallback: 'deny',
  },
  'host-network': {
    ...allowOrDeny,
    help: 'containers in the host network',
    fallback: 'deny',
  },
  capabilities: {
    value: 'NAME,…',
    help: 'capabilities that containers may add',
    fallback: 'those that stay inside of the container',
    entry: [/^(?!CAP_)[A-Z_]+$/, 'names such as SYS_ADMIN'],
  },
  'privileged-images': {
    value: 'PATTERN,…',
    help: 'images that may run privileged, which gives them control of the machine',
    fallback: 'none',
    entry: images,
  },
  'new-privileges': {
    ...allowOrDeny,
    help: 'containers without noNewPrivileges',
    fallback: 'allow',
  },
  sysctls: {
    value: 'NAME,…',
    help: 'sysctls that containers may set',
    fallback: all,
    entry: names,
  },
  'log-drivers': {
    value: 'NAME,…',
    help: 'log drivers that containers may have',
    fallback: 'json-file, local, none, journald, syslog, fluentd and gelf',
    entry: names,
  },
  images: { value: 'PATTERN,…', help: 'images that may run', fallback: all, entry: images },
  'unpinned-images': {
    value: 'PATTERN,…',
    help: 'images that may be named without a digest',
    fallback: all,
    entry: images,
  },
  'image-keys': {
    value: 'PATTERN=FILE|none,…',
    help: 'cosign public keys; images without a valid signature do not run',
    fallback: 'all=none',
    // A job could get around a pattern with a tag by naming the digest.
    entry: [
      /^([\w.*:-]+\/)?[\w.*/-]+=(none|\/.+)$/,
      'patterns without a tag, each with the absolute path of a key, such as shop/*=/etc/starling/shop.pub',
    ],
    whole: 'all=none',
  },
  'container-users': {
    value: 'UID[-UID],…',
    help: 'users that containers may run as',
    fallback: all,
    entry: [/^\d{1,10}(-\d{1,10})?$/, 'numbers or ranges such as 1000-1999'],
  },
  processes: {
    value: 'auto|isolated|plain|none',
    help: 'the isolation of process tasks',
    fallback: 'auto: isolated if the API asks for a token and the machine can',
    words: { auto: [usual], plain: ['plain'], isolated: ['isolated'], none: [] },
  },
  'process-users': {
    value: 'USER,…',
    help: "users that plain processes may run as; `agent` is the agent's own",
    fallback: 'all, or none on a node that isolates',
    entry: [/^[\w.-]+$/, 'names, numbers or ranges such as 1000-1999'],
  },
} satisfies { readonly [name in PolicySetting]: Setting }

const settings = Object.entries(policySettings) as [PolicySetting, Setting][]

export function isOfPolicy(name: string): name is PolicySetting {
  return Object.hasOwn(policySettings, name)
}

/** Throws an AgentError `setting-invalid` that names what is wrong. */
export function readPolicy(given: (name: PolicySetting) => Given | undefined): Policy {
  const policy = Object.fromEntries(
    settings.flatMap(([name, setting]) => {
      const found = given(name)
      return found === undefined ? [] : [[name, entriesIn(found, setting)]]
    }),
  )
  if (Buffer.byteLength(JSON.stringify(policy)) <= policyLimits.bytes) return policy
  throw invalid(`the lists of the policy may take ${policyLimits.bytes} bytes in all: use patterns`)
}

function entriesIn(
  { text, from }: Given,
  { words, entry, whole = all }: Setting,
): readonly string[] {
  if (words !== undefined) {
    if (Object.hasOwn(words, text)) return words[text]!
    throw invalid(`${from}: one of ${Object.keys(words).join(', ')} is expected, not ${text}`)
  }
  const entries = text === 'none' ? [] : text.split(',').flatMap((each) => each.trim() || [])
  const [form, expected] = entry!
  const wrong = entries.find((each) => each !== all && each !== usual && !form.test(each))
  if (wrong !== undefined)
    throw invalid(`${from}: ${expected}, \`all\` or \`none\` are expected, not ${wrong}`)
  if (entries.length <= policyLimits.entries)
    return entries.map((each) => (each === all ? whole : each))
  throw invalid(`${from}: a list may have at most ${policyLimits.entries} entries`)
}

/** Returns the setting as a person would write it, or an empty text if nobody has set it. */
export function showPolicySetting(policy: Policy, name: PolicySetting): string {
  const entries = policy[name]
  if (entries === undefined) return ''
  const { words = {} }: Setting = policySettings[name]
  const word = Object.keys(words).find((each) => words[each]!.join() === entries.join())
  return word ?? (entries.join(', ') || 'none')
}

/** Says for a person how a policy differs from the usual one, and whether it isolates processes. */
export function describePolicy(policy: Policy | undefined): string {
  if (policy === undefined) return 'none, since its agent is of an older release'
  const set = settings.filter(([name]) => policy[name] !== undefined)
  const flags = set.map(([name]) => `--${name} ${showPolicySetting(policy, name)}`)
  const isPlain = entriesOf(policy, 'processes').includes('plain')
  const why = (policy.unisolated ?? []).map((reason) => `, because ${reason}`).join('')
  const processes = isPlain ? [`processes are not isolated${why}`] : []
  return [...(flags.length > 0 ? flags : ['the default']), ...processes].join('; ')
}
