/** What a master and its agents answer to GET. */
import type { FastifyReply, FastifyRequest } from 'fastify'
import { whenLoaded } from '../../../cluster/checked-view.ts'
import type { Agent } from '../../shared/agent.ts'
import { mesosVersion } from '../../shared/mesos/version.ts'
import { Refusal } from '../../shared/refusal.ts'
import { type Call, siteOf } from './call.ts'
import { metricsAt } from './metrics.ts'
import { pictureOf } from './picture.ts'
import { quotaStatusOf, rolesAt, weightsOf } from './roles.ts'
import { filesIn, readText } from './sandbox.ts'
import {
  agentState,
  flagsOf,
  frameworkList,
  masterState,
  roleList,
  slaveList,
  stateSummary,
  taskList,
} from './state.ts'

type Endpoint = (call: Call, query: URLSearchParams) => unknown

const rolesOf = async (call: Call) => rolesAt(siteOf(call), await pictureOf(siteOf(call)))

const files: { readonly [path: string]: Endpoint } = {
  '/files/browse': (call, query) => filesIn(call, query.get('path') ?? ''),
  '/files/read': (call, query) =>
    readText(call, query.get('path') ?? '', place(query, 'offset'), place(query, 'length')),
}

const endpoints: { readonly [path: string]: Endpoint } = {
  ...files,
  '/state': masterState,
  '/state-summary': stateSummary,
  '/slaves': slaveList,
  '/frameworks': frameworkList,
  '/tasks': taskList,
  '/roles': roleList,
  '/weights': async (call) => weightsOf(await rolesOf(call)),
  '/quota': async (call) => quotaStatusOf(await rolesOf(call)),
  '/flags': (call) => ({ flags: flagsOf(call) }),
  '/version': () => ({ version: mesosVersion }),
  '/metrics/snapshot': async (call) => Object.fromEntries(await metricsAt(siteOf(call))),
  '/maintenance/schedule': () => ({}),
  '/maintenance/status': () => ({}),
}

export class Endpoints {
  readonly #agent: Agent

  constructor(agent: Agent) {
    this.#agent = agent
  }

  answer(request: FastifyRequest, reply: FastifyReply): unknown {
    const call = { ...this.#agent, request, reply }
    const { pathname, searchParams: query } = new URL(request.url, 'http://master')
    const whole = pathname.replace(/\/+/g, '/').replace(/(\.json|\/)$/, '')
    const [, member, rest = ''] = /^\/(?:slave|agent)\/([^/]+)(\/.*)$/.exec(whole) ?? []
    if (member !== undefined && rest === '/state') return whenLoaded(() => agentState(call, member))
    const path = whole.replace(/^(\/mesos(?=\/))?(\/master(?=\/))?/, '')
    const endpoint = member === undefined ? endpoints[path] : files[rest]
    if (endpoint !== undefined) return whenLoaded(() => endpoint(call, query))
    if (!path.startsWith('/api/v1')) throw new Refusal(404, `Starling does not serve ${whole}.`)
    reply.header('allow', 'POST')
    throw new Refusal(405, `Expecting one of { 'POST' }, but received '${request.method}'`)
  }
}

/** The offset -1 asks for the size, and the length -1 for all. */
function place(query: URLSearchParams, name: string): number {
  const given = query.get(name) ?? '-1'
  if (/^(-1|\d{1,15})$/.test(given)) return given === '-1' ? Infinity : Number(given)
  throw new Refusal(400, `The parameter ${name} must be a whole number.`)
}
