/**
 * Restores ConfigMaps and Secrets that have lost a merge. The conflict of the document keeps the lost object. It is
 * written like that of any client, so pods and kubectl get the same data, and validation and admission apply.
 */
import type { FastifyReply, FastifyRequest } from 'fastify'
import type { ConflictView } from '../../../../protocol/contract/conflict.ts'
import { readBundle } from '../../../../protocol/records/bundle.ts'
import { isKeptInConflict } from '../../../../protocol/records/document.ts'
import { callerOf } from '../../../api/auth/caller.ts'
import {
  keyMissing,
  type LostObject,
  notKept,
  type Obstacle,
  partsMissing,
} from '../../../features/conflicts/restoration.ts'
import { type ApiProblemCode, RequestProblem } from '../../../http/problem.ts'
import { hasNamespace } from '../kinds/namespaces.ts'
import type { Resource } from '../kinds/resource.ts'
import { configMaps, secrets } from '../kinds/settings.ts'
import { type KubeObject, type Named, without } from '../objects/object.ts'
import { validate } from '../objects/validation.ts'
import { StatusError } from '../schema/status-error.ts'
import { parseDocumentName } from '../store/documents.ts'
import type { Store } from '../store/store.ts'
import { jobIdOf } from '../translate/names.ts'
import { settingsOf } from '../translate/settings.ts'
import { requireAllowed } from './authorize.ts'
import type { Call } from './call.ts'
import { deleteOne } from './delete.ts'
import { find } from './read.ts'
import { save } from './write.ts'

interface Lost extends Named {
  readonly resource: Resource
  /** The conflict of its document. */
  readonly conflict: ConflictView
}

/** Returns the objects by the ids of their conflicts: that of the document, and that of the variable or secret. */
export function findLostObjects(
  store: Store,
  conflicts: readonly ConflictView[],
): Map<string, LostObject> {
  const documents = conflicts
    .filter(({ kind, name }) => kind === 'document' && isKeptInConflict(name))
    .flatMap((conflict): Lost[] => {
      const named = parseDocumentName(conflict.name)
      const resource = named?.plural === secrets.plural ? secrets : configMaps
      return named ? [{ namespace: named.namespace, name: named.name, resource, conflict }] : []
    })
  const byName = Map.groupBy(conflicts, ({ kind, name }) => `${kind} ${name}`)
  const found = new Map<string, LostObject>()
  for (const [bundle, versions] of Map.groupBy(documents, bundleOf)) {
    const ofBundle = byName.get(bundle) ?? []
    // A later change of only the labels may have followed. The list has the newest first.
    const versionOf = ({ loser }: ConflictView): Lost | undefined =>
      versions.findLast(
        ({ conflict }) =>
          conflict.loser.member === loser.member && conflict.loser.at >= loser.at - 1,
      )
    for (const each of ofBundle) found.set(each.id, referral(each, versions[0]!))
    for (const lost of versions) {
      const own = [lost.conflict, ...ofBundle.filter((each) => versionOf(each) === lost)]
      const object: LostObject = {
        conflicts: own,
        obstacle: () => obstacleTo(store, lost),
        variable: () => variableOf(store, lost),
        restore: (request, reply) => restore(store, lost, request, reply).catch(throwProblem),
      }
      for (const { id } of own) found.set(id, object)
    }
  }
  return found
}

function bundleOf({ resource, namespace, name }: Lost): string {
  return `${resource === secrets ? 'secret' : 'variable'} ${jobIdOf(resource.kind, namespace, name)}`
}

/** Another node has lost a version of the same object. To restore only what pods read would mix two versions. */
function referral(conflict: ConflictView, { resource, conflict: { id } }: Lost): LostObject {
  const message = `it is only a part of a ${resource.kind}: restore conflict ${id}, which has all of it`
  return {
    conflicts: [conflict],
    obstacle: () => ({ code: 'other-conflict', message }),
    restore: () => Promise.reject(new RequestProblem('invalid', message)),
  }
}

/** `object` is null if the lost change was a deletion. */
function wantedBy(store: Store, { conflict }: Lost): { object: KubeObject | null } | Obstacle {
  const { name, loser, document } = conflict
  if (loser.change === 'deleted') return { object: null }
  if (document === undefined) return notKept
  const { view, documents } = store.state()
  const content = documents.open(view, name, document)
  if (content === 'incomplete') return partsMissing
  if (content === 'damaged') return notKept
  if ('missingKey' in content) return keyMissing(content.missingKey)
  const { metadata } = content.object
  if (metadata.deletionTimestamp !== undefined) return { object: null }
  return { object: { ...content.object, metadata: without(metadata, 'uid') } as KubeObject }
}

function variableOf(store: Store, lost: Lost): string | undefined {
  if (lost.resource !== configMaps) return undefined
  const wanted = wantedBy(store, lost)
  if ('code' in wanted || wanted.object === null) return undefined
  const { variables } = settingsOf(wanted.object)
  const name = jobIdOf(configMaps.kind, lost.namespace, lost.name)
  const bundle = readBundle(name, (part) => variables[part])
  return typeof bundle === 'string' ? undefined : JSON.stringify(bundle)
}

function obstacleTo(store: Store, lost: Lost): Obstacle | undefined {
  const wanted = wantedBy(store, lost)
  if ('code' in wanted) return wanted
  if (wanted.object === null) return undefined
  const state = store.state()
  if (!hasNamespace(state, lost.namespace))
    return { code: 'refused', message: `the namespace ${lost.namespace} is gone: create it first` }
  try {
    const [remark] = validate(wanted.object, find(state, lost)?.object)
    const advice = `delete the ${lost.resource.kind} first`
    return remark && { code: 'refused', message: `${remark.path}: ${remark.message}; ${advice}` }
  } catch (error) {
    // No key of this agent opens the object that won.
    if (error instanceof StatusError) return { code: 'refused', message: error.message }
    throw error
  }
}

async function restore(
  store: Store,
  lost: Lost,
  request: FastifyRequest,
  reply: FastifyReply,
): Promise<void> {
  const wanted = wantedBy(store, lost)
  if ('code' in wanted) throw new RequestProblem('invalid', wanted.message)
  const { resource, namespace, name } = lost
  const { apiVersion, plural } = resource
  const state = store.state()
  const verb = wanted.object === null ? 'delete' : 'update'
  const wish = { verb, group: '', plural, isGlobal: false, namespace, name }
  requireAllowed(state, callerOf(request), wish)
  const call: Call = {
    apiVersion,
    plural,
    namespace,
    name,
    subresource: undefined,
    resource,
    request,
    reply,
    store,
    backend: state.backend,
    query: new URLSearchParams({ fieldManager: 'starling-conflicts' }),
  }
  if (wanted.object !== null) await save(call, () => wanted.object)
  else if (find(state, call) !== undefined) await deleteOne(call)
}

const problemCodes: { readonly [status: number]: ApiProblemCode } = {
  403: 'forbidden',
  409: 'version-mismatch',
  503: 'not-ready',
  507: 'storage-failed',
}

export function throwProblem(error: unknown): never {
  if (!(error instanceof StatusError)) throw error
  throw new RequestProblem(problemCodes[error.status] ?? 'invalid', error.message)
}
