/**
 * Tasks that were stored in format 1 keep its rules: every variable of the task's environment is filled into every
 * argument, and `{starling.…}` is plain text.
 *
 * A job's record does not say which release wrote it. So the migration lists these tasks, each by a fingerprint of its
 * commands and its `env`, and the agent writes one empty document for each. That way new nodes and backups have the
 * list, too. Rejected: to rewrite the jobs. A node that was down for long would overwrite later changes.
 */
import { createHash } from 'node:crypto'
import type { JobId } from '../../../protocol/base/id.ts'
import type { Command, Reply } from '../../../protocol/contract/request.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { linesOf } from '../../../protocol/placement/job/arguments.ts'
import type { TaskSpec } from '../../../protocol/records/job/task.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import { Controller, type Result } from '../../base/controller/controller.ts'

type Documents = Pick<ClusterView, 'newestDot'>

const retryMs = 1000
const documentsPerWrite = 16

export const format1Prefix = 'format-1:'

const documentOf = (fingerprint: string): string => format1Prefix + fingerprint

function textsThatMatter(task: TaskSpec): unknown[] {
  const env = Object.entries(task.env).sort(([a], [b]) => (a < b ? -1 : 1))
  return [linesOf(task).flat(), task.docker?.directory ?? null, env]
}

/** Whether the two formats could start the task in different ways. */
export function dependsOnFormat(task: TaskSpec): boolean {
  const commands = JSON.stringify([linesOf(task), task.docker?.directory])
  return commands.includes('$') || /\{\s*starling/i.test(JSON.stringify(task))
}

export function fingerprintOf(job: JobId, task: TaskSpec): string {
  const text = JSON.stringify([job, task.name, textsThatMatter(task)])
  return createHash('sha256').update(text).digest('hex').slice(0, 32)
}

function isShared(view: Documents, fingerprint: string): boolean {
  return view.newestDot(kinds.document.key(documentOf(fingerprint))) !== undefined
}

/** `listed` are the fingerprints that this node's own migration has found. */
export function isOfFormat1(
  view: Documents,
  job: JobId,
  task: TaskSpec,
  listed: ReadonlySet<string> = new Set(),
): boolean {
  if (!dependsOnFormat(task)) return false
  const fingerprint = fingerprintOf(job, task)
  return listed.has(fingerprint) || isShared(view, fingerprint)
}

export interface Format1TasksInit {
  readonly listed: readonly string[]
  readonly view: () => Documents
  readonly request: (command: Command) => Promise<Reply>
}

/** Tells the cluster what this node's migration has found, and then stops. */
export class Format1Tasks {
  readonly controller = new Controller({
    name: 'format-1-tasks',
    isNeeded: () => this.#listed.size > 0,
    startDelayMs: retryMs,
    reconcile: () => this.#reconcile(),
  })
  readonly #init: Format1TasksInit
  readonly #listed: ReadonlySet<string>

  constructor(init: Format1TasksInit) {
    this.#init = init
    this.#listed = new Set(init.listed)
  }

  has(job: JobId, task: TaskSpec): boolean {
    return isOfFormat1(this.#init.view(), job, task, this.#listed)
  }

  async #reconcile(): Promise<Result> {
    const { listed, view, request } = this.#init
    const missing = listed.filter((fingerprint) => !isShared(view(), fingerprint))
    if (missing.length === 0) return
    const documents = missing
      .slice(0, documentsPerWrite)
      .map((fingerprint) => ({ name: documentOf(fingerprint), body: { text: '' } }))
    await request({ type: 'write-together', documents, steps: [], copies: 1 })
    return { requeueAfterMs: retryMs }
  }
}
