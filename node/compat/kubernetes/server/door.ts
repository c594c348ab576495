/** The Kubernetes API of one agent: finds who answers a request. */

import type { FastifyReply, FastifyRequest } from 'fastify'
import type { ConflictView } from '../../../../protocol/contract/conflict.ts'
import type { Grant } from '../../../../protocol/records/access-token.ts'
import type { JobSpec } from '../../../../protocol/records/job/job.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import type { Caller } from '../../../api/auth/caller.ts'
import type { Backend } from '../../../api/backend.ts'
import type { Controller } from '../../../base/controller/controller.ts'
import { whenLoaded } from '../../../cluster/checked-view.ts'
import type { LostObject } from '../../../features/conflicts/restoration.ts'
import { RequestProblem } from '../../../http/problem.ts'
import { wantsUpgrade } from '../../../http/upgrade.ts'
import { apiVersionOf, proxiedApis } from '../aggregation/api-services.ts'
import { definitionsPlural, readDefinitions } from '../custom/catalog.ts'
import { whenConverted } from '../custom/conversion.ts'
import { whyRevoked } from '../kinds/service-accounts.ts'
import { takenNodePorts } from '../kinds/services.ts'
import type { OnError } from '../mount.ts'
import { isCustom } from '../objects/groups.ts'
import { groupOf, noSuchPath, notAllowed, withCode } from '../objects/refusals.ts'
import { mayReadMetrics } from '../rbac/decide.ts'
import { StatusError } from '../schema/status-error.ts'
import { documentOf } from '../store/documents.ts'
import type { State } from '../store/state.ts'
import { Store } from '../store/store.ts'
import { authorize, requireAccountsHeld } from './authorize.ts'
import { type Asked, type Call, isSet, type Place, placeOf, warn } from './call.ts'
import { deleteOne, deleteSelected } from './delete.ts'
import { Descriptions, versionFor } from './describe.ts'
import { extensions } from './extensions.ts'
import { impersonate, requireSameAccount } from './impersonation.ts'
import { resourceAt } from './kinds.ts'
import { list } from './list.ts'
import { Listings } from './listings.ts'
import { findLostObjects } from './lost-objects.ts'
import { orderedWithEarlierAgents } from './mixed-cluster.ts'
import { answerCadvisor, cadvisorPath } from './node-metrics.ts'
import { proxy } from './proxied.ts'
import { persistVersions } from './read.ts'
import { reviewAction } from './review.ts'
import { servedWishes } from './served.ts'
import { get, type Handler, subresourcesOf } from './subresources.ts'
import { Watches } from './watch.ts'
import { create, patch, replace } from './write.ts'

export class Door {
  readonly #backend: Backend
  readonly store: Store
  readonly #listings = new Listings()
  readonly #watches: Watches
  readonly #descriptions: Descriptions
  readonly controllers: readonly Controller[]

  constructor(backend: Backend, onError: OnError) {
    this.#backend = backend
    this.store = new Store(backend, servedWishes)
    this.#watches = new Watches(this.#listings, onError)
    this.#descriptions = new Descriptions(this.store)
    this.controllers = [this.#watches.controller, this.#listings.controller]
  }

  close(): void {
    for (const controller of this.controllers) controller.stop()
    this.#watches.close()
  }

  /** This is for the agent's own API, where a job can name a service account or a `nodePort`. Throws a problem. */
  async admitJob(grant: Grant, job: JobSpec): Promise<void> {
    await this.store.catchUp()
    const state = this.store.state()
    const issues = takenNodePorts(state, job)
    if (issues.length > 0) throw new RequestProblem('invalid', 'the job is not valid', { issues })
    try {
      requireAccountsHeld(state, grant, job)
    } catch (error) {
      throw error instanceof StatusError ? new RequestProblem('forbidden', error.message) : error
    }
  }

  /** This is for the agent's own routes of conflicts. */
  async lostObjects(conflicts: readonly ConflictView[]): Promise<Map<string, LostObject>> {
    await this.store.catchUp()
    return findLostObjects(this.store, conflicts)
  }

  /** This is for the agent's own `/metrics`. */
  async mayReadMetrics(caller: Caller): Promise<boolean> {
    await this.store.catchUp()
    const state = this.store.state()
    const isRevoked = caller.claims?.uid && whyRevoked(state, caller.claims)
    return !isRevoked && mayReadMetrics(state, caller)
  }

  /** Returns the body of the answer, or `reply` if it has answered by itself. Throws a StatusError. */
  async answer(request: FastifyRequest, reply: FastifyReply): Promise<unknown> {
    const [path = '', ...rest] = request.url.split('?')
    const query = new URLSearchParams(rest.join('?'))
    const place = placeOf(path)
    if (path.startsWith('/version')) return byMethod(request, { GET: versionFor })(request)
    // An agent that has not read its journal would say that everything is gone.
    if (!this.#backend.ready())
      throw withCode(503, 'this agent is starting or leaving: try again, or ask another one')
    await this.store.catchUp()
    if (path === cadvisorPath)
      return byMethod(request, { GET: answerCadvisor })(this.store.state(), request, reply)
    const isOfCustomKinds = place === undefined || isCustom(place)
    if (place !== undefined && isOfCustomKinds) await this.#fetchDefinition(place)
    if (isOfCustomKinds || place?.plural === definitionsPlural)
      await readDefinitions(this.store.state())
    const state = this.store.state()
    const api =
      isOfCustomKinds && proxiedApis(state).find((each) => apiVersionOf(each) === place?.apiVersion)
    if (place === undefined || (place.plural === undefined && !api)) {
      byMethod(request, { GET: true })
      return this.#descriptions.answer(request, reply, path, query)
    }
    requireSameAccount(state, request)
    impersonate(state, request)
    const asked: Asked = {
      ...place,
      request,
      reply,
      query,
      backend: this.#backend,
      store: this.store,
    }
    return api ? proxy(asked, api, state) : this.#serve(asked, state)
  }

  #serve(asked: Asked, state: State): unknown {
    const { request, apiVersion, plural, namespace, name, subresource } = asked
    const isThere = (each: { apiVersion: string; plural: string; isGlobal?: boolean }) =>
      each.apiVersion === apiVersion &&
      each.plural === plural &&
      !(each.isGlobal && namespace !== undefined)
    const extension = extensions.find(isThere)
    const resource = [resourceAt(state, apiVersion, plural!) ?? []].flat().find(isThere)
    const kind = extension ?? resource
    if (kind !== undefined) authorize(asked, kind.isGlobal ?? false, state)
    if (extension !== undefined) return byMethod(request, extension.handlers)(asked)
    if (resource === undefined) throw noSuchPath()
    const call = { ...asked, resource }
    const attempt = () => byMethod(request, this.#handlersOf(call))(call)
    const handle = () =>
      whenLoaded(() => whenConverted(call, attempt)).finally(() => persistVersions(call))
    if (resource.warning !== undefined) warn(call, [resource.warning])
    const isWrite = request.method !== 'GET' && !wantsUpgrade(request) && subresource !== 'token'
    if (isWrite) return orderedWithEarlierAgents(call, handle)
    return resource.prepare?.(this.store, namespace, name).then(handle) ?? handle()
  }

  /** A definition that a client asks for may have just been written at another agent. */
  async #fetchDefinition(place: Place): Promise<void> {
    const state = this.store.state()
    const name = `${place.plural}.${groupOf(place.apiVersion)}`
    const document = documentOf(definitionsPlural, { namespace: '', name })
    const isProxied = proxiedApis(state).some((each) => apiVersionOf(each) === place.apiVersion)
    if (place.plural !== undefined && !isProxied && !state.documents.has(document))
      await this.#backend.request({ type: 'read-latest', key: kinds.document.key(document) })
  }

  #handlersOf(call: Call): { readonly [method: string]: Handler } {
    const { resource, namespace, name, subresource } = call
    const watch = isSet(call, 'watch') && { GET: () => this.#watch(call) }
    const isEverywhere = !resource.isGlobal && namespace === undefined
    if (name === undefined)
      return {
        GET: () => list(call, this.#listings),
        ...watch,
        ...(!isEverywhere && { POST: create, DELETE: deleteSelected }),
      }
    if (isEverywhere) throw noSuchPath()
    if (subresource === undefined)
      return { GET: get, ...watch, PUT: replace, PATCH: patch, DELETE: deleteOne }
    const below = subresourcesOf(resource).find(
      ({ name, hasPath }) => name === (hasPath ? subresource.split('/')[0] : subresource),
    )
    if (below === undefined) throw noSuchPath()
    const reviewed = Object.entries(below.handlers).map(([method, handler]) => [
      method,
      () => reviewAction(call, below.kind).then(() => handler(call)),
    ])
    return Object.fromEntries(reviewed)
  }

  async #watch(call: Call): Promise<unknown> {
    await this.#watches.add(call)
    return call.reply
  }
}

function byMethod<T>({ method }: FastifyRequest, handlers: { readonly [method: string]: T }): T {
  const handler = handlers[method]
  if (handler === undefined)
    throw notAllowed(`${method} is not allowed here, only ${Object.keys(handlers).join(', ')}`)
  return handler
}
