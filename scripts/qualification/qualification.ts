/** Runs the parts of a release qualification, and keeps every attempt with its log under the commit that it ran on. */

import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, existsSync, mkdirSync, openSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { writeWholeFile } from '../../node/base/whole-file.ts'

export interface Part {
  readonly name: string
  readonly command: readonly string[]
}

export interface Attempt {
  readonly commit: string
  readonly hasPassed: boolean
  readonly seconds: number
  readonly log: string
}

export class QualificationError extends Error {}

/** `timeout` gives a part its own process group, and forwards signals to all of it. */
const timeLimit = ['--kill-after=2m', '4h']
/** These would make a part check less, or check an old build. */
const ignoredVariables = [
  'ONLY',
  'REUSE',
  'REWRITE',
  'SEEDS',
  'ROUNDS',
  'MACHINES',
  'MEMBERS',
  'RATE',
]

export class Qualification {
  readonly commit: string
  readonly #checkout: string
  /** The commits whose results count, newest first. */
  readonly #commits: readonly string[]

  constructor(checkout: string, since = 'HEAD') {
    this.#checkout = checkout
    const history = this.#git('rev-list', '--first-parent', 'HEAD').split('\n')
    const oldest = this.#git('rev-parse', '--verify', '--end-of-options', `${since}^{commit}`)
    if (!history.includes(oldest)) throw new QualificationError(`${since} is no ancestor of HEAD`)
    this.commit = history[0]!
    this.#commits = history.slice(0, history.indexOf(oldest) + 1)
  }

  /** Returns those of the newest commit that has any. The last one decides. */
  attemptsOf(part: Part): Attempt[] {
    return (
      this.#commits.map((commit) => this.#read(commit, part)).find(({ length }) => length > 0) ?? []
    )
  }

  hasPassed(part: Part): boolean {
    return this.attemptsOf(part).at(-1)?.hasPassed ?? false
  }

  /** An interrupted part leaves no result. */
  async run(part: Part, signal?: AbortSignal): Promise<void> {
    this.#requireUnchanged()
    const { commit } = this
    const earlier = this.#read(commit, part)
    const file = this.#fileOf(commit, part)
    const log = join(dirname(file), `${earlier.length + 1}.log`)
    mkdirSync(dirname(file), { recursive: true })
    const beganAt = performance.now()
    const hasPassed = await this.#execute(part, log, signal)
    if (signal?.aborted) return
    this.#requireUnchanged()
    const seconds = Math.round((performance.now() - beganAt) / 1000)
    await writeWholeFile(file, JSON.stringify([...earlier, { commit, hasPassed, seconds, log }]))
  }

  async #execute({ command }: Part, log: string, signal?: AbortSignal): Promise<boolean> {
    const env = { ...process.env }
    for (const name of ignoredVariables) delete env[name]
    const output = openSync(log, 'w')
    const child = spawn('timeout', [...timeLimit, ...command], {
      cwd: this.#checkout,
      env,
      stdio: ['ignore', output, output],
    })
    closeSync(output)
    const stop = (): boolean => child.kill()
    signal?.addEventListener('abort', stop)
    const [code] = await once(child, 'exit')
    signal?.removeEventListener('abort', stop)
    return code === 0
  }

  #requireUnchanged(): void {
    if (this.#git('rev-parse', 'HEAD') !== this.commit || this.#git('status', '--porcelain') !== '')
      throw new QualificationError(`the checkout differs from commit ${this.commit.slice(0, 8)}`)
  }

  #read(commit: string, part: Part): Attempt[] {
    const file = this.#fileOf(commit, part)
    return existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : []
  }

  #fileOf(commit: string, { name }: Part): string {
    return join(this.#checkout, '.starling/qualification', commit, name, 'attempts.json')
  }

  #git(...words: string[]): string {
    try {
      return execFileSync('git', words, {
        cwd: this.#checkout,
        encoding: 'utf8',
        stdio: 'pipe',
      }).trim()
    } catch (cause) {
      throw new QualificationError((cause as Error).message.trim(), { cause })
    }
  }
}
