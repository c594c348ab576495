/** The probes of a container, and the hooks of its `lifecycle`. */
import type { CheckSpec } from '../../../../protocol/records/job/check.ts'
import { expand, withoutPlaceholders } from '../../../../protocol/records/job/placeholder.ts'
import { type Draft, seconds, type TaskDraft } from './draft.ts'
import type { Fields } from './fields.ts'
import type { PodPorts } from './ports.ts'

type Check = Draft<CheckSpec>

const purposes = ['startup', 'liveness', 'readiness'] as const
const failuresMax = 100
/** While its grace lasts, a check runs more often than its interval says. So a pod is ready soon after its program. */
const eagerSeconds = 30

export function readProbes(container: Fields, ports: PodPorts): Check[] {
  return purposes.flatMap((purpose) => {
    const probe = container.child(`${purpose}Probe`)
    return probe.isThere
      ? [{ ...actionOf(probe, container, ports), ...timesOf(probe, purpose) }]
      : []
  })
}

function timesOf(probe: Fields, purpose: (typeof purposes)[number]): Check {
  const delay = probe.integer('initialDelaySeconds') ?? 0
  const period = probe.integer('periodSeconds') || 10
  const failures = probe.integer('failureThreshold') || 3
  probe.ignore('successThreshold', 'one success is enough', 0, 1)
  const times = { for: purpose, delay: seconds(delay || undefined), interval: seconds(period) }
  const timeout = seconds(probe.integer('timeoutSeconds') || 1)
  if (purpose === 'startup')
    return { ...times, timeout, grace: seconds(delay + period * failures), failures: 1 }
  if (failures > failuresMax)
    probe.warn('failureThreshold', `is treated as ${failuresMax}, the maximum`)
  const grace = seconds(purpose === 'readiness' ? delay + eagerSeconds : delay)
  return { ...times, timeout, grace, failures: Math.min(failures, failuresMax) }
}

function actionOf(probe: Fields, container: Fields, ports: PodPorts): Check {
  const [exec, http, tcp, grpc] = ['exec', 'httpGet', 'tcpSocket', 'grpc'].map((name) =>
    probe.child(name),
  ) as [Fields, Fields, Fields, Fields]
  const port = (action: Fields) => portOf(action, container, ports)
  if (exec.isThere)
    return { type: 'command', command: commandOf(exec, container).map(withoutPlaceholders) }
  if (http.isThere) return { type: 'http', port: port(http), ...requestOf(http) }
  if (tcp.isThere) return { type: 'tcp', port: port(tcp) }
  if (grpc.isThere) return { type: 'grpc', port: port(grpc), service: grpc.text('service') }
  return probe.refuse('', 'must have one of exec, httpGet, tcpSocket and grpc') ?? {}
}

/** As in Kubernetes, the command of a probe can name only the variables that have a plain `value`. */
function commandOf(exec: Fields, container: Fields): string[] {
  const valueFor = (name: string) =>
    container
      .list('env')
      .findLast((each) => each.text('name') === name)
      ?.text('value')
  return exec.texts('command').map((each) => expand(each, valueFor))
}

function requestOf(http: Fields): Check {
  const written = http
    .list('httpHeaders')
    .map((each) => [each.required('name').toLowerCase(), each.text('value') ?? ''])
  // Some programs know a probe by this name, and leave it out of their logs or let it pass without a login.
  const headers = { 'user-agent': 'kube-probe/1.32', ...Object.fromEntries(written) }
  const tls = http.oneOf('scheme', 'HTTP', 'HTTPS') === 'HTTPS' || undefined
  return { path: http.text('path'), headers, tls }
}

function portOf(action: Fields, container: Fields, ports: PodPorts): string | undefined {
  action.ignore('host', 'a probe connects to its own pod, so the program has to listen on 0.0.0.0')
  const written = action.numberOrText('port') ?? ''
  const wanted = /^\d+$/.test(String(written)) ? Number(written) : written
  const found = ports.find(wanted, 'TCP')
  if (found !== undefined) return found.name
  if (typeof wanted === 'number') return ports.add(wanted, 'TCP', container.required('name')).name
  return action.refuse(
    'port',
    'must be a number, or the name of a TCP port that a container declares',
  )
}

/** `grace` is the pod's `terminationGracePeriodSeconds`, of which a `preStop` takes its time. */
export function readLifecycle(lifecycle: Fields, grace: number): TaskDraft {
  const [postStart, preStop] = [lifecycle.child('postStart'), lifecycle.child('preStop')]
  for (const hook of [postStart, preStop])
    for (const name of ['httpGet', 'tcpSocket'])
      hook.ignore(name, 'a hook can only run a command; write it as exec')
  const command = (hook: Fields) =>
    hook.has('exec') ? hook.child('exec').texts('command') : undefined
  const sleep = Math.min(preStop.child('sleep').integer('seconds') ?? 0, grace)
  return {
    ...{ afterStart: command(postStart), beforeStop: command(preStop) },
    ...{ stopDelay: seconds(sleep || undefined), stopGrace: seconds(grace - sleep) },
    stopSignal: lifecycle.text('stopSignal') as TaskDraft['stopSignal'],
  }
}
