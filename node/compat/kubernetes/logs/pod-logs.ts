/**
 * Copies the output of this node's tasks to where collectors such as Fluent Bit look for it. It does so only while a
 * container of the node mounts those directories, and removes the copies afterwards.
 */
import { createHash } from 'node:crypto'
import { readdir, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { stampAt } from '../../../../protocol/base/id.ts'
import type { AllocationView } from '../../../../protocol/contract/view.ts'
import { isEnded, type TaskStatus } from '../../../../protocol/records/allocation.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import type { Backend } from '../../../api/backend.ts'
import { makeLogDirectories } from '../../../tasks/runtime/docker/log-mounts.ts'
import type { TaskRef } from '../../../tasks/runtime/runtime.ts'
import type { OnError } from '../mount.ts'
import { documentsOf } from '../store/documents.ts'
import { instanceOf } from '../store/instances.ts'
import { State } from '../store/state.ts'
import { type ContainerNames, CriLog, directoryOfPod, type Run } from './cri-log.ts'

const retryMs = 5000
/** A collector has this long for the last lines of a pod. The logs also outlast the replacement of a collector. */
const afterEndMs = 60_000

interface Pod {
  readonly names: Omit<ContainerNames, 'container'>
  readonly isCollector: boolean
  readonly ended: AbortController
  /** By task. */
  readonly copies: Map<string, Promise<void>>
}

export class PodLogs {
  readonly #backend: Backend
  readonly #root: string
  readonly #onError: OnError
  /** By allocation. */
  readonly #pods = new Map<string, Pod>()
  #isTidy = false

  constructor(backend: Backend, root: string, onError: OnError) {
    this.#backend = backend
    this.#root = root
    this.#onError = onError
  }

  async stop(): Promise<void> {
    for (const pod of this.#pods.values()) await end(pod)
  }

  /** Resolves with whether the node has a collector. */
  async reconcile(): Promise<boolean> {
    await documentsOf(this.#backend).catchUp(this.#backend.view())
    const present = this.#notePods(new State(this.#backend, documentsOf(this.#backend), []))
    const isWanted = [...present.keys()].some((id) => this.#pods.get(id)!.isCollector)
    for (const [id, pod] of this.#pods) {
      const isGone = !present.has(id) || (!isWanted && pod.copies.size > 0)
      if (!isGone) continue
      this.#pods.delete(id)
      this.#isTidy &&= pod.copies.size === 0
      await end(pod)
    }
    if (!this.#isTidy) await this.#tidy(isWanted)
    for (const [allocation, { body }] of isWanted ? present : []) {
      const pod = this.#pods.get(allocation)!
      for (const { name: task, startedAt } of body.tasks)
        if (startedAt !== null && !pod.copies.has(task))
          pod.copies.set(task, this.#copy({ allocation, task }, pod))
    }
    return isWanted
  }

  /** Returns the allocations that run or have just ended. */
  #notePods(state: State): Map<string, AllocationView> {
    const present = new Map<string, AllocationView>()
    for (const each of state.view.allocations({ member: this.#backend.self })) {
      const { id } = each.body
      const changed = state.stampOf(kinds.allocation.key(each.member, id))
      if (isEnded(each.body.state) && changed < stampAt(state.now - afterEndMs)) continue
      const pod = this.#pods.get(id) ?? podOf(state, each)
      if (pod === undefined) continue
      this.#pods.set(id, pod)
      present.set(id, each)
    }
    return present
  }

  /** Removes the files of pods that are gone, and the links that lead nowhere. */
  async #tidy(isWanted: boolean): Promise<void> {
    await makeLogDirectories(this.#root)
    const [pods, links] = [join(this.#root, 'pods'), join(this.#root, 'containers')]
    const kept = new Set([...this.#pods.values()].map(({ names }) => directoryOfPod(names)))
    for (const name of await readdir(pods))
      if (!isWanted || !kept.has(name)) await rm(join(pods, name), { recursive: true, force: true })
    for (const name of await readdir(links))
      await stat(join(links, name)).catch(() => rm(join(links, name), { force: true }))
    this.#isTidy = true
  }

  /** Never rejects. It tries again while the task may write more, as after a restart of the engine. */
  async #copy(ref: TaskRef, { names, ended: { signal } }: Pod): Promise<void> {
    const log = new CriLog(this.#root, { ...names, container: ref.task })
    const bodyOf = () => this.#backend.view().allocation(ref.allocation)?.body
    const isOver = (): boolean => isEnded(bodyOf()?.state ?? 'complete') || isDone(taskOf())
    const taskOf = () => bodyOf()?.tasks.find(({ name }) => name === ref.task)
    let run = runOf(ref, taskOf())
    for (let isLast = false; !isLast && !signal.aborted;) {
      isLast = isOver()
      try {
        const since = await log.resume()
        await log.append([], run)
        const options = {
          stream: 'both',
          follow: true,
          tail: undefined,
          since,
          isOver,
          signal,
        } as const
        for await (const lines of this.#backend.logs(ref, options)) {
          const task = taskOf()
          if (task?.state === 'running' && task.restarts !== run.restarts) {
            run = runOf(ref, task)
            this.#isTidy = false
          }
          await log.append(lines, run)
        }
        if (isOver()) return
      } catch (error) {
        // The runtime has no log of a container that it has removed, and a full disk is reported elsewhere.
        if (!(error instanceof Error && 'code' in error)) this.#onError(error, 'writing pod logs')
      }
      if (!isLast) await sleep(retryMs, undefined, { signal, ref: false }).catch(() => undefined)
    }
  }
}

function podOf(state: State, allocation: AllocationView): Pod | undefined {
  const found = instanceOf(state, undefined, allocation)
  if (found === undefined) return undefined
  return {
    names: { namespace: found.namespace, pod: found.name, uid: found.uid },
    isCollector: found.job.tasks.some(({ docker }) => docker?.logMounts !== undefined),
    ended: new AbortController(),
    copies: new Map(),
  }
}

async function end({ ended, copies }: Pod): Promise<void> {
  ended.abort()
  await Promise.all(copies.values())
}

/** An init container stays ended while its pod runs. */
function isDone(task: TaskStatus | undefined): boolean {
  return (
    task === undefined || (task.state === 'exited' && task.exitCode === 0 && task.role === 'init')
  )
}

/** A process has no container, so it gets an id of the same form. */
function runOf({ allocation, task: name }: TaskRef, task: TaskStatus | undefined): Run {
  const { restarts = 0, containerId = null } = task ?? {}
  const madeUp = createHash('sha256').update(`${allocation} ${name} ${restarts}`).digest('hex')
  return { restarts, id: /^[0-9a-f]{64}$/.test(containerId ?? '') ? containerId! : madeUp }
}
