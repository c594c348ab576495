/** The file of `--oidc`: which provider of OpenID Connect people log in with, and what each of them may do then. */

import { limits } from '../../../../protocol/base/limits.ts'
import {
  boolean,
  check,
  type Infer,
  list,
  literal,
  object,
  optional,
  refine,
  text,
  withDefault,
} from '../../../../protocol/base/schema.ts'
import {
  type AccessRole,
  accessRoles,
  type Grant,
  groupsPerToken,
  subjectName,
} from '../../../../protocol/records/access-token.ts'
import { isWithin } from '../../../../protocol/records/job/job-id.ts'
import { invalidSetting } from '../../../base/errors.ts'
import { readCheckedFile } from '../../../base/yaml-file.ts'
import { hostName, isLoopback } from '../../../http/auth.ts'
import { RequestProblem } from '../../../http/problem.ts'
import { folderSchema, ttlSchema } from '../access-tokens.ts'
import { hasRole, isReserved } from '../caller.ts'

const short = text({ min: 1, max: 1024 })

const issuerSchema = refine(short, (issuer, path, complain) => {
  const { protocol = '', host = '' } = URL.parse(issuer) ?? {}
  if (protocol !== 'https:' && !(protocol === 'http:' && isLoopback(hostName(host))))
    complain(path, 'must be a URL that begins with https://')
})

const ruleSchema = refine(
  object({
    group: optional(short),
    user: optional(short),
    role: literal(...accessRoles),
    /** Without them the rule is for the whole cluster. */
    folders: optional(list(folderSchema, limits.foldersPerToken, 1)),
    hostAccess: withDefault(boolean(), false),
  }),
  ({ group, user }, path, complain) => {
    if ((group === undefined) === (user === undefined))
      complain(path, 'must have exactly one of group and user')
  },
)

export const loginSchema = object({
  issuer: issuerSchema,
  clientId: short,
  clientSecret: optional(short),
  /** The client for `starling login`, where the provider needs another one than the console's. */
  device: optional(object({ clientId: short, clientSecret: optional(short) })),
  scopes: withDefault(list(short, 16), ['email']),
  userClaim: withDefault(short, 'email'),
  groupsClaim: withDefault(short, 'groups'),
  ttl: withDefault(ttlSchema, '8h'),
  rules: list(ruleSchema, 1000, 1),
})

export type LoginSettings = Infer<typeof loginSchema>
export type Claims = { readonly [name: string]: unknown }

/** Throws an AgentError that names what is wrong. */
export function readLoginSettings(file: string): LoginSettings {
  const refuse = (why: string) => invalidSetting(`--oidc ${file}: ${why}`)
  return readCheckedFile(file, loginSchema, refuse)
}

/**
 * Returns what the person with these claims gets: the wanted role, or else his highest, wherever a rule gives him that
 * much. With `needsHosts` only the rules with host access count. Throws a problem if no rule does.
 */
export function grantFor(
  settings: LoginSettings,
  claims: Claims,
  wanted?: AccessRole,
  needsHosts = false,
): Grant {
  const user = userIn(settings, claims)
  const isProven = provesUser(settings, claims)
  const groups = [claims[settings.groupsClaim]].flat()
  const own = settings.rules.filter(
    (rule) =>
      (rule.hostAccess || !needsHosts) &&
      (rule.group === undefined ? isProven && rule.user === user : groups.includes(rule.group)),
  )
  const role = wanted ?? accessRoles.findLast((each) => own.some((rule) => rule.role === each))
  const rules = own.filter((rule) => role !== undefined && hasRole(rule, role))
  const lack =
    settings.groupsClaim in claims ? '' : `, and the ID token has no ${settings.groupsClaim}`
  const doubt = isProven
    ? ''
    : ', and Entra ID has not verified the address with the claim xms_edov'
  const wish = `${wanted ? `the role ${wanted}` : 'a role'}${needsHosts ? ' with host access' : ''}`
  if (role === undefined || rules.length === 0)
    throw new RequestProblem(
      'forbidden',
      `no rule gives ${user} ${wish}${lack}${doubt}: the operator can add one to --oidc`,
    )
  const isEverywhere = rules.some(({ folders }) => folders === undefined)
  const folders = isEverywhere ? null : [...new Set(rules.flatMap((rule) => rule.folders!))]
  // A token has host access in all of its folders or in none, and must not get it where no rule gives it.
  const withHosts = rules.filter((rule) => rule.hostAccess)
  const reachesHosts = (folder: string) =>
    withHosts.some((rule) => rule.folders?.some((own) => isWithin(own, `${folder}/`)))
  const hostAccess =
    withHosts.some((rule) => rule.folders === undefined) || folders?.every(reachesHosts) === true
  // The name goes into headers and tables.
  const grant = { name: user.replace(/[^ -~]/g, '?').slice(0, 128), role, folders, hostAccess }
  // Whoever asks for a lower role must not get the higher one back by a binding.
  return wanted === undefined || wanted === 'none'
    ? { ...grant, ...identityOf(isProven ? user : undefined, groups) }
    : grant
}

/** A name that would have to be changed or cut might become that of somebody else, so it is left out. */
function identityOf(
  user: string | undefined,
  claimed: readonly unknown[],
): Pick<Grant, 'user' | 'groups'> {
  const isUsable = (name: unknown): name is string =>
    check(subjectName, name).ok && !isReserved(name as string)
  const groups = claimed.filter(isUsable).slice(0, groupsPerToken)
  return { ...(isUsable(user) && { user }), ...(groups.length > 0 && { groups }) }
}

/** At some providers everybody can enter any address, so one counts only if the provider has not denied checking it. */
function userIn({ userClaim }: LoginSettings, claims: Claims): string {
  const user = claims[userClaim]
  if (typeof user !== 'string' || user === '')
    throw new RequestProblem(
      'forbidden',
      `the provider's ID token has no ${userClaim}: the operator has to change scopes or userClaim in --oidc`,
    )
  const verified = claims.email_verified ?? true
  if (userClaim === 'email' && verified !== true && verified !== 'true')
    throw new RequestProblem(
      'forbidden',
      `the provider has not verified ${user}: do that there first`,
    )
  return user
}

const entraHosts =
  /(^|\.)(microsoftonline\.(com|us|cn)|windows\.net|ciamlogin\.com|chinacloudapi\.cn)$/

/** Entra ID sends unverified addresses without saying so. Its optional claim `xms_edov` marks the verified ones. */
function provesUser({ issuer, userClaim }: LoginSettings, claims: Claims): boolean {
  if (userClaim !== 'email' || !entraHosts.test(new URL(issuer).hostname)) return true
  const yes: readonly unknown[] = [true, 'true', 1, '1']
  return yes.includes(claims.xms_edov ?? claims.email_verified)
}
