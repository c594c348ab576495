/** Alerts at a model receiver. After the faults, its last message about each problem must be right. */
import { Controller } from '../../../node/base/controller/controller.ts'
import { resyncMs } from '../../../node/features/alerts/feature.ts'
import { type Message, Notifier, type Send } from '../../../node/features/alerts/notifier.ts'
import { keyOf, type ProblemSources, Problems } from '../../../node/features/alerts/problems.ts'
import { receiversOf } from '../../../node/features/alerts/receivers.ts'
import type { Node } from '../world/node.ts'
import type { Subject } from '../world/subject.ts'
import type { World } from '../world/world.ts'

const misfit = {
  id: 'misfit',
  tasks: [{ name: 'main', process: { command: ['sleep', '1'] } }],
  constraints: [{ attribute: 'node.name', operator: '=', value: 'none' }],
}

export class Alerts implements Subject {
  /** `+KEY` for a start, and `-KEY` for an end. */
  readonly messages: string[] = []
  facts: Awaited<ReturnType<ProblemSources['moreFacts']>> = {}
  readonly #world: World
  /** The node that has sent each open alert, unless it could not record that. */
  readonly #open = new Map<string, string | undefined>()

  constructor(world: World) {
    this.#world = world
  }

  start(node: Node): void {
    const { backend, timers, gate, view } = node
    const send: Send = (_, message) =>
      node
        .callOutside(
          () => this.#receive(node, message),
          () => new Error('the receiver fails'),
        )
        .catch((error: Error) => error.message)
    const problems = new Problems({ view, moreFacts: async () => this.facts })
    const notifier = new Notifier({
      backend,
      timers,
      gate,
      problems,
      send,
      receivers: receiversOf(backend),
    })
    node.controllers.run(
      new Controller({
        name: 'alerts',
        resyncMs,
        reconcile: (_, signal) => notifier.reconcile(signal),
      }),
    )
  }

  async setUp({ backend }: Node): Promise<void> {
    await receiversOf(backend).write([{ name: 'chat', type: 'slack', url: 'https://chat.test' }])
  }

  async repair({ id }: Node): Promise<void> {
    this.#world.agents.submit(id, misfit)
  }

  onRolledBack(member: string): void {
    for (const [key, sender] of this.#open) if (sender === member) this.#open.set(key, undefined)
  }

  pending(): string | undefined {
    const world = this.#world
    const view = world.nodes()[0]!.view()
    if (view.job(misfit.id) && !this.#open.has('job-down misfit')) return 'an outage has no alert'
    const stale = [...this.#open].find(
      ([key, sender]) =>
        world.machines.has(sender ?? '') &&
        (key === 'quorum-lost ' || world.nodes().some(({ id }) => key === `down ${id}`)),
    )
    return stale && `the alert ${stale[0]} is not resolved`
  }

  #receive({ id, machine }: Node, { firing, resolved }: Message): undefined {
    const world = this.#world
    for (const key of firing.map(keyOf)) this.#open.set(key, machine.isDiskFull ? undefined : id)
    for (const key of resolved.map(keyOf)) this.#open.delete(key)
    const lines = [...firing.map((it) => `+${keyOf(it)}`), ...resolved.map((it) => `-${keyOf(it)}`)]
    this.messages.push(...lines.map((line) => line.trim()))
    world.note(`${id} alerts ${lines.join()}`)
    world.count('alert messages')
  }
}
