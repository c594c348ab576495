/** The security contexts of a pod and its containers. What restricts a container is enforced, or the pod is refused. */
import { type DockerDraft, unlessEmpty } from './draft.ts'
import type { Fields } from './fields.ts'

/** The settings of the container win over those of its pod. */
export function readSecurity(spec: Fields, container: Fields): DockerDraft {
  const [ofPod, own] = [spec, container].map((each) =>
    each.child('securityContext').restricting(),
  ) as [Fields, Fields]
  for (const context of [ofPod, own]) checkProfiles(context)
  own.forbid(
    'privileged',
    'privileged containers are not supported; remove it, and list what is needed in capabilities.add',
    false,
  )
  own.ignore('procMount', 'Docker hides the usual parts of /proc', 'Default')
  const nonRoot = [own.flag('runAsNonRoot'), ofPod.flag('runAsNonRoot')].find(
    (each) => each !== undefined,
  )
  const sysctls = ofPod
    .list('sysctls')
    .map((each) => [each.required('name'), each.required('value')])
  return {
    user: userOf(ofPod, own),
    groups: unlessEmpty(groupsOf(ofPod)),
    nonRoot: nonRoot || undefined,
    readOnly: own.flag('readOnlyRootFilesystem') || undefined,
    noNewPrivileges: own.flag('allowPrivilegeEscalation') === false || undefined,
    capabilities: capabilitiesOf(own.child('capabilities')),
    sysctls: unlessEmpty(Object.fromEntries(sysctls)),
  }
}

/** The group that may read the files of the pod's config maps and secrets. */
export function fileGroupOf(spec: Fields): number | undefined {
  return spec.child('securityContext').integer('fsGroup')
}

function userOf(ofPod: Fields, own: Fields): string | undefined {
  const [user, group] = ['runAsUser', 'runAsGroup'].map((name) =>
    [own.integer(name), ofPod.integer(name)].find((each) => each !== undefined),
  )
  if (user !== undefined) return group === undefined ? String(user) : `${user}:${group}`
  if (group === undefined) return undefined
  const context = own.has('runAsGroup') ? own : ofPod
  return context.refuse(
    'runAsGroup',
    'is not possible alone, since Docker would run the container as root: add runAsUser',
  )
}

function groupsOf(ofPod: Fields): string[] {
  // Everybody may write into a new volume, so the owner of its files never has to be changed.
  ofPod.accept('fsGroupChangePolicy')
  ofPod.forbid(
    'supplementalGroupsPolicy',
    'a user keeps the groups that its image gives it; remove it',
    'Merge',
  )
  const groups = [ofPod.integer('fsGroup') ?? [], ofPod.take('supplementalGroups') ?? []].flat()
  return [...new Set(groups.map(String))]
}

function capabilitiesOf(capabilities: Fields): DockerDraft['capabilities'] {
  const [add, drop] = ['add', 'drop'].map((name) =>
    unlessEmpty(capabilities.texts(name).map((each) => each.toUpperCase().replace(/^CAP_/, ''))),
  )
  return (add ?? drop) && { add, drop }
}

/** Each container has the default profiles of Docker. */
function checkProfiles(context: Fields): void {
  for (const name of ['seccompProfile', 'appArmorProfile']) {
    const type = context.child(name).oneOf('type', 'RuntimeDefault', 'Unconfined', 'Localhost')
    if (type === 'Unconfined') context.warn(name, "is ignored: Docker's default profile applies")
    if (type === 'Localhost')
      context.refuse(
        name,
        "is not possible: only Docker's default profile can be applied; write type: RuntimeDefault",
      )
  }
  context.forbid('seLinuxOptions', 'containers get no SELinux labels; remove it')
  context.accept('windowsOptions', 'seLinuxChangePolicy')
}

/** Before there were fields for them, profiles were asked for by annotations. */
export function checkProfileAnnotations(metadata: Fields): void {
  for (const [key, profile] of Object.entries(metadata.labels('annotations')))
    if (key.startsWith('container.apparmor.security.') && profile.startsWith('localhost/'))
      metadata.refuse(
        `annotations.${key}`,
        "is not possible: only Docker's default profile can be applied; write runtime/default",
      )
}
