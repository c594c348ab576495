/**
 * What Prometheus scrapes of a kubelet: `/metrics`, which are the agent's own, and `/metrics/cadvisor` with the usage
 * of containers. Each agent serves both for itself, and for any node below `nodes/NAME/proxy`.
 */
import { text as readText } from 'node:stream/consumers'
import type { FastifyReply, FastifyRequest } from 'fastify'
import type { Grant } from '../../../../protocol/records/access-token.ts'
import { callerOf } from '../../../api/auth/caller.ts'
import { visibleMetrics } from '../../../api/auth/visible.ts'
import { answerTimeoutMs, ask } from '../../../api/proxy.ts'
import { writeLabels } from '../../../features/metrics/family.ts'
import { signalOf } from '../../../http/stream.ts'
import type { HeldNode } from '../kinds/nodes.ts'
import { noSuchPath, withCode } from '../objects/refusals.ts'
import { mayReadMetrics, seesNamespace } from '../rbac/decide.ts'
import { podOfAllocation } from '../store/instances.ts'
import type { State } from '../store/state.ts'
import type { Call } from './call.ts'
import { findOrRefuse } from './read.ts'

export const cadvisorPath = '/metrics/cadvisor'
const mediaType = 'text/plain; version=0.0.4; charset=utf-8'

export async function answerCadvisor(state: State, request: FastifyRequest, reply: FastifyReply) {
  const caller = callerOf(request)
  if (!mayReadMetrics(state, caller))
    throw withCode(
      403,
      'metrics need the role read, or a ClusterRoleBinding that allows nodes/metrics',
    )
  return reply.type(mediaType).send(visibleContainers(caller, await containerMetrics(state)))
}

export async function proxyToNode(call: Call): Promise<FastifyReply> {
  const { backend, request, reply, subresource = '' } = call
  const path = subresource.slice('proxy'.length)
  const state = call.store.state()
  const { node } = findOrRefuse(state, call) as HeldNode
  if (path !== '/metrics' && path !== cadvisorPath) throw noSuchPath()
  const own = () => (path === cadvisorPath ? containerMetrics(state) : backend.metrics())
  const other = async (): Promise<string> => {
    const answer = await ask(backend, node.id, path, signalOf(reply), answerTimeoutMs)
    const text = await readText(answer)
    if (answer.statusCode === 200) return text
    throw withCode(503, `the agent of the node ${call.name} has answered ${answer.statusCode}`)
  }
  const all = await (node.id === backend.self ? own() : other())
  const visible = path === cadvisorPath ? visibleContainers : visibleMetrics
  return reply.type(mediaType).send(visible(callerOf(request), all))
}

function visibleContainers(grant: Grant, text: string): string {
  const isVisible = (line: string): boolean => {
    const [, namespace] = /\{namespace="([^"]*)"/.exec(line) ?? []
    return namespace === undefined || seesNamespace(grant, namespace)
  }
  return grant.folders === null ? text : text.split('\n').filter(isVisible).join('\n')
}

async function containerMetrics(state: State): Promise<string> {
  const { backend, view } = state
  const containers = view
    .allocations({ member: backend.self })
    .filter((each) => each.state === 'running')
    .flatMap(({ body }) => podOfAllocation(state.partial, body.id) ?? [])
    .flatMap(({ namespace, name: pod, job, allocation }) =>
      job.tasks.map(({ name: container, docker }) => ({
        ref: { allocation: allocation!.body.id, task: container },
        labels: writeLabels({ namespace, pod, container, image: docker?.image ?? 'process' }),
      })),
    )
  const read = containers.map(async ({ ref, labels }) => {
    const stats = await backend.stats(ref).catch(() => undefined)
    return stats === undefined ? [] : [{ labels, ...stats }]
  })
  const measured = (await Promise.all(read)).flat()
  const family = (name: string, type: string, amountOf: (of: (typeof measured)[0]) => number) => [
    `# TYPE ${name} ${type}`,
    ...measured.map((each) => `${name}{${each.labels}} ${amountOf(each)}`),
  ]
  const lines = [
    ...family('container_cpu_usage_seconds_total', 'counter', (it) => it.cpuSeconds),
    ...family('container_memory_working_set_bytes', 'gauge', (it) =>
      Math.round(it.memory * 2 ** 20),
    ),
  ]
  return `${lines.join('\n')}\n`
}
