/** The services of a Nomad group, and their checks. */
import type { Field } from '../shared/field.ts'
import { durationOf, pruned, toName } from '../shared/values.ts'
import { block, blocks, inherited, pairsIn } from './blocks.ts'

export interface GroupCheck {
  /** The label of the port that it asks, or that its service has. */
  readonly port: string
  /** The name of the task in which its command runs. */
  readonly task: string | undefined
  readonly check: object
}

/** `ports` are the labels that the group has. `usual` is the name of a service that is given none. */
export function serviceOf(service: Field, ports: readonly string[], usual: string) {
  service.get('provider')?.accept()
  service
    .get('connect')
    ?.refuse(
      'Starling has no service mesh, so whoever reaches the node reaches this port. Call other services by name.',
    )
  const port = service.get('port')?.text() ?? ''
  if (!ports.includes(port))
    return service.warn(
      'This service is left out, since it names no port of the group. Add the port, and the service.',
    )
  const written = service.get('name')?.text() ?? usual
  const name = toName(written.includes('${') ? usual : written)
  if (name !== written && service.get('name'))
    service.get('name')!.remark(`The service is called ${name}.`)
  return {
    service: pruned({ name, port: toName(port), tags: service.get('tags')?.texts() }),
    checks: blocks(service, 'check').flatMap((each) => checkOf(each, service, port) ?? []),
  }
}

/** Nomad restarts a task for a check only if `check_restart` says so. */
function checkOf(field: Field, service: Field, usualPort: string): GroupCheck | undefined {
  const type = field.get('type')?.oneOf('http', 'tcp', 'grpc', 'script')
  const port = field.get('port')?.text() ?? usualPort
  const restart = [block(field, 'check_restart'), block(service, 'check_restart')]
  const failures = inherited(restart, 'limit')?.number() || undefined
  field.get('name')?.accept()
  const command = ['command', 'args'].flatMap((name) => field.get(name)?.texts() ?? [])
  const check = pruned({
    ...(type === 'script' ? { type: 'command', command } : { type, port: toName(port) }),
    for: failures === undefined ? 'readiness' : undefined,
    path: field.get('path')?.text(),
    method: field.get('method')?.text(),
    tls: field.get('protocol')?.text() === 'https' || undefined,
    headers: Object.fromEntries(
      pairsIn(field, 'header').map(([name, it]) => [name, it.texts().join(', ')]),
    ),
    service: field.get('grpc_service')?.text(),
    interval: durationOf(field.get('interval')),
    timeout: durationOf(field.get('timeout')),
    ...{ failures, grace: durationOf(inherited(restart, 'grace')) },
  })
  return type && { port, task: inherited([field, service], 'task')?.text(), check }
}
