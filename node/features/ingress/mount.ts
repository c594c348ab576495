/** Puts an ingress beside the API, if the agent is to have one. Other agents do not load its code. */
import type { Api } from '../../api/server.ts'
import type { Ingress, IngressInit } from './ingress.ts'
import type { IngressSettings } from './settings.ts'
import type { LoadRouteSource } from './table/read.ts'

interface MountSettings {
  readonly ingress: IngressSettings | undefined
  readonly onStop: 'stop' | 'keep'
}

export class IngressMount {
  readonly #loadRouteSource: LoadRouteSource
  #ingress: Ingress | undefined

  constructor(loadRouteSource: LoadRouteSource) {
    this.#loadRouteSource = loadRouteSource
  }

  /** What keeps the ingress from its work, for a person. */
  troubles(): readonly string[] {
    return this.#ingress?.troubles() ?? []
  }

  /** Returns the same API. The ingress opens before it and closes with it. */
  beside(
    api: Api,
    { ingress: settings, onStop }: MountSettings,
    around: Pick<IngressInit, 'backend' | 'logger' | 'begun' | 'onTraffic'>,
  ): Api {
    if (settings === undefined) return api
    return {
      ...api,
      listen: async (host, port) => {
        const { Ingress } = await import('./ingress.ts')
        const routeSource = await this.#loadRouteSource(around.backend)
        this.#ingress = new Ingress({
          ...around,
          settings,
          routeSource,
          keepsTasks: onStop === 'keep',
        })
        await this.#ingress.open()
        return api.listen(host, port)
      },
      close: async () => {
        await Promise.all([this.#ingress?.close(), api.close()])
      },
    }
  }
}
