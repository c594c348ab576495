/** ConfigMaps and Secrets. Tasks read them as variables and secrets, which are written with them. */
import { randomBytes } from 'node:crypto'
import type { Step } from '../../../../protocol/contract/request.ts'
import { bundleOfLongPart, longPartsOf } from '../../../../protocol/records/bundle.ts'
import type { KubeObject, Labels } from '../objects/object.ts'
import { invalid } from '../objects/refusals.ts'
import { deleteSecret, deleteVariable, secretValue } from '../store/parts.ts'
import type { State } from '../store/state.ts'
import type { Plan } from '../store/submit.ts'
import { type Settings, settingsOf } from '../translate/settings.ts'
import { age } from './columns.ts'
import { type Column, type Held, type Resource, storedKind } from './resource.ts'

const keys: Column = [
  'Data',
  ({ data, binaryData }) => Object.keys({ ...data, ...binaryData }).length,
]

export const configMaps: Resource = {
  ...withSettings(storedKind('v1', 'ConfigMap', 'configmaps')),
  source: 'documents',
  shortNames: ['cm'],
  columns: [keys, age],
}

export const secrets: Resource = {
  ...withSettings(storedKind('v1', 'Secret', 'secrets')),
  source: 'documents',
  fields: ['type'],
  columns: [['Type', ({ type }) => type], keys, age],
}

export function withSettings(kind: ReturnType<typeof storedKind>) {
  return {
    ...kind,
    write: (state: State, object: KubeObject, held: Held | undefined): Plan => ({
      ...kind.write(state, object),
      steps: stepsFor(state, object, held?.object),
    }),
    remove: (state: State, held: Held): Plan => ({
      ...kind.remove(state, held),
      steps: stepsFor(state, undefined, held.object),
    }),
  }
}

function stepsFor(
  state: State,
  object: KubeObject | undefined,
  before: KubeObject | undefined,
): Step[] {
  const nothing = { variables: {}, secrets: {}, refusals: [] }
  const next = object ? settingsOf(object, randomBytes(4).toString('hex')) : nothing
  if (next.refusals.length > 0) throw invalid(object!, object!.metadata.name, next.refusals)
  if (object !== undefined) requireReadable(state, object, next)
  const old = before ? settingsOf(before) : nothing
  const variable = (name: string) => state.view.variable(name)?.value
  const secret = (name: string) => secretValue(state, name)
  return [
    ...Object.entries(next.variables).map(
      ([name, value]): Step => ({
        type: 'set-variables',
        changes: { [name]: value },
        copies: null,
      }),
    ),
    ...Object.entries<string>(next.secrets).flatMap(([name, value]) =>
      setSecret(state, name, value, (old.secrets as Labels)[name] === value),
    ),
    ...dropped(old.variables, next.variables, variable).map(deleteVariable),
    ...dropped(old.secrets, next.secrets, secret).map(deleteSecret),
  ]
}

/** The pods on an agent of an earlier release would keep the old files. */
function requireReadable(state: State, object: KubeObject, { variables, secrets }: Settings): void {
  const isLong = Object.keys({ ...variables, ...secrets }).some(bundleOfLongPart)
  const older = isLong ? state.olderNode() : undefined
  if (older === undefined) return
  const message = `Too long: the older agent of the node ${older} can mount only 256 KiB: upgrade all nodes first`
  throw invalid(object, object.metadata.name, [{ path: 'data', message }])
}

/**
 * Only the stored head of a long bundle knows the names of its parts. `read` returns undefined for what is not set.
 * Other names count also then, because their records may not have arrived yet.
 */
function dropped(
  old: Labels,
  next: Labels,
  read: (name: string) => string | null | undefined,
): string[] {
  return Object.keys(old)
    .flatMap((name) => [name, ...longPartsOf(name, read(name) ?? undefined)])
    .filter((name) => !Object.hasOwn(next, name))
    .filter((name) => bundleOfLongPart(name) === undefined || read(name) !== undefined)
}

/** The secret here may be older than the object, so its value alone does not show that nothing changes. */
function setSecret(
  { backend: { sealer }, view }: State,
  name: string,
  value: string,
  isUnchanged: boolean,
): Step[] {
  const held = view.secret(name)
  const valueId = sealer.nameOf(name, value, held)
  if (isUnchanged && valueId === held?.valueId) return []
  const sealed = sealer.seal(name, value)
  return [
    { type: 'set-secret', name, sealed, valueId, mode: 'upsert', ifMatch: null, copies: null },
  ]
}
