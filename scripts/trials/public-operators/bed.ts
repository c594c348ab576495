/** Three machines with the mesh, and the clients that install an operator. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { run as starling } from '../../testbed/client/command-line.ts'
import { whyNoEngine } from '../../testbed/docker-engine.ts'
import { kubernetesProgram, whyNoKubernetesPrograms } from '../../testbed/kubernetes-programs.ts'
import { whyNoNetBed } from '../../testbed/netbed.ts'
import { logs, ServicesBed, say } from '../services/bed.ts'

export const patienceMs = 600_000

export class OperatorBed extends ServicesBed {
  override async start(): Promise<void> {
    await super.start()
    const token = (await starling(`token --key ${this.cluster.keyFile}`, {})).out.trim()
    const env = { STARLING_API: this.cluster.agents[0]!.api, STARLING_TOKEN: token }
    writeFileSync(this.#kubeconfig, (await starling('kubeconfig --direct', env)).out)
    await this.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } })
  }

  get #kubeconfig(): string {
    return join(this.cluster.directory, 'kubeconfig')
  }

  /** Runs kubectl or helm on the first machine. */
  client(program: string, words: readonly string[], input = ''): Promise<string> {
    const env = { ...process.env, KUBECONFIG: this.#kubeconfig, HOME: this.cluster.directory }
    return this.outputOn(0, [kubernetesProgram(program), ...words], {
      env,
      input,
      timeout: patienceMs,
    })
  }
}

export async function withOperatorBed(
  flags: readonly string[],
  trial: (bed: OperatorBed) => Promise<void>,
): Promise<boolean> {
  const obstacle = whyNoNetBed() ?? whyNoEngine() ?? whyNoKubernetesPrograms()
  if (obstacle !== undefined) throw new Error(obstacle)
  const bed = new OperatorBed(flags)
  try {
    await bed.start()
    await trial(bed)
    return true
  } catch (error) {
    say(`FAILED: ${(error as Error).message}`)
    return false
  } finally {
    await bed.stop()
    say(`The logs are in ${logs}`)
  }
}
