/**
 * Lets each task ask an agent about the cluster. It gets the URL of an API that it can reach, and a token that ends
 * with it. With the token it may read nodes, and the services and jobs of its folder, but no environment. It may change
 * nothing.
 */
import type { AllocationId, JobId, MemberId } from '../../../protocol/base/id.ts'
import type { Seal } from '../../../protocol/base/seal.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { isEnded } from '../../../protocol/records/allocation.ts'
import { accountsOf } from '../../cluster/identity/account-bundle.ts'
import { isLoopback, isSameToken } from '../../http/auth.ts'
import type { TaskStart } from '../../tasks/runtime/runtime.ts'
import { tokenVariable } from '../../tasks/runtime/secret-variables.ts'
import { executorVariables, isExecutor } from './executor-variables.ts'
import { derivedTaskToken, isSignedTaskToken, taskNamedBy, taskToken } from './task-token.ts'
import type { TokenGrace } from './token-grace.ts'

export interface TaskAccessInit {
  readonly seal: Seal
  readonly grace?: TokenGrace
  /** Returns the keys of the cluster whose tokens count. */
  readonly keys: () => readonly Uint8Array[]
  readonly isRevoked: (member: MemberId) => boolean
  readonly view: () => Pick<ClusterView, 'allocation' | 'listedAllocation'>
  /** The URL at which other machines, or programs of this one, reach the API. */
  readonly api: () => string
  /** The address of the API among those of services. Undefined if this machine does not serve them. */
  readonly apiAddress: () => string | undefined
}

export class TaskAccess {
  readonly #init: TaskAccessInit

  constructor(init: TaskAccessInit) {
    this.#init = init
  }

  get grace(): TokenGrace | undefined {
    return this.#init.grace
  }

  /** What the task finds in its environment. Nothing if it can reach no API. */
  variablesOf(task: TaskStart): { readonly [variable: string]: string } {
    const url = this.#urlFor(task)
    if (url === undefined) return {}
    const token = taskToken(this.#init.seal, task)
    // The agent has to see whose connection it is, so an executor goes past the proxy of services if it can.
    const direct = hasOwnNetwork(task) ? url : this.#init.api()
    const ofExecutor = isExecutor(task.spec) && executorVariables(direct, token)
    return { STARLING_API: url, [tokenVariable]: token, ...ofExecutor }
  }

  /** Where clients of Kubernetes look for its API. Only a task with a service account is told. */
  clusterVariablesOf(task: TaskStart): { readonly [variable: string]: string } {
    const url = accountsOf(task.job, [task.spec]).length > 0 ? this.#urlFor(task) : undefined
    if (url === undefined) return {}
    const port = new URL(url).port || '443'
    const ports = { KUBERNETES_SERVICE_PORT: port, KUBERNETES_SERVICE_PORT_HTTPS: port }
    return { KUBERNETES_SERVICE_HOST: hostIn(url), ...ports }
  }

  /** Returns the job of the task that has this token, or undefined if there is none or it has ended. */
  jobOfTask(token: string): JobId | undefined {
    const task = taskNamedBy(token)
    const found = task && this.#findRunning(task.allocation)
    if (found === undefined) return undefined
    const { seal, keys, isRevoked } = this.#init
    const isRight =
      isSignedTaskToken(seal, token, found.member) ||
      keys().some((key) => isSameToken(token, derivedTaskToken(key, task!)))
    return isRight && !isRevoked(found.member) ? found.job : undefined
  }

  /** With shards, the hosts' lists name the signer. So a token is checked without a subscription. */
  #findRunning(id: AllocationId): { member: MemberId; job: JobId } | undefined {
    const view = this.#init.view()
    const found = view.allocation(id)
    if (found === undefined) return view.listedAllocation(id)
    const runs = found.state === 'lost' ? this.grace?.covers(found) : !isEnded(found.state)
    return runs ? { member: found.member, job: found.body.job } : undefined
  }

  /** A container with a network of its own cannot reach the loopback of its machine. */
  #urlFor({ spec, mesh }: TaskStart): string | undefined {
    if (spec.docker?.network === 'none') return undefined
    const address = this.#init.apiAddress()
    if (address !== undefined) return `http://${address}`
    const url = this.#init.api()
    return hasOwnNetwork({ spec, mesh }) && isLoopback(hostIn(url)) ? undefined : url
  }
}

function hasOwnNetwork({ spec, mesh }: Pick<TaskStart, 'spec' | 'mesh'>): boolean {
  if (mesh?.address !== undefined) return true
  return spec.docker !== undefined && spec.docker.network !== 'host'
}

function hostIn(url: string): string {
  return new URL(url).hostname.replace(/^\[|\]$/g, '')
}
