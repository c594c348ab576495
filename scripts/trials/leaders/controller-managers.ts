/**
 * Two kube-controller-managers that share a Lease. One leads from the line in its log that says so until its process
 * ends, which is how it gives up a lease. It is then started again, as a kubelet would do.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fromConda } from '../clients/bed.ts'
import { candidates, type LeaderBed, terminate } from './bed.ts'
import { type Pair, Terms } from './terms.ts'

/** A leader gives up 7 s after its last renewal, and the other one waits for 10 s. So the rules allow no overlap. */
const election = [
  '--leader-elect-lease-duration=10s',
  '--leader-elect-renew-deadline=6s',
  '--leader-elect-retry-period=1s',
]

export class ControllerManagers implements Pair {
  readonly name = 'kube-controller-manager'
  readonly terms = new Terms()
  readonly leaseMs = 10_000
  readonly #program = join(fromConda('kubernetes-server', '1.34.3'), this.name)
  readonly #bed: LeaderBed
  readonly #children: ChildProcess[] = []
  readonly #campaigning = new Set<number>()
  #isStopped = false

  constructor(bed: LeaderBed) {
    this.#bed = bed
  }

  async start(): Promise<void> {
    const kubeconfigs = await this.#bed.kubeconfigs('controllers')
    for (const index of candidates) this.#run(index, kubeconfigs[index]!)
  }

  async isSettled(): Promise<boolean> {
    return this.terms.leaders.length === 1 && this.#campaigning.size === candidates.length
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await Promise.all(this.#children.map(terminate))
  }

  #run(index: number, kubeconfig: string): void {
    if (this.#isStopped) return
    const [enter, ...machine] = this.#bed.network.options.wrap(index)
    const flags = [
      `--kubeconfig=${kubeconfig}`,
      '--secure-port=0',
      '--controllers=ttl-after-finished-controller',
    ]
    const child = spawn(enter!, [...machine, this.#program, ...flags, ...election], {
      env: { PATH: process.env.PATH },
      stdio: ['ignore', 'ignore', 'pipe'],
    })
    this.#children[index] = child
    const lead = (): void => this.terms.leads(index, performance.now(), performance.now())
    createInterface(child.stderr).on('line', (line) => {
      appendFileSync(join(this.#bed.logs, `controllers-${index + 1}.log`), `${line}\n`)
      if (/attempting to acquire leader lease/i.test(line)) this.#campaigning.add(index)
      if (/successfully acquired lease/i.test(line)) lead()
    })
    child.once('close', () => {
      if (this.terms.leaders.includes(index)) lead()
      this.terms.end(index)
      this.#campaigning.delete(index)
      setTimeout(() => this.#run(index, kubeconfig), 1000)
    })
  }
}
