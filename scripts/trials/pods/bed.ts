/** Three machines, each with a network, an engine and an agent of its own, and a real kubectl that talks to them. */

import { execFile } from 'node:child_process'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { untilAnswer } from '../../cluster/wait.ts'
import { image } from '../../testbed/docker-engine.ts'
import { TestBed } from '../../testbed/test-bed.ts'

const run = promisify(execFile)
const machines = 3
/** It only ends a trial that hangs. */
const patienceSeconds = 600

/** Busybox, and stand-in.go as its program. */
export const standIn = 'local/stand-in:1'

/** What the trial asks of a cluster. */
export interface Kubectl {
  /** Resolves with what kubectl has printed. The words are split at blanks, and `more` are not. */
  say(words: string, ...more: string[]): Promise<string>
  /** Resolves with the warnings. */
  apply(...objects: object[]): Promise<string>
  /** Runs a script in a container. `pod` may have more words, such as `-c main`. */
  inside(pod: string, script: string): Promise<string>
  /** Gives each machine the stand-in under this name. `env` is what the real image has built in. */
  addImage(name: string, env: readonly string[]): Promise<void>
  /** Resolves with the answer that the first machine gets from a URL. */
  fetch(url: string): Promise<string>
  /** A directory that all machines have. */
  readonly directory: string
}

export const patience = `--timeout=${patienceSeconds}s`

/** A question that fails, as while a pod is replaced, is asked again. */
export async function eventually(
  what: string,
  ask: () => Promise<string>,
  wanted: RegExp,
): Promise<void> {
  const answer = () => ask().catch((error: Error) => `failed: ${error.message}`)
  await untilAnswer(answer, (text) => wanted.test(text), what, patienceSeconds * 1000, 2000)
}

export class Bed extends TestBed implements Kubectl {
  readonly directory = this.cluster.directory

  constructor() {
    const flags = ['--names', 'auto', '--host-paths', tmpdir(), '--unsafe-sub-paths', 'allow']
    super({ agents: machines, runtime: 'docker', flags, engineOf: () => ({}) })
  }

  override async start(): Promise<void> {
    const source = new URL('./stand-in.go', import.meta.url).pathname
    const program = join(this.directory, 'stand-in')
    await run('go', ['build', '-o', program, source], { env: { ...process.env, CGO_ENABLED: '0' } })
    for (let i = 0; i < machines; i++) {
      // The shell would run its own wget in place of one in its PATH, so scripts call it fetch.
      const links = 'ln -sf stand-in /bin/wget; ln -s stand-in /bin/fetch'
      await this.docker(i, 'run', '--name', 'mould', image, 'sh', '-c', links)
      await this.docker(i, 'cp', program, 'mould:/bin/stand-in')
    }
    await this.addImage(standIn, ['PORT=8080'])
    await super.start()
  }

  async addImage(name: string, env: readonly string[]): Promise<void> {
    const changes = ['CMD ["/bin/stand-in"]', ...env.map((each) => `ENV ${each}`)]
    const flags = changes.flatMap((change) => ['--change', change])
    await Promise.all(this.engines.map((_, i) => this.docker(i, 'commit', ...flags, 'mould', name)))
  }

  async say(words: string, ...more: string[]): Promise<string> {
    return (await this.#kubectl([...words.split(' '), ...more])).stdout.trim()
  }

  async apply(...items: object[]): Promise<string> {
    const list = JSON.stringify({ apiVersion: 'v1', kind: 'List', items })
    return (await this.#kubectl(['apply', '-f', '-'], list)).stderr
  }

  inside(pod: string, script: string): Promise<string> {
    return this.say(`exec ${pod} -- sh -c`, script)
  }

  async fetch(url: string): Promise<string> {
    return (await this.outputOn(0, ['curl', '--silent', '--noproxy', '*', url])).trim()
  }

  #kubectl(words: readonly string[], input = '') {
    const flags = [
      '--server',
      this.cluster.agents[0]!.api,
      '--cache-dir',
      join(this.directory, 'cache'),
    ]
    const running = run('kubectl', [...flags, ...words], {
      env: { ...process.env, KUBECONFIG: '/dev/null' },
    })
    running.child.stdin!.on('error', () => undefined).end(input)
    return running
  }
}
