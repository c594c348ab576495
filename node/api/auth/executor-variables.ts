/** What an executor of Mesos finds in its environment that only its agent knows. */
import type { TaskSpec } from '../../../protocol/records/job/task.ts'
import { executorTokenVariable } from '../../tasks/runtime/secret-variables.ts'

/** The door for Mesos gives this variable only to the jobs of executors, so it tells them from tasks. */
export const executorMark = 'MESOS_SUBSCRIPTION_BACKOFF_MAX'

export function isExecutor({ env }: Pick<TaskSpec, 'env'>): boolean {
  return Object.hasOwn(env, executorMark)
}

/** `api` is the URL at which the executor reaches the agent of its node. */
export function executorVariables(api: string, token: string): { [variable: string]: string } {
  const { hostname, port } = new URL(api)
  const endpoint = `${hostname}:${port || 80}`
  return {
    MESOS_AGENT_ENDPOINT: endpoint,
    MESOS_SLAVE_PID: `slave(1)@${endpoint}`,
    [executorTokenVariable]: token,
  }
}
