/** The Kubernetes API of one agent: finds who answers a request. */

import type { FastifyReply, FastifyRequest } from 'fastify'
import type { Grant } from '../../../../protocol/records/access-token.ts'
import type { JobSpec } from '../../../../protocol/records/job/job.ts'
import type { Backend } from '../../../api/backend.ts'
import { forEachInSlices } from '../../../base/slices.ts'
import { RequestProblem } from '../../../http/problem.ts'
import { wantsUpgrade } from '../../../http/upgrade.ts'
import { declineForwardedWrite } from '../../shared/forwarded-write.ts'
import { mesosVersion } from '../../shared/mesos/version.ts'
import { release } from '../kinds/nodes.ts'
import { resources } from '../kinds/resources.ts'
import { takenNodePorts } from '../kinds/services.ts'
import type { OnError } from '../mount.ts'
import { noSuchPath, notAllowed, withCode } from '../objects/refusals.ts'
import { createOpenApi, prefixOf } from '../schema/openapi.ts'
import { StatusError } from '../schema/status-error.ts'
import { Store } from '../store/store.ts'
import { authorize, requireAccountsHeld } from './authorize.ts'
import { type Asked, type Call, isSet, type Place, placeOf } from './call.ts'
import { Chores } from './chores.ts'
import { deleteOne, deleteSelected } from './delete.ts'
import { groupList, resourceList } from './discovery.ts'
import { extensions } from './extensions.ts'
import { impersonate, requireSameAccount } from './impersonation.ts'
import { list } from './list.ts'
import { Listings } from './listings.ts'
import { servedWishes } from './served.ts'
import { get, type Handler, subresourcesOf } from './subresources.ts'
import { Watches } from './watch.ts'
import { create, patch, replace } from './write.ts'

/** Long enough for a write at another agent to arrive. Chance keeps two agents from correcting the same at once. */
const choresMs = () => 500 + 1000 * Math.random()

/** Clients refuse an answer that lacks one of these, and compare two answers. */
const unknownBuild = {
  gitCommit: '',
  gitTreeState: '',
  buildDate: '1970-01-01T00:00:00Z',
  goVersion: '',
  compiler: '',
}

export class Door {
  readonly #backend: Backend
  readonly #store: Store
  readonly #listings = new Listings()
  readonly #watches: Watches
  readonly #chores: Chores
  readonly #openApi = createOpenApi(
    resources.map((each) => ({ ...each, namespaced: !each.isGlobal })),
  )
  #timer: NodeJS.Timeout | undefined

  constructor(backend: Backend, onError: OnError) {
    this.#backend = backend
    this.#store = new Store(backend, servedWishes())
    this.#watches = new Watches(this.#listings, onError)
    this.#chores = new Chores(this.#store)
    const tend = async () => {
      this.#listings.forgetOld()
      if (backend.ready())
        await this.#chores
          .run()
          .catch((error) => onError(error, 'the background work of the Kubernetes API'))
      if (this.#timer !== undefined) this.#timer = setTimeout(tend, choresMs()).unref()
    }
    this.#timer = setTimeout(tend, choresMs()).unref()
  }

  close(): void {
    clearTimeout(this.#timer)
    this.#timer = undefined
    this.#watches.close()
    this.#chores.close()
  }

  /** This is for the agent's own API, where a job can name a service account or a `nodePort`. Throws a problem. */
  async admitJob(grant: Grant, job: JobSpec): Promise<void> {
    await this.#store.catchUp()
    const state = this.#store.state()
    const issues = takenNodePorts(state, job)
    if (issues.length > 0) throw new RequestProblem('invalid', 'the job is not valid', { issues })
    try {
      requireAccountsHeld(state, grant, job)
    } catch (error) {
      throw error instanceof StatusError ? new RequestProblem('forbidden', error.message) : error
    }
  }

  /** Returns the body of the answer, or `reply` if it has answered by itself. Throws a StatusError. */
  async answer(request: FastifyRequest, reply: FastifyReply): Promise<unknown> {
    const [path = '', ...rest] = request.url.split('?')
    const query = new URLSearchParams(rest.join('?'))
    const place = placeOf(path)
    if (path === '/openapi/v3') await this.#prepareSchemas()
    if (place?.plural === undefined) return this.#describe(request, reply, path, query, place)
    // An agent that has not read its journal would say that everything is gone.
    if (!this.#backend.ready())
      throw withCode(503, 'this agent is starting or leaving: try again, or ask another one')
    await this.#store.catchUp()
    const state = this.#store.state()
    requireSameAccount(state, request)
    impersonate(state, request)
    const asked: Asked = {
      ...place,
      request,
      reply,
      query,
      backend: this.#backend,
      store: this.#store,
    }
    const isThere = (each: { apiVersion: string; plural: string; isGlobal?: boolean }) =>
      each.apiVersion === place.apiVersion &&
      each.plural === place.plural &&
      !(each.isGlobal && place.namespace !== undefined)
    const extension = extensions.find(isThere)
    const resource = resources.find(isThere)
    const kind = extension ?? resource
    if (kind !== undefined) authorize(asked, kind.isGlobal ?? false, state)
    if (extension !== undefined) return byMethod(request, extension.handlers)(asked)
    if (resource === undefined) throw noSuchPath()
    const call = { ...asked, resource }
    const handle = () => byMethod(request, this.#handlersOf(call))(call)
    declineForwardedWrite(request)
    const isWrite =
      request.method !== 'GET' && !wantsUpgrade(request) && place.subresource !== 'token'
    if (isWrite) return handle()
    return resource.prepare?.(this.#store, place.namespace, place.name).then(handle) ?? handle()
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
    const below = subresourcesOf(resource).find((each) => each.name === subresource)
    if (below === undefined) throw noSuchPath()
    return below.handlers
  }

  async #watch(call: Call): Promise<unknown> {
    await this.#watches.add(call)
    return call.reply
  }

  /** The list of the schemas has the hash of each. */
  #prepareSchemas(): Promise<void> {
    const versions = new Set(resources.map(({ apiVersion }) => apiVersion))
    return forEachInSlices(versions, (apiVersion) =>
      this.#openApi(`/openapi/v3/${prefixOf({ apiVersion })}`, {}, undefined),
    )
  }

  #describe(
    request: FastifyRequest,
    reply: FastifyReply,
    path: string,
    query: URLSearchParams,
    place: Place | undefined,
  ) {
    byMethod(request, { GET: true })
    if (path.startsWith('/version'))
      return {
        ...release,
        ...unknownBuild,
        // Mesos has this path, too. Clients of Kubernetes name themselves, and some refuse unknown fields.
        ...(request.headers['user-agent'] === undefined && { version: mesosVersion }),
        platform: `${process.platform}/${process.arch === 'x64' ? 'amd64' : process.arch}`,
      }
    const { accept } = request.headers
    const hash = query.get('hash')
    const schemas = path.startsWith('/openapi/')
      ? this.#openApi(path, hash ? { hash } : {}, accept)
      : undefined
    if (schemas !== undefined) return reply.headers(schemas.headers).send(Buffer.from(schemas.body))
    const groups = groupList(path, accept)
    // Fastify would add a charset to a text, and kubectl compares the type letter by letter.
    if (groups !== undefined)
      return reply
        .header('content-type', groups.type)
        .header('vary', 'accept')
        .send(Buffer.from(JSON.stringify(groups.body)))
    const found = place && resourceList(place.apiVersion)
    if (found === undefined) throw noSuchPath()
    return found
  }
}

function byMethod<T>({ method }: FastifyRequest, handlers: { readonly [method: string]: T }): T {
  const handler = handlers[method]
  if (handler === undefined)
    throw notAllowed(`${method} is not allowed here, only ${Object.keys(handlers).join(', ')}`)
  return handler
}
