/** What somebody who may write webhooks, policies or definitions, and is no admin, cannot do with them. */
import type { Grant } from '../../../../protocol/records/access-token.ts'
import { admissionVersion } from '../admission/rules.ts'
import { definitions } from '../custom/definitions.ts'
import { type Fields, type KubeObject, namedBy } from '../objects/object.ts'
import { forbidden, groupOf } from '../objects/refusals.ts'
import { serviceOf } from '../outbound/destination.ts'
import { holds } from '../rbac/decide.ts'
import type { State } from '../store/state.ts'
import { resourceOfKind } from './kinds.ts'

function outsideUrls(object: KubeObject | undefined): string[] {
  const destinations = (object?.webhooks ?? [object?.spec?.conversion?.webhook ?? []].flat()).map(
    ({ clientConfig }: Fields) => clientConfig,
  )
  return destinations.flatMap((each: Fields) => (serviceOf(each) === undefined ? each.url : []))
}

/** Throws 403 if the object makes agents call a new URL, or read objects that the grant may not read. */
export function requireAdmissionHeld(state: State, grant: Grant, object: KubeObject): void {
  if (object.apiVersion !== admissionVersion && object.apiVersion !== definitions.apiVersion) return
  const resource = resourceOfKind(state, object)!
  const refusal = (why: string) => forbidden(resource, object.metadata.name, why)
  const known = outsideUrls(resource.objectsAt(state, namedBy(object))[0]?.object)
  const added = outsideUrls(object).find((url) => !known.includes(url))
  if (added !== undefined)
    throw refusal(
      `only an admin token may make agents send requests to ${added}: name a Service in clientConfig`,
    )
  const { paramKind } = object.spec ?? {}
  if (paramKind === undefined) return
  const { plural = '*', isGlobal = true } = resourceOfKind(state, paramKind) ?? {}
  if (!holds(state, grant, { verb: 'get', group: groupOf(paramKind.apiVersion), plural, isGlobal }))
    throw refusal(`spec.paramKind needs the right to get every ${paramKind.kind}`)
}
