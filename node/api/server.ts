/**
 * The HTTP server of the API: its routes, who may use them, and its limits. It keeps no state of the cluster. Reads are
 * answered from the view and writes go to the core, so any agent answers for the whole cluster.
 *
 * Fastify does the routing. Its schema compiler is not used: the core checks every job by the one definition of a job,
 * and to check the same body twice would only cost time.
 */

import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import type { Duplex } from 'node:stream'
import {
  type FastifyError,
  type FastifyInstance,
  type FastifyReply,
  type FastifyRequest,
  fastify,
} from 'fastify'
import { limits } from '../../protocol/base/limits.ts'
import { type Input, normalizeUnits } from '../../protocol/input/normalize.ts'
import { AgentError } from '../base/errors.ts'
import { httpLimits } from '../base/limits.ts'
import { whenLoaded } from '../cluster/checked-view.ts'
import { archiveType, fileType } from '../http/archive.ts'
import { isLoopback } from '../http/auth.ts'
import { jsonTypes, readBody, yamlTypes } from '../http/body.ts'
import { clusterHeader } from '../http/cluster-header.ts'
import { limitConnections } from '../http/connection-limit.ts'
import { serveConsole } from '../http/console.ts'
import {
  answerClientError,
  answerProblem,
  answerUnknown,
  unsupported,
} from '../http/error-response.ts'
import type { GivenCertificate } from '../http/given-certificate.ts'
import { holdUntil, refuseWhenClosing } from '../http/hold.ts'
import { parseYamlOf, withPositions } from '../http/job-file/positions.ts'
import { jobSchemaRoute } from '../http/job-file/schema-route.ts'
import { parseJsonInput } from '../http/job-file/text.ts'
import { LateRouters, type Mount, sectionOf } from '../http/late-routers.ts'
import { sliceLongLists } from '../http/long-lists.ts'
import { describeApi } from '../http/openapi.ts'
import { readQuery } from '../http/parameter.ts'
import { refuseUnknownPreconditions } from '../http/preconditions.ts'
import { type Route, route, type Shape } from '../http/route.ts'
import { acceptTls, type Credentials } from '../http/tls.ts'
import { routeUpgrades, wantsUpgrade } from '../http/upgrade.ts'
import { allocationRoutes } from './allocations.ts'
import { callerOf } from './auth/caller.ts'
import { type Access, Gate, type GateOptions } from './auth/gate.ts'
import type { Backend } from './backend.ts'
import { batchRoutes } from './batches.ts'
import type { EventFeed } from './cluster/event-feed.ts'
import { countFailures, type Failures } from './cluster/failure-counts.ts'
import { type ClusterSources, clusterRoutes, otherAgentsOf } from './cluster.ts'
import { deploymentRoutes } from './deployments.ts'
import { engineRoutes } from './engine.ts'
import { createFeed, eventRoutes } from './events.ts'
import type { Plugin } from './feature.ts'
import { fileRoutes } from './files.ts'
import { forwardRoute } from './forward.ts'
import { digestRoute } from './image-digests.ts'
import { jobRoutes } from './jobs.ts'
import { logRoutes } from './logs.ts'
import { warnOfMinority } from './minority.ts'
import { nodeChangeRoutes, nodeRoutes } from './nodes.ts'
import { pastJobRoutes } from './past-jobs.ts'
import { planRoutes } from './plan.ts'
import { loadScopes } from './read-scopes.ts'
import { awaitReadTokens } from './read-token.ts'
import { secretRoutes } from './secrets.ts'
import { serviceRoutes } from './services.ts'
import { snapshotRoutes } from './snapshot.ts'
import { submitRoutes } from './submit.ts'
import { usageRoutes } from './usage.ts'
import { volumeRoutes } from './volumes.ts'

export interface AnsweredRequest {
  readonly method: string
  /** The pattern of the path. It is undefined if no route matched. */
  readonly route: string | undefined
  readonly status: number
  /** It is undefined for routes that can stream without an end. */
  readonly seconds: number | undefined
}

export interface ApiOptions extends GateOptions {
  onAnswered?: (request: AnsweredRequest) => void
  /** Called with errors that are bugs of ours. The client is only told that the agent failed. */
  onError?: (error: unknown, request: string) => void
  /** Called with the URL as soon as the API listens. */
  onListening?: (url: string) => void
  /** How often a comment goes to each client that follows the events, so that proxies keep the connection. */
  keepAliveMs?: number
  /** How long a request may take to arrive, unless it brings a file. @default 30 s */
  requestTimeoutMs?: number
  /** The API also speaks TLS on the same port if it has these. */
  credentials?: () => Promise<Credentials>
  /** When this returns something else than before, the credentials are made anew. */
  credentialsVersion?: () => unknown
  /** The operator's own, for the names that it has. */
  certificate?: GivenCertificate | undefined
  /** Resolves when the agent has read its records and has caught up. Until then its answers would be stale. */
  begun?: Promise<void>
  /** Returns the value of `clusterHeader`. */
  clusterName?: () => string
  /** The stored events. Without them, failures are counted from the start of the API. */
  history?: { readonly life: string; failures(periods: number): Promise<Failures> }
  /** Those of the features. */
  routes?: readonly Route[]
  plugins?: readonly Plugin[]
}

export interface ApiAddress {
  readonly host: string
  readonly port: number
  readonly url: string
}

export interface Api {
  /** Rejects where the host is not loopback and no token is asked for. Port 0 takes any free port. */
  listen(host: string, port: number): Promise<ApiAddress>
  /** Answers a connection from another agent, which the network has authenticated, with the same routes. */
  acceptStream(stream: Duplex): void
  /** Ends answers without an end, such as events, gives the others a moment to finish, and then closes all. */
  close(): Promise<void>
}

const keepAliveDefaultMs = 15_000
/** A client on a bad link sends 1 MiB in 30 s at 35 kB/s. */
const requestTimeoutDefaultMs = 30_000
const headersTimeoutMs = 10_000
/** Longer than the usual 60 s of a proxy, so that the proxy is the one to close an idle connection. */
const idleTimeoutMs = 75_000
/** A write that waits for its copies takes 2 s at most. */
const closeGraceMs = 2500
/** These are registered at the start, so that neither the first job nor a probe waits for it. */
const firstSections = ['/v1/jobs', '/v1/cluster', '/healthz', '/readyz']

export function createApi(backend: Backend, options: ApiOptions = {}): Api {
  const feed = createFeed(backend, options.keepAliveMs ?? keepAliveDefaultMs, options.history?.life)
  const unsubscribe = backend.subscribe((event) => feed.publish(event))
  const counting = options.history ? undefined : countFailures(backend)
  const failures = (periods: number) =>
    options.history?.failures(periods) ?? counting!.read(periods)
  const agents = otherAgentsOf(backend)
  const routes = allRoutes(backend, { feed, failures, agents, further: options.routes ?? [] })
  const app = createServer(routes, options)
  limitConnections(app)
  const endSilent = addTls(app.server, options)
  const peers = new Set<Duplex>()
  const following = new Set<ServerResponse>()
  const gate = new Gate(backend, options)
  let isClosing = false
  const addHooks = (router: FastifyInstance): FastifyInstance => {
    refuseWhenClosing(router, () => isClosing)
    admitRequests(router, backend, gate, peers)
    router.addHook('onRequest', (request, reply, done) => {
      if ((request.routeOptions.config as RouteConfig).endless) remember(reply.raw, following)
      done()
    })
    if (options.begun !== undefined) holdUntil(router, options.begun)
    awaitReadTokens(router, backend)
    warnOfMinority(router, backend)
    if (options.clusterName) nameCluster(router, options.clusterName)
    if (options.onAnswered) reportAnswers(router, options.onAnswered, router === app)
    return router
  }
  const mountRest: Mount = (router) => {
    for (const plugin of options.plugins ?? []) router.register(plugin)
    serveConsole(router, () => agents.list(Date.now()))
  }
  const late = new LateRouters(() => addHooks(createServer(routes, options)))
  const sections = mountsBySection(routes)
  late.serveMisses(app, (section) => sections.get(section) ?? mountRest)
  addHooks(app)
  for (const section of firstSections) sections.get(section)!(app)
  return {
    async listen(host, port) {
      requireTokenBeyondLoopback(host, backend)
      gate.host = host
      await app.listen({ host, port }).catch((error) => explain(error, host, port))
      const address = addressOf(app.server, host)
      options.onListening?.(address.url)
      return address
    },
    acceptStream: (stream) => acceptPeer(app, stream, peers),
    async close() {
      isClosing = true
      unsubscribe()
      gate.close()
      feed.close()
      counting?.close()
      const force = setTimeout(() => app.server.closeAllConnections(), closeGraceMs)
      for (const response of following) response.destroy()
      endSilent?.()
      await app.close()
      // Plugins also close what controllers have loaded without a request.
      if (options.plugins?.length) await late.get(mountRest)
      await late.close()
      clearTimeout(force)
    },
  }
}

function admitRequests(
  router: FastifyInstance,
  backend: Backend,
  gate: Gate,
  peers: ReadonlySet<Duplex>,
): void {
  router.addHook('onRequest', async (request, reply) => {
    if (peers.has(request.raw.socket as Duplex)) gate.admitAgent(request)
    else await whenLoaded(() => gate.admit(request, reply))
  })
  router.addHook('preHandler', (request, reply) =>
    loadScopes(backend, request, reply, () => gate.admitSubject(request)),
  )
}

function acceptPeer(app: FastifyInstance, stream: Duplex, peers: Set<Duplex>): void {
  stream.on('error', () => stream.destroy())
  // The other agent ends its side only when it has its answer or has gone.
  stream.once('end', () => stream.destroy())
  if (peers.size >= httpLimits.peerStreams) return void stream.destroy()
  peers.add(stream)
  stream.once('close', () => peers.delete(stream))
  void app.ready().then(() => app.server.emit('connection', stream))
}

function requireTokenBeyondLoopback(host: string, backend: Backend): void {
  if (!isLoopback(host) && backend.tokens === undefined)
    throw new AgentError(
      'address-unusable',
      `the API does not listen on ${host} without a token: anyone could run anything here`,
    )
}

function mountsBySection(routes: readonly Route[]): Map<string, Mount> {
  const mounts = new Map<string, Mount>()
  for (const [section, members] of Map.groupBy(routes, ({ path }) => sectionOf(path))) {
    if (/[:*]/.test(section)) throw new Error(`a route must not begin with a pattern: ${section}`)
    mounts.set(section, (router) => {
      for (const each of members) register(router, each)
    })
  }
  return mounts
}

/** Tasks are left out: they may not list the agents. */
function nameCluster(app: FastifyInstance, name: () => string): void {
  app.addHook('onRequest', (request, reply, done) => {
    const { need } = request.routeOptions.config as RouteConfig
    if (need !== undefined && callerOf(request).kind !== 'task')
      reply.raw.setHeader(clusterHeader, name())
    done()
  })
}

function reportAnswers(
  app: FastifyInstance,
  report: (request: AnsweredRequest) => void,
  passesMissesOn: boolean,
): void {
  app.addHook('onResponse', ({ method, routeOptions: { url, config } }, reply, done) => {
    if (passesMissesOn && url === undefined) return done()
    const seconds = (config as RouteConfig).endless ? undefined : reply.elapsedTime / 1000
    report({ method, route: url, status: reply.statusCode, seconds })
    done()
  })
}

function addTls(server: Server, options: ApiOptions) {
  const { credentials, credentialsVersion: version, certificate: given, onError } = options
  const fail = (error: unknown) => onError?.(error, 'creating a TLS certificate')
  const tls = { firstByteMs: headersTimeoutMs, given, version, onError: fail }
  return credentials && acceptTls(server, credentials, tls)
}

interface RouteSources extends ClusterSources {
  readonly feed: EventFeed
  readonly further: readonly Route[]
}

/** All routes of the API, among them the one with the OpenAPI document that describes them. */
export function allRoutes(backend: Backend, sources: RouteSources): Route[] {
  const routes = [
    ...submitRoutes(backend),
    ...jobRoutes(backend),
    ...pastJobRoutes(backend),
    ...planRoutes(backend),
    jobSchemaRoute,
    ...deploymentRoutes(backend),
    ...batchRoutes(backend),
    ...nodeRoutes(backend),
    ...nodeChangeRoutes(backend),
    ...allocationRoutes(backend),
    ...logRoutes(backend),
    ...fileRoutes(backend),
    forwardRoute(backend),
    ...engineRoutes(backend),
    digestRoute(backend),
    ...usageRoutes(backend),
    ...serviceRoutes(backend),
    ...secretRoutes(backend),
    ...volumeRoutes(backend),
    ...clusterRoutes(backend, sources),
    ...eventRoutes(backend, sources.feed),
    ...snapshotRoutes(backend),
    ...sources.further,
  ]
  let description: object | undefined
  const openapi = route({
    method: 'GET',
    path: '/openapi.json',
    need: { role: 'read', subject: 'shared' },
    summary: 'The OpenAPI document',
    answers: { 200: { mediaType: 'application/json' } },
    handle: () => {
      description ??= describeApi(routes, backend.version)
      return description
    },
  })
  routes.push(openapi)
  return routes
}

/** The framework wants a content type of QUERY requests before it looks for a route. No route here takes them. */
function isForUnknownMethod({ code }: FastifyError): boolean {
  return code === 'FST_ERR_ROUTE_MISSING_CONTENT_TYPE'
}

/** Without it Fastify loads its own compilers at each start, although no route has a schema for them. */
function noCompiler(): never {
  throw new Error('a route must not give a schema to Fastify')
}

function createServer(routes: readonly Route[], options: ApiOptions): FastifyInstance {
  const { requestTimeoutMs = requestTimeoutDefaultMs } = options
  const app = fastify({
    logger: false,
    bodyLimit: httpLimits.bodyBytes,
    requestTimeout: requestTimeoutMs,
    keepAliveTimeout: idleTimeoutMs,
    forceCloseConnections: 'idle',
    // The framework's own 503 has no code. See `refuseWhenClosing`.
    return503OnClosing: false,
    http: {
      headersTimeout: Math.min(headersTimeoutMs, requestTimeoutMs),
      connectionsCheckingInterval: requestTimeoutMs,
      maxHeaderSize: httpLimits.headerBytes,
      shouldUpgradeCallback: wantsUpgrade,
    },
    routerOptions: { maxParamLength: 2 * limits.keyLength },
    schemaController: {
      compilersFactory: { buildValidator: noCompiler, buildSerializer: noCompiler },
    },
    clientErrorHandler: answerClientError,
    frameworkErrors: (error, request, reply) => fail(error, request, reply),
  })
  const fail = (error: unknown, request: FastifyRequest, reply: FastifyReply) =>
    isForUnknownMethod(error as FastifyError)
      ? answerUnknown(routes, request, reply)
      : answerProblem(
          withPositions(error as FastifyError, request),
          request,
          reply,
          options.onError,
        )
  routeUpgrades(app)
  sliceLongLists(app)
  app.setErrorHandler(fail)
  app.setNotFoundHandler((request, reply) => answerUnknown(routes, request, reply))
  app.removeAllContentTypeParsers()
  const parser = (parse: typeof parseYamlOf) => (request: FastifyRequest, body: IncomingMessage) =>
    readBody(request.headers, body, {
      parse: (text) => normalized(request, parse(request, text)),
      limit: (request.routeOptions.config as RouteConfig).body?.limit,
    })
  const jsonParser = parser((_, text) => parseJsonInput(text))
  app.addContentTypeParser(jsonTypes, jsonParser)
  app.addContentTypeParser(yamlTypes, parser(parseYamlOf))
  for (const type of [archiveType, fileType])
    app.addContentTypeParser(type, (request: FastifyRequest, body, done) => {
      const { upload } = request.routeOptions.config as RouteConfig
      done(upload === type ? null : unsupported(type), body)
    })
  return app
}

interface RouteConfig extends Access {
  readonly upload?: string | undefined
  readonly endless?: boolean
  readonly body?: Shape | undefined
}

function normalized(request: FastifyRequest, input: Input): unknown {
  const { body } = request.routeOptions.config as RouteConfig
  if (body?.normalize !== undefined) return body.normalize(input, request)
  return normalizeUnits(body?.schema.json ?? {}, input.value)
}

/** Keeps the response in the set until it is closed. */
function remember(response: ServerResponse, among: Set<ServerResponse>): void {
  among.add(response)
  response.once('close', () => among.delete(response))
}

function register(app: FastifyInstance, of: Route): void {
  const {
    open = false,
    forTasks = false,
    endless = false,
    upload,
    query: parameters = {},
    body,
  } = of
  const access = { open, isLogin: of.isLogin, forTasks, need: of.need, isAudited: isAudited(of) }
  app.route({
    method: of.method,
    url: of.path,
    exposeHeadRoute: of.method === 'GET' && !endless,
    config: { ...access, endless, upload, body, reads: of.reads, isReplicated: 'w' in parameters },
    handler(request, reply) {
      const params = request.params as { [name: string]: string }
      if (Object.values(params).includes('')) return reply.callNotFound()
      const query = readQuery(request.query as { [name: string]: unknown }, parameters)
      refuseUnknownPreconditions(of, request.headers)
      const handle = (): unknown => of.handle({ params, query, body: request.body, request, reply })
      return of.method === 'GET' && !endless ? whenLoaded(handle) : handle()
    },
  })
}

/** The audit log records writes, and the reads that hand out data: shells, files, volumes and the whole state. */
function isAudited({ method, need, isAudited: isAuditedRead }: Route): boolean {
  if (need === undefined || need.role === 'none' || need.role === 'read') return false
  return method !== 'GET' || need.role === 'operate' || isAuditedRead === true
}

function explain(error: NodeJS.ErrnoException, host: string, port: number): never {
  if (error.code === 'EADDRINUSE') {
    const detail = `${host}:${port} is already in use; choose another address with --api`
    throw new AgentError('address-in-use', detail, error)
  }
  throw new AgentError('address-unusable', `the API cannot listen on ${host}:${port}`, error)
}

function addressOf(server: Server, host: string): ApiAddress {
  const address = server.address()
  const port = typeof address === 'object' && address !== null ? address.port : 0
  return { host, port, url: `http://${host.includes(':') ? `[${host}]` : host}:${port}` }
}
