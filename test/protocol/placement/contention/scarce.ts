/** Whole agents of four cores each, and jobs that want more than that. */
import * as assert from 'uvu/assert'
import type { Command, Reply } from '../../../../protocol/contract/request.ts'
import { Agents } from '../../../../scripts/testbed/worlds/agents.ts'

export const second = 1000
/** So long the tasks go on after they were told to stop. */
export const stopMs = 12 * second

export function start(members = 'abc', seed = 1): Agents {
  const agents = new Agents({ seed })
  for (const member of members) agents.start(member)
  agents.advance(8 * second)
  return agents
}

export function job(id: string, count: number, more: object = {}, cpu = 1000) {
  const main = { name: 'main', process: { command: ['sleep', '1000'] }, resources: { cpu } }
  return { id, count, tasks: [{ ...main, stopDelay: `${stopMs}ms` }], ...more }
}

export function batch(id: string, count: number, priority = 50, cpu = 1000) {
  return job(id, count, { type: 'batch', priority }, cpu)
}

export function ask(agents: Agents, command: Command, at = 'a'): Reply {
  agents.ask(at, command)
  agents.advance(second)
  return agents.replies.at(-1)!.reply
}

export function turnOn(agents: Agents): void {
  assert.ok(ask(agents, { type: 'set-preemption', isOn: true, copies: null }).ok)
}

export function setQuota(agents: Agents, folder: string, quota: object | null): Reply {
  return ask(agents, { type: 'set-quota', folder, quota, copies: null })
}

export function submit(agents: Agents, spec: { [field: string]: unknown }, ms = 3 * second): void {
  agents.submit('a', spec)
  agents.advance(ms)
}

/** The allocations whose tasks run in truth, of a job or of a folder with its `/`. */
export function running(agents: Agents, of: string): { id: string; member: string }[] {
  const prefix = of.endsWith('/') ? of.replaceAll('/', '_') : `${of.replaceAll('/', '_')}.`
  const all = agents.tasks((id) => id).map((each) => each.split('@') as [string, string])
  return all.filter(([id]) => id.startsWith(prefix)).map(([id, member]) => ({ id, member }))
}

export function counts(agents: Agents, ...jobs: string[]): number[] {
  return jobs.map((each) => running(agents, each).length)
}

export function preempted(agents: Agents): string[] {
  const all = agents.core(agents.network.running()[0]!).view().allocations()
  return all.flatMap(({ body }) => (body.preemptedFor ? body.id : [])).sort()
}

export function watch(agents: Agents, ms: number, look: () => void): void {
  for (let passed = 0; passed < ms; passed += 100) {
    agents.advance(100)
    look()
  }
}

export function finish(agents: Agents, of: string, count: number): void {
  for (const { id, member } of running(agents, of).slice(0, count)) agents.exit(member, id, 0)
  agents.advance(3 * second)
}
