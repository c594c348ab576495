/** The jobs that the fuzzer's clients submit. */
import type { Node } from '../world/node.ts'

/** Resolves with whether two nodes have acknowledged it. */
export async function submit(node: Node, job: object, task: object = {}): Promise<boolean> {
  const spec = { tasks: [{ name: 'main', process: { command: ['serve'] }, ...task }], ...job }
  const reply = await node.request({
    type: 'submit-job',
    spec,
    mode: 'upsert',
    ifMatch: null,
    copies: 2,
  })
  if (!reply.ok && reply.problem.issues) throw new Error(JSON.stringify(reply.problem))
  return reply.ok
}

export async function deleteJob(node: Node, job: string): Promise<void> {
  await node.request({ type: 'delete-job', job, ifMatch: null, copies: null })
}
