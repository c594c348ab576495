/** Plays the users: each job is submitted, scaled or edited once, and deleted, each time at another agent. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Random } from '../../protocol/base/random.ts'
import { type Acknowledged, Ledger } from '../../sim/workload/ledger.ts'
import type { LocalAgent } from '../cluster/cluster.ts'
import type { Bed } from './bed.ts'
import { strictPrefix, taskResources, taskSpec } from './tasks.ts'

export class Users {
  /** Has the writes with two copies, since a fault may destroy one. */
  readonly ledger = new Ledger()
  readonly #bed: Bed
  readonly #random: Random
  /** Jobs that may exist, the oldest first. */
  readonly #jobs: string[] = []
  readonly #edited = new Set<string>()
  readonly #undeleted = new Set<string>()
  #named = 0

  constructor(bed: Bed, random: Random) {
    this.#bed = bed
    this.#random = random
  }

  /** These run through the whole soak. */
  async begin(): Promise<void> {
    await this.#submit('steady', 2)
    await this.#submit(`${strictPrefix}one`, 1, { singleton: true })
    if (this.#bed.hasEngine) await this.#submit(`${strictPrefix}container`, 1, { singleton: true })
  }

  async play(isOver: () => boolean): Promise<void> {
    while (!isOver()) {
      const isContainer = this.#bed.hasEngine && this.#random.chance(1, 4)
      const job = `${isContainer ? 'container' : 'job'}-${this.#named++}`
      this.#jobs.push(job)
      if (await this.#submit(job, 1)) await this.#change(job)
      // So many jobs of up to two tasks leave room for the steady ones.
      if (this.#jobs.length < this.#bed.agents.length) continue
      const oldest = this.#jobs.shift()!
      if (!(await this.#delete(oldest)) && !(await this.#delete(oldest)))
        this.#undeleted.add(oldest)
    }
  }

  /** Tries again the deletions that a fault has kept from being acknowledged. Returns the jobs that are left. */
  async tidy(): Promise<string[]> {
    for (const job of this.#undeleted)
      if ((await this.#isUnknownToAll(job)) || (await this.#delete(job)))
        this.#undeleted.delete(job)
    return [...this.#undeleted]
  }

  async #change(job: string): Promise<void> {
    if (this.#random.chance(1, 2)) {
      const scale = { count: 2 }
      if (await this.#ask(job, 'scale-job', ['POST', `/v1/jobs/${job}/scale`, scale]))
        this.ledger.wanted.set(job, 2)
      return
    }
    this.#edited.add(job)
    await this.#submit(job, 1, {}, { ...taskResources, memory: 17 })
  }

  async #submit(
    job: string,
    count: number,
    more = {},
    resources = taskResources,
  ): Promise<boolean> {
    const tasks = [taskSpec(job.includes('container'), resources)]
    const spec = { id: job, count, tasks, ...more, update: { minHealthyTime: '1s' } }
    const isKept = await this.#ask(job, 'submit-job', ['POST', '/v1/jobs', spec])
    if (isKept) this.ledger.wanted.set(job, count)
    return isKept
  }

  #delete(job: string): Promise<boolean> {
    this.ledger.deletes.add(job)
    return this.#ask(job, 'delete-job', ['DELETE', `/v1/jobs/${job}`])
  }

  async #isUnknownToAll(job: string): Promise<boolean> {
    const statusAt = async (agent: LocalAgent) => {
      const answer = await agent.request('GET', `/v1/jobs/${job}`)
      await answer.arrayBuffer()
      return answer.status
    }
    return (await Promise.all(this.#bed.agents.map(statusAt))).every((status) => status === 404)
  }

  /** Returns whether the write was acknowledged with two copies. */
  async #ask(
    job: string,
    type: Acknowledged['type'],
    request: [string, string, unknown?],
  ): Promise<boolean> {
    await sleep(this.#random.below(1500))
    const { agents, absent } = this.#bed
    const agent = this.#random.pick(agents.filter((each) => !absent.has(each)))!
    const answer = await agent
      .request(...request)
      .then((response) => response.json() as Promise<{ copies?: number; status?: unknown }>)
      .catch(() => undefined)
    const copies = typeof answer?.status === 'number' ? 0 : (answer?.copies ?? 0)
    if (copies < 2) this.ledger.refused++
    // An edit that the deleting agent has not heard of may win against the deletion, which breaks no promise.
    else if (type !== 'delete-job' || !this.#edited.has(job))
      this.ledger.acknowledged.push({ job, type, atUs: 0, copies })
    return copies >= 2
  }
}
