/** ConfigMaps and Secrets. Tasks read them as variables and secrets, which are written in the same batch. */
import type { Step } from '../../../../protocol/contract/request.ts'
import type { KubeObject } from '../objects/object.ts'
import { invalid } from '../objects/refusals.ts'
import type { State } from '../store/state.ts'
import type { Plan } from '../store/submit.ts'
import { settingsOf } from '../translate/settings.ts'
import { age } from './columns.ts'
import { type Column, type Held, type Resource, storedKind } from './resource.ts'

const keys: Column = [
  'Data',
  ({ data, binaryData }) => Object.keys({ ...data, ...binaryData }).length,
]

const noToken = 'no token is put into this Secret: `kubectl create token ACCOUNT` creates one'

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
      warnings: object.type === 'kubernetes.io/service-account-token' ? [noToken] : [],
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
  const [next, old] = [object ? settingsOf(object) : nothing, before ? settingsOf(before) : nothing]
  if (next.refusals.length > 0) throw invalid(object!, object!.metadata.name, next.refusals)
  const dropped = Object.keys(old.variables).filter((name) => state.view.variable(name))
  const changes = { ...Object.fromEntries(dropped.map((name) => [name, null])), ...next.variables }
  const unused = Object.keys(old.secrets).filter(
    (name) => !Object.hasOwn(next.secrets, name) && state.view.secret(name),
  )
  return [
    ...(Object.keys(changes).length > 0
      ? [{ type: 'set-variables', changes, copies: null } as const]
      : []),
    ...Object.entries<string>(next.secrets).flatMap(([name, value]) =>
      setSecret(state, name, value),
    ),
    ...unused.map(
      (name) => ({ type: 'delete-secret', name, ifMatch: null, copies: null }) as const,
    ),
  ]
}

function setSecret({ backend: { sealer }, view }: State, name: string, value: string): Step[] {
  const held = view.secret(name)
  const valueId = sealer.nameOf(name, value, held)
  if (valueId === held?.valueId) return []
  const sealed = sealer.seal(name, value)
  return [
    { type: 'set-secret', name, sealed, valueId, mode: 'upsert', ifMatch: null, copies: null },
  ]
}
