/** Server-side apply, and who owns which field. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { applyObject } from '../../../../node/compat/kubernetes/patch/apply.ts'
import { isSameButForTimes } from '../../../../node/compat/kubernetes/patch/owners.ts'
import { recordUpdate } from '../../../../node/compat/kubernetes/patch/update.ts'
import { checkFields } from '../../../../node/compat/kubernetes/schema/check.ts'
import type { JsonObject } from '../../../../node/compat/shared/json.ts'

const applying = suite('server-side apply')

const kind = { apiVersion: 'v1', kind: 'Service' }
const time = '2026-01-01T00:00:00Z'
const service = (spec: JsonObject, metadata = {}) => ({
  ...kind,
  metadata: { name: 'web', ...metadata },
  spec,
})

function apply(live: JsonObject | undefined, manager: string, spec: JsonObject, force = false) {
  try {
    return applyObject(kind, live, service(spec), { manager, time, force })
  } catch (error) {
    // uvu takes the `details` of an error for a text, and with others it ends the run without a failure.
    throw new Error((error as Error).message, { cause: error })
  }
}

function update(live: JsonObject | undefined, manager: string, spec: JsonObject, metadata = {}) {
  const next = checkFields(kind, service(spec, metadata), 'Strict').object
  return recordUpdate(kind, live, next, { manager, time })
}

function owners({ metadata }: JsonObject) {
  const entries = ((metadata as JsonObject).managedFields ?? []) as JsonObject[]
  return Object.fromEntries(entries.map(({ manager, fieldsV1 }) => [manager, fieldsV1]))
}

applying('a writer owns what it applies; a key that it leaves out counts with its default', () => {
  const port = { 'k:{"port":80,"protocol":"TCP"}': { '.': {}, 'f:port': {} } }
  const made = apply(undefined, 'a', { ports: [{ port: 80 }], selector: { app: 'web' } })
  assert.equal(owners(made), { a: { 'f:spec': { 'f:ports': port, 'f:selector': {} } } })
})

applying('what is no longer applied goes, unless somebody else owns it', () => {
  const first = apply(undefined, 'a', { type: 'NodePort', ports: [{ port: 80 }, { port: 81 }] })
  const shared = apply(first, 'b', { ports: [{ port: 81 }] })
  assert.equal(apply(shared, 'a', {}).spec, { ports: [{ port: 81 }] })
})

applying('another value is a conflict, and force takes the field', () => {
  const live = apply(undefined, 'a', { type: 'NodePort' })
  assert.throws(
    () => apply(live, 'b', { type: 'ClusterIP' }),
    /Apply failed with 1 conflict: conflict with "a": \.spec\.type$/,
  )
  const forced = apply(live, 'b', { type: 'ClusterIP' }, true)
  assert.equal([forced.spec, Object.keys(owners(forced))], [{ type: 'ClusterIP' }, ['b']])
})

applying('an update takes what it changes', () => {
  const edited = update(apply(undefined, 'a', { type: 'NodePort' }), 'edit', { type: 'ClusterIP' })
  assert.throws(() => apply(edited, 'a', { type: 'NodePort' }), /conflict with "edit" using v1/)
  assert.equal(apply(edited, 'a', {}).spec, { type: 'ClusterIP' })
})

applying('the same apply, later, changes nothing', () => {
  const spec = { publishNotReadyAddresses: false, ports: [{ port: 80 }] }
  const live = apply(undefined, 'a', spec)
  const later = { manager: 'a', time: '2027-01-01T00:00:00Z', force: false }
  assert.ok(isSameButForTimes(applyObject(kind, live, service(spec), later), live))
  assert.not(isSameButForTimes(apply(live, 'b', { ports: spec.ports }), live))
})

applying(
  'kubectl, and nobody else, takes over what it has applied from the side of the client',
  () => {
    const last = 'kubectl.kubernetes.io/last-applied-configuration'
    const annotations = { [last]: JSON.stringify(service({ type: 'NodePort' })) }
    const live = update(
      undefined,
      'kubectl-client-side-apply',
      { type: 'NodePort' },
      { annotations },
    )
    assert.throws(() => apply(live, 'helm', { type: 'ClusterIP' }), /conflict/)
    assert.equal(
      (apply(live, 'kubectl', { type: 'ClusterIP' }).metadata as JsonObject).annotations,
      {
        [last]: `${JSON.stringify(service({ type: 'ClusterIP' }))}\n`,
      },
    )
  },
)

applying('the fields of an object without owners are not free', () => {
  const live = service({ type: 'NodePort' })
  assert.throws(() => apply(live, 'a', { type: 'ClusterIP' }), /before-first-apply/)
})

applying('many updaters become ten, and no field loses its owner', () => {
  let live: JsonObject | undefined
  const labels: JsonObject = {}
  for (let i = 0; i < 30; i++)
    live = update(live, `m${i}`, {}, { labels: Object.assign(labels, { [`l${i}`]: 'x' }) })
  assert.is(Object.keys(owners(live!)).length, 10)
  assert.is(JSON.stringify(owners(live!)).match(/"f:l\d+"/g)!.length, 30)
})

applying('unknown fields and repeated keys are refused', () => {
  assert.throws(() => apply(undefined, 'a', { typo: 1 }), /\.spec\.typo: field not declared/)
  assert.throws(
    () => apply(undefined, 'a', { ports: [{ port: 80 }, { port: 80, protocol: 'TCP' }] }),
    /\.spec\.ports\[port=80,protocol="TCP"\] has duplicate entries/,
  )
})

applying.run()
