/** What two servers must agree on in an answer. */
import type { Case } from './requests.ts'

/** Each server chooses these by itself. Only their presence is compared. */
const chosen = [
  'uid',
  'resourceVersion',
  'creationTimestamp',
  'deletionTimestamp',
  'clusterIP',
  'clusterIPs',
]

/** These tell clients nothing that they act on. */
const ignored = ['time', 'storageVersionHash']

/**
 * Refusals are compared by their status, reason and fields, and not by their wording. The `status` of an object is
 * compared only if the case shows it, because the reference has neither kubelets nor workload controllers.
 */
export function essenceOf({ status, body }, { shows }: Case): unknown {
  if (body.kind === 'Status' && status >= 400) {
    const fields = new Set(body.details?.causes?.map(({ field }) => field ?? ''))
    // Kubernetes adds a cause without a field if it has skipped the rules in CEL.
    for (const none of ['', '<nil>']) fields.delete(none)
    return { status, reason: body.reason, fields: shows ? [] : [...fields].sort() }
  }
  const at = (path: string) => path.split('.').reduce((value, name) => value?.[name], body)
  if (shows) return { status, ...Object.fromEntries(shows.map((path) => [path, masked(at(path))])) }
  if (body.event) return { status, type: body.event.type, object: objectOf(body.event.object) }
  if (body.items === undefined) return { status, body: objectOf(body) }
  // Kubernetes leaves the kind out of the items of built-in kinds.
  const items = body.items.map(({ apiVersion, kind, ...item }) => objectOf(item))
  return { status, kind: body.kind, items }
}

function objectOf(object = {}) {
  if (object.kind === 'Status') return { kind: 'Status', status: object.status }
  const { status, ...rest } = object
  const owners = object.metadata?.managedFields?.filter(({ manager }) => isClient(manager))
  const managedFields = Object.fromEntries(
    (owners ?? []).map((each) => [
      `${each.manager} ${each.operation} ${each.subresource ?? ''}`,
      each,
    ]),
  )
  // The controller of Deployments adds this annotation, and the reference does not run it.
  const { 'deployment.kubernetes.io/revision': _, ...annotations } =
    object.metadata?.annotations ?? {}
  if (object.spec?.progressDeadlineSeconds)
    for (const { fieldsV1 } of owners ?? []) delete fieldsV1['f:metadata']?.['f:annotations']?.['.']
  return masked({ ...rest, metadata: { ...object.metadata, annotations, managedFields } })
}

function isClient(manager: string): boolean {
  return !manager.startsWith('kube-')
}

function masked(value) {
  if (Array.isArray(value?.verbs)) value.verbs.sort()
  if (Array.isArray(value)) return value.map(masked)
  if (typeof value !== 'object' || value === null) return value
  const entries = Object.entries(value).filter(
    ([name, each]) => each !== null && !ignored.includes(name),
  )
  return Object.fromEntries(
    entries.map(([name, each]) => [
      name.replace(/"uid":"[^"]*"/, 'uid'),
      isChosen(name, each) ? 'chosen' : masked(each),
    ]),
  )
}

function isChosen(name: string, value: unknown): boolean {
  return name.endsWith('controller-uid') || (chosen.includes(name) && `${value}` !== 'None')
}

/** Returns one line for each field that differs. */
export function differences(real, own, path = ''): string[] {
  const isNested = (value) => typeof value === 'object' && value !== null
  if (isNested(real) && isNested(own))
    return Object.keys({ ...real, ...own }).flatMap((name) =>
      differences(real[name], own[name], `${path}.${name}`),
    )
  const shown = (value) => JSON.stringify(value)?.slice(0, 200)
  return real === own ? [] : [`${path}: Kubernetes ${shown(real)}, Starling ${shown(own)}`]
}
