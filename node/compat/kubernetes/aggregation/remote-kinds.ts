/** Remembers for a moment which kinds each extension API has, so that discovery need not ask it every time. */
import type { Fields, KubeObject } from '../objects/object.ts'
import type { State } from '../store/state.ts'
import { apiVersionOf, proxiedApis } from './api-services.ts'

/** The entries of its APIResourceList, or undefined if it does not answer. */
type Listed = readonly Fields[] | undefined

const keptMs = 30_000
const failureKeptMs = 2000

export class RemoteKinds {
  /** The keys are the stored objects, so a change of one forgets its entry. */
  readonly #known = new WeakMap<KubeObject, { readonly listed: Promise<Listed>; until: number }>()

  /** Resolves with the kinds by `apiVersion`. */
  async all(state: State): Promise<Map<string, Listed>> {
    const entries = proxiedApis(state).map(
      async (api) => [apiVersionOf(api), await this.#of(state, api)] as const,
    )
    return new Map(await Promise.all(entries))
  }

  #of({ backend }: State, api: KubeObject): Promise<Listed> {
    const known = this.#known.get(api)
    if (known !== undefined && known.until > performance.now()) return known.listed
    const ask = async (): Promise<Listed> => {
      const listed = await (await import('./proxy.ts')).discover(backend, api)
      entry.until = performance.now() + (listed ? keptMs : failureKeptMs)
      return listed
    }
    const entry = { listed: ask(), until: Infinity }
    this.#known.set(api, entry)
    return entry.listed
  }
}
