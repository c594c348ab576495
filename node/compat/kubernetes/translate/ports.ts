/**
 * The ports of a pod. A container is reached only at the ports that its job names, so those of probes and Services are
 * added to the ones that it declares.
 */
import type { TaskSpec } from '../../../../protocol/records/job/task.ts'
import type { Draft } from './draft.ts'
import type { Fields } from './fields.ts'

export type Protocol = 'TCP' | 'UDP'

export interface PodPort {
  readonly name: string
  readonly number: number
  readonly protocol: Protocol
  /** The name of the container that has it. Without one, it is reached only at the pod's own address. */
  readonly owner: string | undefined
  readonly host?: number | undefined
}

export function protocolOf(port: Fields): Protocol {
  return port.oneOf('protocol', 'TCP', 'UDP')
}

export class PodPorts {
  readonly #isOnHost: boolean
  readonly #ports: PodPort[] = []
  /** Several names may stand for one port. */
  readonly #named = new Map<string, PodPort>()

  constructor(isOnHost: boolean) {
    this.#isOnHost = isOnHost
  }

  get all(): readonly PodPort[] {
    return this.#ports
  }

  declare(container: Fields): void {
    for (const port of container.list('ports')) {
      const number = port.integer('containerPort') ?? port.refuse('containerPort', 'is required')
      const [protocol, name, host] = [protocolOf(port), port.text('name'), port.integer('hostPort')]
      port.forbid('hostIP', 'a port is published at the address of its node; remove it', '0.0.0.0')
      if (number === undefined) continue
      const isFree = name !== undefined && !this.#named.has(name) && !/^(tcp|udp)-\d+$/.test(name)
      const wish = { ...(isFree && { name }), host: host || undefined }
      const added =
        this.find(number, protocol) ?? this.add(number, protocol, container.required('name'), wish)
      if (name !== undefined && !this.#named.has(name)) this.#named.set(name, added)
    }
  }

  /** `wanted` is a number, or the name that a container gives to one. */
  find(wanted: number | string, protocol: Protocol): PodPort | undefined {
    const all =
      typeof wanted === 'string'
        ? [this.#named.get(wanted)]
        : this.#ports.filter(({ number }) => number === wanted)
    return all.find((port) => port?.protocol === protocol)
  }

  add(
    number: number,
    protocol: Protocol,
    owner: string | undefined,
    wish: Partial<PodPort> = {},
  ): PodPort {
    const port = { name: `${protocol.toLowerCase()}-${number}`, number, protocol, owner, ...wish }
    this.#ports.push(port)
    return port
  }

  of(container: string): Draft<TaskSpec['ports']> {
    return this.#ports
      .filter(({ owner }) => owner === container)
      .map(({ name, number, protocol, host }) => ({
        ...{ name, container: number, host: this.#isOnHost ? number : host },
        protocol: protocol === 'UDP' ? 'udp' : undefined,
      }))
  }
}
