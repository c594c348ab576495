/** Checks what a framework says of itself, and finds its folder. */
import { fingerprint } from '../../../../protocol/base/hash.ts'
import type { Wishes } from '../../../../protocol/frameworks/offers.ts'
import type { Framework } from '../../../../protocol/frameworks/records.ts'
import type { Grant } from '../../../../protocol/records/access-token.ts'
import { idProblem, newIdProblem } from '../../../../protocol/records/job/job-id.ts'
import { toName } from '../../shared/values.ts'
import { resourcesOf } from '../wire/cluster.ts'
import type { FrameworkInfo, SchedulerCall } from '../wire/messages.ts'

export type Subscribe = NonNullable<SchedulerCall['subscribe']>

/** The jobs that no framework has launched are listed under these ids. */
export const builtInFrameworks = ['marathon', 'metronome']

/** The label of a FrameworkInfo that names its folder. */
const folderLabel = 'starling.folder'
/** The id of a job has 128 characters and 8 parts, and its last part takes up to 40 characters here. */
const folderLengthMax = 87
/** A record has 60 KiB, and each sign that is not ASCII takes 6 bytes there. */
const infoLengthMax = 8192
/** Mesos counts nanoseconds in 63 bits. */
const failoverSecondsMax = 2 ** 63 / 1e9

function capabilitiesOf({ capabilities = [] }: FrameworkInfo): string[] {
  return capabilities.flatMap(({ type }) => type ?? [])
}

export function rolesOf(info: FrameworkInfo): string[] {
  return capabilitiesOf(info).includes('MULTI_ROLE') ? (info.roles ?? []) : [info.role ?? '*']
}

/** Returns the folder that has the quota of a role. That of `*` is `mesos`. */
export function folderOfRole(role: string): string {
  const part = (text: string) =>
    toName(text)
      .replace(/-+/g, '-')
      .replace(/^default$/, 'default-role')
  return role === '*' ? 'mesos' : role.split('/').map(part).join('/')
}

/** A framework without a role is in the first folder of its token, if that is not for the whole cluster. */
export function folderFor(info: FrameworkInfo, { folders }: Pick<Grant, 'folders'>): string {
  const named = info.labels?.labels?.find(({ key }) => key === folderLabel)?.value
  const role = rolesOf(info).find((each) => each !== '*')
  const around = role === undefined ? (folders?.[0] ?? folderOfRole('*')) : folderOfRole(role)
  return named ?? `${around}/${folderOfRole(toName(info.name.slice(0, 32)))}`
}

export function describedBy(info: FrameworkInfo, id: string, folder: string) {
  return {
    ...{ key: fingerprint(id), id, folder, info: { ...info, id: { value: id } } },
    ...{ roles: rolesOf(info), capabilities: capabilitiesOf(info) },
    checkpoints: info.checkpoint ?? false,
    failoverMs: Math.round(1000 * Math.max(0, info.failover_timeout ?? 0)),
  } satisfies Partial<Framework>
}

/** Returns why no framework, task or executor can have this id, in the words of Mesos. */
export function idError(id: string): string | undefined {
  if (id === '') return 'ID must not be empty'
  if (id.length > 255) return 'ID must not be greater than 255 characters'
  if (id === '.' || id === '..') return `'${id}' is disallowed`
  return /[\p{Cc}/\\]/u.test(id) ? `'${id}' contains invalid characters` : undefined
}

/** Returns why the subscription is refused. `before` is what the framework has said earlier. */
export function subscriptionError(asked: Subscribe, folder: string, before?: FrameworkInfo) {
  const { framework_info: info, suppressed_roles = [] } = asked
  const strange = suppressed_roles.filter((role) => !rolesOf(info).includes(role))
  if (strange.length > 0)
    return `Suppressed roles { ${strange.join(', ')} } are not contained in the set of roles`
  if (!(Math.abs(info.failover_timeout ?? 0) < failoverSecondsMax))
    return `The framework failover_timeout (${info.failover_timeout}) is invalid`
  if (JSON.stringify(info).length > infoLengthMax)
    return `'FrameworkInfo' may have ${infoLengthMax} characters as JSON`
  if (before !== undefined && before.principal !== info.principal)
    return "Changing framework's principal is not allowed."
  return (
    (info.id?.value ? idError(info.id.value) : undefined) ?? rolesError(info) ?? folderError(folder)
  )
}

function rolesError(info: FrameworkInfo): string | undefined {
  const [isMulti, roles] = [capabilitiesOf(info).includes('MULTI_ROLE'), rolesOf(info)]
  if (isMulti && info.role !== undefined)
    return "'FrameworkInfo.role' must not be set when the framework is MULTI_ROLE capable"
  if (!isMulti && info.roles?.length)
    return "'FrameworkInfo.roles' must not be set when the framework is not MULTI_ROLE capable"
  const twice = roles.find((role, i) => roles.indexOf(role) < i)
  if (twice !== undefined) return `'FrameworkInfo.roles' contains duplicate items: { ${twice} }`
  const isWrong = (part: string) => /^(\.{0,2}|\*|-.*)$|[\s\p{Cc}]/u.test(part)
  const wrong = roles.find((role) => role !== '*' && role.split('/').some(isWrong))
  if (wrong === undefined) return undefined
  return isMulti
    ? `'FrameworkInfo.roles' contains invalid role: '${wrong}'`
    : `'FrameworkInfo.role' is not a valid role: '${wrong}'`
}

function folderError(folder: string): string | undefined {
  const problem =
    folder.length > folderLengthMax
      ? `it must have at most ${folderLengthMax} characters`
      : (idProblem(folder, 'folder') ?? newIdProblem(`${folder}/task`))
  return (
    problem &&
    `The folder ${folder} cannot be used: ${problem}. The label ${folderLabel} names another.`
  )
}

/** Mesos promises nothing by these wishes. So a regular expression, which could run for hours, matches everything. */
export function wishesOf({ framework_info: info, offer_constraints }: Subscribe): Wishes {
  return (role, { body }, { resources }) => {
    const groups = offer_constraints?.role_constraints?.[role]?.groups ?? []
    const { host, labels } = body!
    const pseudo = { HOSTNAME: host, REGION: labels.region, ZONE: labels.zone, UNKNOWN: undefined }
    const isMeant = groups.some(({ attribute_constraints = [] }) =>
      attribute_constraints.every(({ selector, predicate }) => {
        const { pseudoattribute_type: type, attribute_name: name = '' } = selector
        const value = type ? pseudo[type] : Object.hasOwn(labels, name) ? labels[name] : undefined
        if (predicate.text_equals) return value === predicate.text_equals.value
        if (predicate.text_not_equals) return value !== predicate.text_not_equals.value
        if (predicate.not_exists) return value === undefined
        return !predicate.exists || value !== undefined
      }),
    )
    const least = info.offer_filters?.[role]?.min_allocatable_resources?.quantities ?? []
    const has = (name: string) =>
      resourcesOf(resources).find((each) => each.name === name)?.scalar?.value ?? 0
    const isEnough = least.some(({ quantities = {} }) =>
      Object.entries(quantities).every(
        ([name, { value }]) => name === 'ports' || has(name) >= value,
      ),
    )
    return (isMeant || groups.length === 0) && (isEnough || least.length === 0)
  }
}
