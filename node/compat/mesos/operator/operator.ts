/** `POST /api/v1`: the calls with which an operator reads the cluster, or removes a framework. */

import type { FastifyReply, FastifyRequest } from 'fastify'
import { operationsIn, uuidOfOperation } from '../../../../protocol/frameworks/operations.ts'
import { whenLoaded } from '../../../cluster/checked-view.ts'
import type { Agent } from '../../shared/agent.ts'
import type { CallerView } from '../../shared/caller-view.ts'
import { mesosVersion } from '../../shared/mesos/version.ts'
import { Refusal } from '../../shared/refusal.ts'
import { shownOperation } from '../translate/reserved.ts'
import { masterInfoOf, scalarsOf } from '../wire/cluster.ts'
import { codecOf } from '../wire/codec.ts'
import type { Operation } from '../wire/messages.ts'
import { acceptedBy, readCall } from '../wire/negotiate.ts'
import { type Call, siteOf } from './call.ts'
import type { OperatorCall } from './messages.ts'
import { metricsAt } from './metrics.ts'
import { agentsAt, frameworksAt, isRemoved, type Picture, pictureOf, timeOf } from './picture.ts'
import { quotaStatusOf, rolesAt, weightsOf } from './roles.ts'
import { filesIn, readBytes } from './sandbox.ts'
import { flagsOf, startTime } from './state.ts'
import { Subscribers } from './subscribers.ts'
import { tearDown } from './teardown.ts'

const calls = codecOf<OperatorCall>('master.Call')
const responses = codecOf<object>('master.Response')

function tasksOf({ tasks }: Picture) {
  const lists = Object.entries(Object.groupBy(tasks, ({ list }) => list))
  return Object.fromEntries(lists.map(([list, some]) => [list, some.map(({ task }) => task)]))
}

function frameworksOf({ frameworks }: Picture) {
  return Object.groupBy(frameworks, (each) =>
    isRemoved(each) ? 'completed_frameworks' : 'frameworks',
  )
}

function stateOf(picture: Picture) {
  return {
    get_tasks: tasksOf(picture),
    get_executors: { executors: picture.executors },
    get_frameworks: frameworksOf(picture),
    get_agents: { agents: picture.agents },
  }
}

/** An operation is kept until its framework has acknowledged its outcome. */
function operationsAt(site: CallerView): Operation[] {
  const ids = new Map(frameworksAt(site).map(({ key, id }) => [key, id]))
  return operationsIn(site.view).flatMap((operation) => {
    const value = ids.get(operation.framework)
    if (value === undefined) return []
    const uuid = { value: Buffer.from(uuidOfOperation(operation), 'hex').toString('base64') }
    return {
      ...{ framework_id: { value }, agent_id: { value: operation.member }, uuid },
      ...{ info: operation.info, latest_status: shownOperation(site.view, operation) },
    }
  })
}

function present<T>(part: T | undefined, name: string): T {
  if (part !== undefined) return part
  throw new Refusal(400, `Failed to validate master::Call: Expecting '${name}' to be present`)
}

const pictureFor = (call: Call) => pictureOf(siteOf(call))
const rolesFor = async (call: Call) => rolesAt(siteOf(call), await pictureFor(call))

/** Each returns the part of the response that has the name of the call. */
const readers: { readonly [type: string]: (call: Call, sent: OperatorCall) => object } = {
  GET_HEALTH: () => ({ healthy: true }),
  GET_VERSION: () => ({ version_info: { version: mesosVersion } }),
  GET_FLAGS: (call) => ({
    flags: Object.entries(flagsOf(call)).map(([name, value]) => ({ name, value })),
  }),
  GET_LOGGING_LEVEL: () => ({ level: 0 }),
  GET_METRICS: async (call) => ({
    metrics: (await metricsAt(siteOf(call))).map(([name, value]) => ({ name, value })),
  }),
  GET_MASTER: ({ backend }) => ({
    master_info: masterInfoOf(backend),
    start_time: startTime(),
    elected_time: startTime(),
  }),
  GET_STATE: async (call) => stateOf(await pictureFor(call)),
  GET_AGENTS: (call) => ({ agents: agentsAt(siteOf(call)) }),
  GET_FRAMEWORKS: async (call) => frameworksOf(await pictureFor(call)),
  GET_TASKS: async (call) => tasksOf(await pictureFor(call)),
  GET_EXECUTORS: async (call) => ({ executors: (await pictureFor(call)).executors }),
  GET_OPERATIONS: (call) => ({ operations: operationsAt(siteOf(call)) }),
  GET_ROLES: async (call) => ({
    roles: (await rolesFor(call)).map(({ name, weight, frameworks, allocated }) => ({
      ...{ name, weight, resources: scalarsOf(allocated) },
      frameworks: frameworks.map((value) => ({ value })),
    })),
  }),
  GET_WEIGHTS: async (call) => ({ weight_infos: weightsOf(await rolesFor(call)) }),
  GET_QUOTA: async (call) => ({ status: quotaStatusOf(await rolesFor(call)) }),
  GET_MAINTENANCE_STATUS: () => ({ status: {} }),
  GET_MAINTENANCE_SCHEDULE: () => ({ schedule: {} }),
  async LIST_FILES(call, { list_files }) {
    const files = await filesIn(call, present(list_files, 'list_files').path)
    return {
      file_infos: files.map((file) => ({
        ...file,
        mtime: timeOf(file.mtime * 1000),
        mode: 0o100444,
      })),
    }
  },
  async READ_FILE(call, { read_file }) {
    const { path, offset, length = Infinity } = present(read_file, 'read_file')
    const { data, size } = await readBytes(call, path, offset, length)
    return { size, data: data.toString('base64') }
  },
}

/** The calls that would change something, by a word of their names, and what does the same here. */
const otherWays: readonly (readonly [RegExp, string])[] = [
  [/QUOTA|WEIGHTS/, 'Use `starling quotas set`: a role is a folder.'],
  [
    /MAINTENANCE|AGENT/,
    'Use `starling drain` or `cordon`, and for a dead node `starling nodes forget`.',
  ],
  [
    /RESOURCES|VOLUME/,
    'A framework creates these from an offer. ' +
      '`starling stop ROLE/reservation-…` and `starling volume delete` free them.',
  ],
]

export class Operator {
  readonly #agent: Agent
  readonly #subscribers: Subscribers

  constructor(agent: Agent) {
    this.#agent = agent
    this.#subscribers = new Subscribers(agent)
  }

  async answer(request: FastifyRequest, reply: FastifyReply): Promise<unknown> {
    const call = { ...this.#agent, request, reply }
    if (request.routeOptions.url!.endsWith('/teardown')) {
      const id = new URLSearchParams(String(request.body ?? '')).get('frameworkId')
      if (id === null)
        throw new Refusal(400, "Missing 'frameworkId' query parameter in the request body")
      await tearDown(call, id)
      return reply.send()
    }
    const sent = readCall(request, calls)
    const [type, accepted] = [present(sent.type, 'type'), acceptedBy(request)]
    if (type === 'SUBSCRIBE') {
      await this.#subscribers.add(call, stateOf)
      return reply
    }
    if (type === 'TEARDOWN') {
      await tearDown(call, present(sent.teardown, 'teardown').framework_id.value)
      return reply.send()
    }
    const read = readers[type]
    if (read === undefined) {
      const [, way = ''] = otherWays.find(([words]) => words.test(type)) ?? []
      throw new Refusal(501, `Starling does not take the call ${type}. ${way}`.trim())
    }
    const response = { type, [type.toLowerCase()]: await whenLoaded(() => read(call, sent)) }
    return reply.type(accepted).send(responses.encode(response, accepted))
  }

  close(): void {
    this.#subscribers.close()
  }
}
