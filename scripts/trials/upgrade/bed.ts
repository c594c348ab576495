/** What the stories of the trial of upgrades do with their machines, and what they expect of them all the time. */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import type { Allocation } from '../../../node/api/allocations.ts'
import type { Cluster } from '../../../node/api/cluster.ts'
import { until } from '../../cluster/cluster.ts'
import { machineScript } from '../install/bed.ts'

export const machines = [1, 2, 3, 4]

interface Load {
  readonly fresh: number
  readonly kept: number
  readonly submitted: number
  readonly elsewhere: number
  readonly failures: readonly string[]
}

/** Each command finds the `starling` of the earlier commit if no other is installed, and has the API's token. */
const preamble = `set -eo pipefail; cd /trial/upgrade
  export PATH=/usr/local/bin:$PATH:/trial/upgrade/before/bin STARLING_TOKEN=$(cat /root/token 2>/dev/null)
  api() { curl --silent --fail -H "Authorization: Bearer $STARLING_TOKEN" "http://127.0.0.1:4600$1"; }`

export class UpgradeBed {
  readonly #directory: string
  #tasks: string[] = []
  #failuresKnown = 0

  constructor(directory: string) {
    this.#directory = directory
  }

  attempt(machine: number, script: string) {
    const words = [
      'enter',
      `${this.#directory}/m${machine}`,
      'bash',
      '-c',
      `${preamble}\n${script}`,
    ]
    return spawnSync(machineScript, words, { encoding: 'utf8', maxBuffer: 2 ** 26 })
  }

  /** Returns what the script prints. Throws if it fails. */
  on(machine: number, script: string): string {
    const { status, stdout, stderr } = this.attempt(machine, script)
    if (status !== 0) throw new Error(`m${machine}: ${script}\n${stdout}${stderr}`)
    return stdout
  }

  get<T>(machine: number, path: string): T {
    return JSON.parse(this.on(machine, `api '${path}'`)) as T
  }

  /** Waits until the agents have these versions, see each other, and hold the same records. */
  async agree(versions: readonly string[]): Promise<void> {
    const isSo = () => {
      const answers = machines.map((machine) => this.attempt(machine, 'api /v1/cluster'))
      if (answers.some(({ status }) => status !== 0)) return false
      const all = answers.map(({ stdout }) => JSON.parse(stdout) as Cluster)
      const isWhole = ({ members, digest, version }: Cluster, i: number) =>
        members.alive === machines.length && digest === all[0]!.digest && version === versions[i]
      return all.every(isWhole)
    }
    await until(isSo, `the agents agree, with ${versions.join(', ')}`, 180_000)
  }

  /** From now on these tasks have to stay as they are. */
  rememberTasks(): void {
    this.#tasks = this.#findTasks()
    assert.equal(this.#tasks.length, machines.length + 1)
  }

  /** An allocation that has ended stays in the list, so one that was replaced for a moment shows, too. */
  #findTasks(): string[] {
    return ['site', 'web']
      .flatMap((job) => this.get<{ items: Allocation[] }>(1, `/v1/allocations?job=${job}`).items)
      .map(({ id, state, tasks }) => `${id} ${state} pid ${tasks[0]?.pid} ${tasks[0]?.restarts}`)
  }

  /** If an agent was killed, a request to its API may have broken off. Those to services must not, even then. */
  expectUnnoticed(what: string, { wasKilled = false } = {}): void {
    assert.deepEqual(this.#findTasks(), this.#tasks)
    const load = JSON.parse(this.on(1, 'cat /root/load.json')) as Load
    const added = load.failures.slice(this.#failuresKnown)
    this.#failuresKnown = load.failures.length
    const isExcused = (failure: string) => wasKilled && failure.includes('submitted')
    assert.deepEqual(
      added.filter((each) => !isExcused(each)),
      [],
    )
    const { fresh, kept, submitted, elsewhere } = load
    const requests = `${fresh + kept} requests to the service, ${submitted} jobs submitted`
    const others = `${elsewhere} times to the next agent, ${load.failures.length} broke off`
    process.stdout.write(`ok   ${what} (so far ${requests}, ${others})\n`)
  }

  /** Ends the load, and looks on each machine for each job that an agent has acknowledged. */
  async expectAllJobs(): Promise<void> {
    const { submitted } = JSON.parse(this.on(1, 'systemctl stop load; cat /root/load.json')) as Load
    const ids = Array.from({ length: submitted }, (_, i) => `load/j${i}`)
    const hasAll = (machine: number) => {
      const listed = this.on(machine, 'starling jobs --json')
      return ids.every((id) => listed.includes(`"${id}"`))
    }
    await until(() => machines.every(hasAll), 'each agent has all jobs', 60_000)
    process.stdout.write(`ok   each agent has all ${submitted} jobs that were acknowledged\n`)
  }
}
