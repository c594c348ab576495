/** A machine tries to get into a cluster with the key and the identity that it has. */
import type { Identity } from '../../../node/cluster/identity/identity.ts'
import type { Keyring } from '../../../node/cluster/identity/keyring.ts'
import { dialable, parseHostPort, toDial } from '../../../node/cluster/network/wire/address.ts'
import { protocolIds } from '../../../node/cluster/network/wire/cluster.ts'
import { askAsMember, askForKey } from '../../../node/features/join/ask.ts'
import type { JoinAnswer } from '../../../node/features/join/exchange.ts'
import { parseJoinToken } from '../../../node/features/join/token.ts'
import type { LocalAgent } from '../../../scripts/cluster/cluster.ts'
import { getsThrough, libp2pStranger } from '../../node/cluster/network/stranger.ts'

export class Intruder {
  readonly #peer: string
  readonly #keyring: Keyring | undefined
  readonly #identity: Identity

  constructor(victim: LocalAgent, keyring: Keyring | undefined, identity: Identity) {
    this.#peer = victim.peer
    this.#keyring = keyring
    this.#identity = identity
  }

  /** Resolves with true if the agent lets it open a stream. Gossip and the DHT need no more than that. */
  async isLinked(): Promise<boolean> {
    const ids = protocolIds(this.#keyring?.cluster ?? '', 'main')
    const key = this.#keyring && { key: this.#keyring.keys[0] }
    const node = await libp2pStranger(ids, { ...key, privateKey: this.#identity.privateKey })
    try {
      return await getsThrough(node, dialable([toDial(this.#peer)])[0]!, ids)
    } finally {
      await node.stop()
    }
  }

  /** Asks with a join token, or else as a member. Resolves with `admitted`, or with the reason of the refusal. */
  async askForKey(joinToken?: string, identity = this.#identity): Promise<string> {
    const address = parseHostPort(this.#peer)!
    const outcome = (answer: JoinAnswer) =>
      answer.type === 'refused' ? answer.reason : answer.type
    if (joinToken === undefined)
      return outcome(
        (await askAsMember(address, { identity, cluster: this.#keyring!.cluster })).answer,
      )
    const token = parseJoinToken(joinToken)!
    return outcome(await askForKey(address, { token, identity, name: 'intruder', address }))
  }

  /** Asks twice, and shows the signature of the first connection on the second. */
  async replay(): Promise<string> {
    const { seal } = this.#identity
    let recorded: Uint8Array | undefined
    const sign = (bytes: Uint8Array) => (recorded ??= seal.sign(bytes))
    const identity = { ...this.#identity, seal: { ...seal, sign } }
    await this.askForKey(undefined, identity)
    return await this.askForKey(undefined, identity)
  }
}
