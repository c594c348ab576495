/** Puts the agent's part of autoscaling beside its API: it begins with the core, and ends with the API. */
import type { Backend } from '../../api/backend.ts'
import type { Api } from '../../api/server.ts'
import type { Logger } from '../../base/logger.ts'
import type { Driver } from '../../cluster/driver.ts'
import type { Route } from '../../http/route.ts'
import type { Secrets } from '../../tasks/secrets/secrets.ts'
import { readPoolsFile } from '../pools/config.ts'
import { NodeScaler } from '../pools/node-scaler.ts'
import { poolRoutes } from '../pools/routes.ts'
import { LoadReporter } from './load-reporter.ts'
import { autoscaleRoute } from './routes.ts'
import type { Traffic } from './traffic/meters.ts'

export interface AutoscaleParts {
  readonly settings: { readonly pools: string | undefined }
  readonly driver: Pick<Driver, 'tell'>
  readonly secrets: Pick<Secrets, 'valueOf'>
  readonly names: { onTraffic: ((traffic: Traffic) => void) | undefined }
  readonly begun: Promise<void>
}

export class AutoscaleMount {
  readonly routes: readonly Route[]
  readonly #parts: AutoscaleParts
  readonly #reporter: LoadReporter
  readonly #scaler: NodeScaler | undefined

  /** Throws an AgentError if the file of `--pools` is not valid. */
  constructor(backend: Backend, parts: AutoscaleParts, logger: Logger) {
    const { settings, driver, secrets } = parts
    this.#parts = parts
    this.#reporter = new LoadReporter({
      ...{ view: backend.view, stats: backend.stats, logger },
      secret: (name) => secrets.valueOf(name),
      tell: (event) => driver.tell(event),
    })
    if (settings.pools !== undefined)
      this.#scaler = new NodeScaler(readPoolsFile(settings.pools), backend, logger)
    this.routes = [autoscaleRoute(backend), ...poolRoutes(backend, this.#scaler)]
  }

  /** `proxy` names the process that has counted it. */
  readonly onTraffic = (proxy: string, traffic: Traffic) => this.#reporter.onTraffic(proxy, traffic)

  beside(api: Api): Api {
    const chores = [this.#reporter, this.#scaler]
    void this.#parts.begun.then(() => {
      this.#parts.names.onTraffic = (traffic) => this.onTraffic('names', traffic)
      for (const each of chores) each?.start()
    })
    return {
      ...api,
      troubles: () => this.#scaler?.troubles() ?? [],
      close: () => {
        for (const each of chores) each?.stop()
        return api.close()
      },
    }
  }
}
