/** The one source of this node's conditions. Its record, `/readyz`, the doctor and the log all use it. */
import type { ClusterView } from '../../protocol/contract/view.ts'
import type { Condition } from '../../protocol/records/condition.ts'
import type { Context } from '../api/feature.ts'
import { coreConditions, mostUrgent } from '../base/conditions.ts'
import { storageConditions } from '../cluster/storage/disk-watch.ts'
import { MixedFormats } from '../data/formats/mixed-formats.ts'
import { deviceConditions } from '../tasks/runtime/resources/settings.ts'
import type { FeatureSet } from './feature-set.ts'
import type { Settings } from './settings.ts'

export class OwnConditions {
  readonly #mixedFormats = new MixedFormats()
  readonly #context: Context
  readonly #settings: Settings
  readonly #features: FeatureSet
  readonly #view: () => ClusterView | undefined
  #logged: readonly Condition[] = []

  /** `view` returns undefined until the core exists. */
  constructor(
    context: Context,
    settings: Settings,
    features: FeatureSet,
    view: () => ClusterView | undefined,
  ) {
    this.#context = context
    this.#settings = settings
    this.#features = features
    this.#view = view
  }

  /** Returns those that the API shows. Only `admin` includes the ones that not everybody may see. */
  shown(scope?: 'admin'): Condition[] {
    const node = this.#view()?.node(this.#context.self)
    const all = [...this.#ofParts(), ...(node === undefined ? [] : coreConditions(node))]
    return scope === 'admin' ? all : all.filter((each) => each.scope !== 'admin')
  }

  /** Returns those for the node's record, and logs which have begun or ended since the last call. */
  replicated(): Condition[] {
    const all = this.#ofParts().filter(({ scope }) => scope === undefined)
    this.#log(all)
    return mostUrgent(all)
  }

  #ofParts(): Condition[] {
    const { directory, machine, runtimes, network, secrets } = this.#context
    const view = this.#view()
    return [
      ...storageConditions(directory, view),
      ...directory.unreadable.conditions(view),
      ...this.#mixedFormats.conditions(view),
      ...machine.conditions(),
      ...runtimes.conditions(),
      ...deviceConditions(this.#settings),
      ...network.conditions(),
      ...secrets.conditions(),
      ...this.#features.conditions(),
    ]
  }

  #log(now: readonly Condition[]): void {
    const { logger } = this.#context
    const before = this.#logged
    this.#logged = now
    for (const { code, message } of now)
      if (!before.some((each) => each.message === message)) logger.warn({ code }, message)
    for (const { code, message } of before)
      if (!now.some((each) => each.code === code)) logger.info({ code }, `resolved: ${message}`)
  }
}
