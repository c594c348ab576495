/** The built-in proxy for HTTP. */
import type { Meters } from '../../autoscale/traffic/meters.ts'
import { type Certificates, Front } from '../proxy/front.ts'
import { loadParser } from '../proxy/http1-upstream.ts'
import { Router } from '../proxy/router.ts'
import { type Engine, ingressUser, type ToWorker, type WorkerOptions } from './messages.ts'

export class BuiltIn implements Engine {
  readonly #options: WorkerOptions
  readonly #router: Router
  readonly #front = new Front((exchange) => this.#router.serve(exchange))
  #certificates: Certificates | undefined

  constructor(options: WorkerOptions, log: (lines: string) => void, meters: Meters) {
    const { https, logs, trustedProxies } = options
    this.#options = options
    this.#router = new Router({
      tlsPort: https?.port ?? 443,
      log: logs ? log : undefined,
      meters,
      trustedProxies,
    })
  }

  async update({ table, users, certificates, thumbprint }: Required<ToWorker>): Promise<string[]> {
    const isFirst = this.#certificates === undefined
    this.#router.access.users = users
    this.#router.update(table, thumbprint)
    if (certificates !== this.#certificates) this.#front.setCertificates(certificates)
    this.#certificates = certificates
    if (isFirst) await this.#front.listen(this.#options.http, this.#options.https)
    if (process.getuid?.() === 0) await loadParser().then(giveUpRoot)
    return []
  }

  drain(): Promise<void> {
    return this.#front.drain()
  }
}

function giveUpRoot(): void {
  try {
    process.setgroups!([])
    process.setgid!(ingressUser)
    process.setuid!(ingressUser)
  } catch (error) {
    throw new Error(
      `it cannot switch to the user ${ingressUser} (${(error as Error).message}): run the agent without root`,
    )
  }
}
