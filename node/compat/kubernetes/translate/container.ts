/** A container of a pod becomes a task of the same name. */
import { posix } from 'node:path'
import { withoutPlaceholders } from '../../../../protocol/records/job/placeholder.ts'
import { loginsOf } from './account.ts'
import { type DockerDraft, type TaskDraft, unlessEmpty } from './draft.ts'
import { needsExpansion, readEnvironment } from './environment.ts'
import type { Fields, Labels } from './fields.ts'
import { mayUse, type Pod, readNetwork, runningJob } from './pod.ts'
import type { PodPorts } from './ports.ts'
import { readLifecycle, readProbes } from './probes.ts'
import { readResources } from './resources.ts'
import { readSecurity } from './security.ts'
import { type PodVolumes, readMounts } from './volumes.ts'

export interface Shared {
  readonly pod: Pod
  readonly ports: PodPorts
  readonly volumes: PodVolumes
}

/** The task still lacks its ports, since the probes of other containers and Services may add to them. */
export function readContainer(container: Fields, { pod, ports, volumes }: Shared): TaskDraft {
  const { spec } = pod
  const { env, envFrom } = readEnvironment(container, pod)
  const { resources, limits } = readResources(container.child('resources'), pod.annotations)
  const [entrypoint, args] = ['command', 'args'].map((name) =>
    container.texts(name).map(withoutPlaceholders),
  ) as [string[], string[]]
  const docker: DockerDraft = {
    ...readImage(container, pod),
    ...{ entrypoint: unlessEmpty(entrypoint), args: unlessEmpty(args) },
    expand: needsExpansion([...entrypoint, ...args, ...Object.values(env)]) || undefined,
    ...{ directory: container.text('workingDir'), envFrom: unlessEmpty(envFrom), limits },
    fresh: true,
    inPlace: (pod.kind === 'Pod' && mayUse(pod, 'inPlace')) || undefined,
    resultFile: readResultFile(container, pod),
    ...readNetwork(pod),
    ...readInput(container),
    ...readSecurity(spec, container),
    ...readMounts(container, volumes, { pod, env }),
  }
  container.ignore('terminationMessagePolicy', 'the last lines are in the log', 'File')
  return {
    ...{ name: container.required('name'), ...roleOf(container, spec), docker },
    env: unlessEmpty({ ...asAtStart(env, container, pod), ...awaitedBy(pod) }),
    withoutEnv: withoutEnv(spec),
    resources,
    checks: unlessEmpty(readProbes(container, ports)),
    ...readLifecycle(
      container.child('lifecycle'),
      spec.integer('terminationGracePeriodSeconds') ?? 30,
    ),
    revision: pod.hash,
  }
}

function readResultFile(container: Fields, pod: Pod): string | undefined {
  const [field, usual] = ['terminationMessagePath', '/dev/termination-log']
  if (mayUse(pod, 'resultFile')) return posix.resolve('/', container.text(field) || usual)
  container.ignore(field, 'it needs a new template, and agents newer than 0.2.0', usual)
  return undefined
}

/** A new label or annotation of a bare pod does not change its environment. */
function asAtStart(env: Labels, container: Fields, pod: Pod): NonNullable<TaskDraft['env']> {
  const running = runningJob(pod)?.tasks.find(({ name }) => name === container.text('name'))
  if (pod.kind !== 'Pod' || running === undefined) return env
  const kept = Object.entries(running.env).filter(([name]) => Object.hasOwn(env, name))
  return { ...env, ...Object.fromEntries(kept) }
}

function readInput(container: Fields): DockerDraft {
  const until = container.flag('stdinOnce') ? 'once' : 'open'
  return {
    stdin: container.flag('stdin') ? until : undefined,
    tty: container.flag('tty') || undefined,
  }
}

function roleOf(container: Fields, spec: Fields): TaskDraft {
  if (!spec.list('initContainers').includes(container)) return {}
  if (container.text('restartPolicy') === 'Always') return { role: 'sidecar', startsFirst: true }
  container.ignore('restartPolicy', "an init container is restarted according to its pod's policy")
  return { role: 'init' }
}

const pulls = { IfNotPresent: undefined, Always: 'possible', Never: 'never' } as const

function readImage(container: Fields, pod: Pod): DockerDraft {
  const image = container.required('image')
  const isLatest = !/@|:[^/:]*$/.test(image) || image.endsWith(':latest')
  const policy = isLatest
    ? container.oneOf('imagePullPolicy', 'Always', 'IfNotPresent', 'Never')
    : container.oneOf('imagePullPolicy', 'IfNotPresent', 'Always', 'Never')
  return { image, pull: pulls[policy], logins: unlessEmpty(loginsOf(pod)) }
}

/** Many programs would try to listen on Starling's `$HOST`, which is the address of the node. */
function withoutEnv(spec: Fields): TaskDraft['withoutEnv'] {
  const without: NonNullable<TaskDraft['withoutEnv']> = ['own']
  if (spec.flag('enableServiceLinks') === false) without.push('services')
  if (spec.flag('automountServiceAccountToken') === false) without.push('token')
  return without
}

/** No instance begins while its job names a variable that is not set. The job changes when the claim comes. */
function awaitedBy({ needs }: Pod): { [name: string]: string } {
  const names = needs.awaited.map((name) => `{starling.var.${name}}`)
  return names.length === 0 ? {} : { STARLING_WAITS_FOR: names.join(' ') }
}
