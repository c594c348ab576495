/** Answers the paths that describe the API and name no objects: its version, discovery and OpenAPI. */
import type { FastifyReply, FastifyRequest } from 'fastify'
import { forEachInSlices } from '../../../base/slices.ts'
import { mesosVersion } from '../../shared/mesos/version.ts'
import { apiVersionOf, proxiedApis } from '../aggregation/api-services.ts'
import { RemoteKinds } from '../aggregation/remote-kinds.ts'
import { catalogOf } from '../custom/catalog.ts'
import { documentOfVersions, hashOfVersions } from '../custom/openapi.ts'
import { release } from '../kinds/nodes.ts'
import type { Fields } from '../objects/object.ts'
import { noSuchPath } from '../objects/refusals.ts'
import { createOpenApi, immutable, type OpenApiAnswer, prefixOf } from '../schema/openapi.ts'
import type { Store } from '../store/store.ts'
import { placeOf } from './call.ts'
import { aggregatedList, aggregatedType, groupList, resourceList } from './discovery.ts'
import { builtInResources } from './kinds.ts'

/** Clients refuse an answer that lacks one of these, and compare two answers. */
const unknownBuild = {
  gitCommit: '',
  gitTreeState: '',
  buildDate: '1970-01-01T00:00:00Z',
  goVersion: '',
  compiler: '',
}

export function versionFor({ headers }: FastifyRequest): Fields {
  return {
    ...release,
    ...unknownBuild,
    // Mesos has this path, too. Clients of Kubernetes name themselves, and some refuse unknown fields.
    ...(headers['user-agent'] === undefined && { version: mesosVersion }),
    platform: `${process.platform}/${process.arch === 'x64' ? 'amd64' : process.arch}`,
  }
}

export class Descriptions {
  readonly #store: Store
  readonly #remote = new RemoteKinds()
  readonly #openApi = createOpenApi(
    builtInResources.map((each) => ({ ...each, namespaced: !each.isGlobal })),
  )

  constructor(store: Store) {
    this.#store = store
  }

  /** Returns the body of the answer, or `reply` if it has answered by itself. Throws 404. */
  async answer(
    { headers: { accept } }: FastifyRequest,
    reply: FastifyReply,
    path: string,
    query: URLSearchParams,
  ): Promise<unknown> {
    if (path.startsWith('/openapi/')) {
      const schemas = await this.#schemas(path, query.get('hash') ?? undefined, accept)
      if (schemas === undefined) throw noSuchPath()
      return reply.headers(schemas.headers).send(Buffer.from(schemas.body))
    }
    const type = /^\/apis?\/?$/.test(path) ? aggregatedType(accept) : undefined
    const remote =
      type && path.startsWith('/apis') ? await this.#remote.all(this.#store.state()) : undefined
    const state = this.#store.state()
    const groups = type
      ? aggregatedList(state, type, remote)
      : groupList(state, path, proxiedApis(state).map(apiVersionOf))
    // Fastify would add a charset to a text, and kubectl compares the type letter by letter.
    if (groups !== undefined)
      return reply
        .header('content-type', type ?? 'application/json')
        .header('vary', 'accept')
        .send(Buffer.from(JSON.stringify(groups)))
    const found = resourceList(state, placeOf(path)?.apiVersion ?? '')
    if (found === undefined) throw noSuchPath()
    return found
  }

  async #schemas(
    path: string,
    hash: string | undefined,
    accept: string | undefined,
  ): Promise<OpenApiAnswer | undefined> {
    const { served } = catalogOf(this.#store.state())
    const custom = served.get(path.replace('/openapi/v3/apis/', ''))
    if (custom !== undefined) {
      const document = await documentOfVersions([...custom.values()])
      return hash === hashOfVersions(custom.values()) ? immutable(document) : document
    }
    if (path !== '/openapi/v3') return this.#openApi(path, { hash }, accept)
    // The list of the schemas has the hash of each.
    await forEachInSlices(new Set(builtInResources.map(prefixOf)), (prefix) =>
      this.#openApi(`/openapi/v3/${prefix}`, {}, undefined),
    )
    const hashes = [...served].map(
      ([apiVersion, all]) => [prefixOf({ apiVersion }), hashOfVersions(all.values())] as const,
    )
    return this.#openApi(path, { hashes: new Map(hashes) }, accept)
  }
}
