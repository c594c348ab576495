/** ACME orders at a model CA. A usable certificate is never replaced by junk, and a healthy cluster orders once. */
import { X509Certificate } from 'node:crypto'
import { certify, privateKeyPem } from '../../../node/cluster/identity/certificate.ts'
import type { AccountKey } from '../../../node/features/ingress/certificates/authority.ts'
import { Orders } from '../../../node/features/ingress/certificates/orders.ts'
import type { Command, Reply } from '../../../protocol/contract/request.ts'
import type { Node } from '../world/node.ts'
import type { Subject } from '../world/subject.ts'
import type { World } from '../world/world.ts'

const host = 'shop.test'
const name = `acme.${host}`
const holder = { name: host, secretKey: new Uint8Array(32).fill(1) }
const template = new X509Certificate(certify(holder, holder, [host])).raw.toString('latin1')

export class Certificates implements Subject {
  lifeMs = 120_000
  /** The node of each order. */
  readonly orders: string[] = []
  readonly #world: World
  /** Maps each certificate to its expiry. */
  readonly #issued = new Map<string, number>()
  #hasStored = false

  constructor(world: World) {
    this.#world = world
  }

  start(node: Node): void {
    const orders = new Orders({
      backend: { ...node.backend, request: (command) => this.#observe(node, command) },
      logger: node.logger,
      timers: node.timers,
      authority: 'model',
      hosts: () => [{ host, isAcme: true }],
      client: { fetchCertificate: (_authority, _host, account) => this.#order(node, account) },
      renewals: { isDue: () => false, refresh: async () => undefined },
    })
    node.controllers.run(orders.controller)
  }

  /** The backoff may last for hours, so the admin ends it. */
  async repair({ request }: Node): Promise<void> {
    await request({ type: 'set-variables', changes: { [name]: null }, copies: null })
  }

  pending(): string | undefined {
    const lacking = this.#world.nodes().find(({ view, backend }) => {
      const sealed = view().secret(name)?.sealed
      const pem = sealed && backend.sealer.open(name, sealed)
      return (this.#issued.get(pem ?? '') ?? 0) <= this.#world.now
    })
    return lacking && `${lacking.id} has no valid certificate`
  }

  async #observe(node: Node, command: Command): Promise<Reply> {
    if (command.type !== 'set-secret' || command.name !== name) return await node.request(command)
    const isUsable = this.#issued.has(node.backend.sealer.open(name, command.sealed)!)
    const reply = await node.request(command)
    if (reply.ok && this.#hasStored) {
      this.#world.count('certificates replaced')
      if (!isUsable)
        this.#world.fail(
          'S14 certificates',
          `${node.id} replaced a certificate with an unusable one`,
        )
    }
    this.#hasStored ||= reply.ok && isUsable
    return reply
  }

  async #order(node: Node, account: AccountKey): Promise<string> {
    const world = this.#world
    if (this.orders.push(node.id) > 1 && world.phase === 'set-up')
      world.fail('ACME lock', `${node.id} orders what another node has ordered`)
    if (account.key === undefined) await account.keep('account key')
    const pem = await node.callOutside(
      () => this.#issue(),
      () => new Error('the CA fails'),
    )
    return world.areModelsFailing && world.random.chance(1, 2) ? pem.slice(100) : pem
  }

  /** Agents check no signature, so the dates can be replaced. */
  #issue(): string {
    const { now } = this.#world
    const digits = (at: number): string =>
      new Date(at).toISOString().replace(/\D/g, '').slice(0, 14)
    const der = template
      .replace('700101000000', digits(now).slice(2))
      .replace('99991231235959', digits(now + this.lifeMs))
    const pem = `${new X509Certificate(Buffer.from(der, 'latin1'))}${privateKeyPem(holder)}`
    this.#issued.set(pem, now + this.lifeMs)
    return pem
  }
}
