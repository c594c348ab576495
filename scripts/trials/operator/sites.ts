/** Makes seeded changes, and remembers the confirmed ones. */
import type { Random } from '../../../protocol/base/random.ts'
import type { LocalAgent } from '../../cluster/cluster.ts'
import { say } from '../services/bed.ts'
import { paths, write } from './api.ts'

export interface Site {
  readonly uid: string
  readonly text: string
  readonly replicas: number
}

export function manifest(name: string, text: string, replicas: number): object {
  return {
    apiVersion: 'example.com/v1',
    kind: 'Site',
    metadata: { name },
    spec: { text, replicas },
  }
}

export class Sites {
  readonly wanted = new Map<string, Site>()
  readonly #random: Random
  #created = 0

  constructor(random: Random) {
    this.#random = random
  }

  create(agent: LocalAgent): Promise<void> {
    return this.#apply(agent, `site-${++this.#created}`)
  }

  edit(agent: LocalAgent): Promise<void> {
    return this.#apply(agent, this.#pick())
  }

  /** Deletes a site, and creates another. */
  async replace(agent: LocalAgent): Promise<void> {
    const name = this.#pick()
    const propagationPolicy = this.#random.pick(['Background', 'Foreground'])
    await write(agent, 'delete', `${paths.sites}/${name}`, { propagationPolicy })
    this.wanted.delete(name)
    say(`  ${agent.name} deleted sites/${name} (${propagationPolicy})`)
    await this.create(agent)
  }

  async deleteOwned(agent: LocalAgent): Promise<void> {
    const kind = this.#random.pick(['configmaps', 'deployments', 'services'] as const)!
    const name = this.#pick()
    await write(agent, 'delete', `${paths[kind]}/${name}`)
    say(`  ${agent.name} deleted ${kind}/${name}`)
  }

  async editOwned(agent: LocalAgent): Promise<void> {
    const [kind, patch] = this.#random.pick([
      ['configmaps', { data: { text: 'edited' } }],
      ['deployments', { spec: { replicas: 0 } }],
      ['services', { spec: { selector: { site: 'edited' } } }],
    ] as const)!
    const name = this.#pick()
    await write(agent, 'merge', `${paths[kind]}/${name}`, patch)
    say(`  ${agent.name} edited ${kind}/${name}`)
  }

  /** Makes one change of each type. None of them waits for a leader. */
  async changeAll(agent: LocalAgent): Promise<void> {
    await this.editOwned(agent)
    await this.deleteOwned(agent)
    await this.edit(agent)
    await this.replace(agent)
  }

  #pick(): string {
    return this.#random.pick([...this.wanted.keys()])!
  }

  async #apply(agent: LocalAgent, name: string): Promise<void> {
    const [text, replicas] = [this.#random.hex(8), 1 + this.#random.below(2)]
    const path = `${paths.sites}/${name}?fieldManager=trial`
    const { metadata } = await write(agent, 'apply', path, manifest(name, text, replicas))
    this.wanted.set(name, { uid: this.wanted.get(name)?.uid ?? metadata.uid, text, replicas })
    say(`  ${agent.name} applied sites/${name}`)
  }
}
