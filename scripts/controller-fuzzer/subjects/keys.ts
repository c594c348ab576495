/** Key rotation and re-encryption. Some machine must keep the key of each acknowledged secret. */
import { keyName } from '../../../node/cluster/identity/cluster-key.ts'
import type { Identity } from '../../../node/cluster/identity/identity.ts'
import { formatKeyring, formerMax } from '../../../node/cluster/identity/keyring.ts'
import { Roster, type RosterState } from '../../../node/cluster/identity/roster.ts'
import type { HostPort } from '../../../node/cluster/network/wire/address.ts'
import { absentMembers } from '../../../node/features/deletions/versions.ts'
import { Trust, type TrustInit } from '../../../node/features/trust/trust.ts'
import { Secrets } from '../../../node/tasks/secrets/secrets.ts'
import type { MemberId } from '../../../protocol/base/id.ts'
import type { Node } from '../world/node.ts'
import { copyEntries, type Subject } from '../world/subject.ts'
import type { World } from '../world/world.ts'

const secretsMax = 5

export function secretsOf({ keyring, view, request }: Node): Secrets {
  return new Secrets({
    keyring,
    view,
    request,
    hasAbsentNodes: () => absentMembers(view()).length > 0,
  })
}

export class Keys implements Subject {
  readonly #world: World
  readonly #rosterFiles = new Map<MemberId, RosterState>()
  readonly #agents = new Map<Node, { readonly trust: Trust; readonly roster: Roster }>()
  /** Each secret has its name as its value, and is never changed. */
  readonly #acknowledged: string[] = []
  #rotationsLeft: number

  constructor(world: World) {
    this.#world = world
    this.#rotationsLeft = world.random.pick([3, 3 * formerMax])!
  }

  start(node: Node): void {
    const { id, keyring, view, request } = node
    const roster = new Roster(id, this.#rosterFiles.get(id))
    roster.save = async () => {
      await node.writeDisk()
      this.#rosterFiles.set(id, { ...roster.toHandOver(view()), introduced: [] })
    }
    const network = {
      cut() {},
      takeRejections: () => [],
      counters: () => ({ links: this.#world.network.linkedTo(id).length }),
    }
    const trust = new Trust({
      directory: { identity: { self: id } as Identity, keyring, roster },
      network: network as unknown as TrustInit['network'],
      joinClient: this.#clientOf(node),
      data: '',
      joinToken: undefined,
      logger: node.logger,
      timers: node.timers,
      gate: node.gate,
      view,
      request,
      newcomer: () => undefined,
      onRevoked: () => this.#world.fail('bug', `${id} takes itself for revoked`),
    })
    let held = 0
    const describe = (): void => {
      if (keyring.former.length < held && held > formerMax) this.#world.count('keys deleted')
      held = keyring.former.length
      node.describe({
        keys: keyring.keys.map(keyName),
        addresses: [`/ip4/192.0.2.1/tcp/${id.slice(1)}`],
      })
    }
    describe()
    keyring.follow(describe)
    this.#agents.set(node, { trust, roster })
    node.controllers.run(trust.controller, trust.oldKeys, secretsOf(node).controller)
  }

  async act(node: Node): Promise<void> {
    const world = this.#world
    if (this.#acknowledged.length > 0 && world.random.chance(1, 4)) return await this.#rotate(node)
    if (this.#acknowledged.length >= secretsMax || world.random.chance(1, 2)) return
    const name = `secret-${world.nextNumber()}`
    const sealed = node.backend.sealer.seal(name, name)
    const valueId = node.backend.sealer.nameOf(name, name, undefined)
    const reply = await node.request({
      type: 'set-secret',
      name,
      sealed,
      valueId,
      mode: 'upsert',
      ifMatch: null,
      copies: 2,
    })
    if (!reply.ok) return
    world.note(`${node.id} acknowledges ${name} with the key ${sealed.key}`)
    this.#acknowledged.push(name)
  }

  copyDisk(member: MemberId): () => void {
    return copyEntries(this.#rosterFiles, (id) => id === member)
  }

  pending(): string | undefined {
    const nodes = this.#world.nodes()
    const inUse = new Set(nodes.flatMap(({ keyring }) => keyring.keys.map(keyName)))
    if (inUse.size > 1) return `the nodes accept the keys ${[...inUse]}`
    if (nodes.some(({ keyring }) => keyring.former.length > formerMax)) return 'old keys are kept'
    const old = this.#acknowledged.find(
      (name) => !inUse.has(nodes[0]!.view().secret(name)?.sealed.key ?? ''),
    )
    return old && `${old} is not encrypted with the key in use`
  }

  check(): void {
    for (const name of this.#acknowledged) {
      const opens = ({ view, backend }: Node): boolean => {
        const secret = view().secret(name)
        return secret !== undefined && backend.sealer.open(name, secret.sealed) === name
      }
      if (!this.#world.nodes().some(opens))
        this.#world.fail('S14 keys', `no node can decrypt ${name}`)
    }
  }

  /** An admin who revokes several nodes rotates many times in a row. */
  async #rotate(node: Node): Promise<void> {
    const { random } = this.#world
    const count = random.pick([1, 2 * formerMax])!
    for (let i = 0; i < count && this.#rotationsLeft > 0 && this.#world.phase === 'faults'; i++) {
      this.#rotationsLeft--
      await this.#agents
        .get(node)!
        .trust.decisions.rotate({})
        .catch((err: unknown) => node.logger.warn({ err }))
      await node.sleep(random.below(i === 0 ? 4000 : 400))
    }
  }

  #clientOf(node: Node): NonNullable<TrustInit['joinClient']> {
    return {
      askForKey: () => Promise.reject(new Error('the agent has no join token')),
      askAsMember: async (agent) => {
        const from = `n${(agent as HostPort).port}`
        const answer = await node.call(from, (peer) => ({
          type: 'admitted' as const,
          keyring: formatKeyring(peer.keyring),
          roster: this.#agents.get(peer)!.roster.toHandOver(peer.view()),
        }))
        if (answer === undefined) throw new Error('no answer')
        return { answer, from }
      },
    }
  }
}
