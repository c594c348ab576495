/** The calls of a framework that is subscribed. Each is answered with 202 when its handler has returned. */
import { commandOf } from '../../../../protocol/frameworks/changes.ts'
import { rewriting } from '../../../../protocol/frameworks/keeper.ts'
import type { Framework } from '../../../../protocol/frameworks/records.ts'
import { noteSubjects } from '../../../api/auth/gate.ts'
import { Refusal } from '../../shared/refusal.ts'
import { describedBy, subscriptionError, wishesOf } from '../translate/framework.ts'
import type { FrameworkInfo, SchedulerCall } from '../wire/messages.ts'
import { accept, decline } from './accept.ts'
import { type Call, write } from './call.ts'
import { acknowledgeOperation, reconcileOperations } from './operations.ts'
import { message, shutdown } from './own-executors.ts'

type Type = NonNullable<SchedulerCall['type']>

export const calls: { readonly [type in Type]?: (call: Call) => unknown } = {
  ACCEPT: accept,
  DECLINE: decline,
  KILL: kill,
  TEARDOWN: teardown,
  UPDATE_FRAMEWORK: update,
  MESSAGE: message,
  SHUTDOWN: shutdown,
  ACKNOWLEDGE_OPERATION_STATUS: acknowledgeOperation,
  RECONCILE_OPERATIONS: reconcileOperations,
  ACKNOWLEDGE({ agent, holder, body }) {
    const { task_id, uuid } = body.acknowledge!
    holder.acknowledge(
      agent.backend.view(),
      task_id.value,
      Buffer.from(uuid, 'base64').toString('hex'),
    )
  },
  RECONCILE({ holder, body }) {
    const { tasks = [] } = body.reconcile!
    holder.reconcile(
      tasks.map(({ task_id, agent_id }) => ({ id: task_id.value, member: agent_id?.value })),
    )
  },
  SUPPRESS: (call) => call.holder.offers.suppress(rolesIn(call, call.body.suppress?.roles)),
  REVIVE: (call) => call.holder.offers.revive(rolesIn(call, call.body.revive?.roles)),
  // The allocator of Mesos ignores requests, too. Starling makes no inverse offers, so none can be answered.
  REQUEST() {},
  ACCEPT_INVERSE_OFFERS() {},
  DECLINE_INVERSE_OFFERS() {},
}

/** These need no field of their own name. */
const bare: readonly Type[] = ['TEARDOWN', 'REVIVE', 'SUPPRESS', 'UNKNOWN']

/** Throws a refusal for what is wrong with a call whatever the state of its framework. */
export function checkCall(body: SchedulerCall): void {
  const error = callError(body)
  if (error !== undefined) throw new Refusal(400, `Failed to validate scheduler::Call: ${error}`)
}

function callError(body: SchedulerCall): string | undefined {
  const { type, framework_id, acknowledge } = body
  if (type === undefined) return "Expecting 'type' to be present"
  if (type !== 'SUBSCRIBE' && framework_id === undefined)
    return "Expecting 'framework_id' to be present"
  const field = type.toLowerCase()
  if (!bare.includes(type) && !(field in body)) return `Expecting '${field}' to be present`
  if (type === 'ACKNOWLEDGE' && Buffer.from(acknowledge!.uuid, 'base64').length !== 16)
    return 'Not a valid UUID'
  if (field !== 'subscribe' && field !== 'update_framework') return undefined
  if ((body[field]!.framework_info.id?.value ?? '') === (framework_id?.value ?? ''))
    return undefined
  return `'framework_id' differs from '${field}.framework_info.id'`
}

/** Without any, all roles are meant. Mesos drops a call that names a role which the framework does not have. */
function rolesIn({ holder }: Call, named: readonly string[] = []): readonly string[] {
  const { roles } = holder.framework
  return named.length === 0 ? roles : named.every((role) => roles.includes(role)) ? named : []
}

function kill({ agent, holder, body, request }: Call): void {
  const { task_id, agent_id, kill_policy } = body.kill!
  const grace = kill_policy?.grace_period?.nanoseconds
  const graceMs = grace === undefined ? undefined : Math.max(0, Math.round(grace / 1e6))
  noteSubjects(request, [holder.task(task_id.value)?.job ?? `${holder.framework.folder}/`])
  const at = agent.backend.view().time()
  holder.kill({ id: task_id.value, member: agent_id?.value }, { at, graceMs })
}

async function rewrite({ agent, holder, request }: Call, framework: Framework): Promise<void> {
  noteSubjects(request, [`${framework.folder}/`])
  const before = holder.framework
  // Otherwise the holder might write what it had before over this.
  holder.framework = framework
  const problem = await write(agent, commandOf([rewriting(framework)]))
  if (problem === undefined) return
  holder.framework = before
  throw new Refusal(503, problem.detail)
}

async function teardown(call: Call): Promise<void> {
  const { agent, holder, stream } = call
  const removedAt = agent.backend.view().time()
  await rewrite(call, { ...holder.framework, removedAt })
  holder.closedAt = removedAt
  stream.end()
}

async function update(call: Call): Promise<void> {
  const { holder, body, reply } = call
  const [asked, { id, folder, info }] = [body.update_framework!, holder.framework]
  const [before, next] = [info as FrameworkInfo, asked.framework_info]
  const fixed = (['user', 'checkpoint'] as const).find(
    (name) => (before[name] || false) !== (next[name] || false),
  )
  const error = fixed
    ? `Updating 'FrameworkInfo.${fixed}' is unsupported`
    : subscriptionError(asked, folder, before)
  if (error !== undefined) throw new Refusal(400, `Supplied FrameworkInfo is not valid: ${error}`)
  await rewrite(call, { ...holder.framework, ...describedBy(next, id, folder) })
  const { suppressed_roles: suppressed = [] } = asked
  holder.offers.revive(holder.framework.roles.filter((role) => holder.offers.isSuppressed(role)))
  holder.offers.suppress(suppressed)
  holder.offers.wishes = wishesOf(asked)
  reply.code(200)
}
