/** A scheduler of Mesos that does only what its test says, and acknowledges the updates of tasks. */
import { recordsIn } from '../../../node/compat/mesos/wire/recordio.ts'
import { until } from '../../../scripts/cluster/cluster.ts'
import { type Any, patienceMs } from './bed.ts'

export function scalar(name: string, value: number, more: object = {}) {
  return { name, type: 'SCALAR', scalar: { value }, ...more }
}

export class Framework {
  readonly events: Any[] = []
  id: Any
  readonly #url: string
  #headers: { [name: string]: string }
  readonly #answered = new Set<string>()

  constructor(api: string, headers: { [name: string]: string } = {}) {
    this.#url = `${api}/api/v1/scheduler`
    this.#headers = { 'content-type': 'application/json', ...headers }
  }

  get streamId(): string {
    return this.#headers['mesos-stream-id']!
  }

  async subscribe(info: Any): Promise<this> {
    const subscribe = { framework_info: { user: 'root', ...info } }
    const answer = await this.#post({ type: 'SUBSCRIBE', framework_id: info.id, subscribe })
    if (!answer.ok) throw new Error(`SUBSCRIBE: ${answer.status} ${await answer.text()}`)
    this.#headers['mesos-stream-id'] = answer.headers.get('mesos-stream-id')!
    this.#read(answer).catch(() => {})
    const { error } = await this.gets((first) => first)
    if (error) throw new Error(error.message)
    return this
  }

  /** Resolves with the warnings of the answer. */
  async call(type: string, fields: object = {}): Promise<string | null> {
    const answer = await this.#post({ type, framework_id: this.id, [type.toLowerCase()]: fields })
    if (answer.status !== 202) throw new Error(`${type}: ${answer.status} ${await answer.text()}`)
    return answer.headers.get('warning')
  }

  /** Resolves with the first result of `pick` for any event so far that is not false. */
  async gets(pick: (event: Any) => Any): Promise<Any> {
    const found = () => this.events.map(pick).find(Boolean)
    await until(() => Boolean(found()), `${pick}`, patienceMs).catch((error: Error) => {
      const told = this.events.filter(({ type }) => type !== 'HEARTBEAT')
      throw new Error(`${error.message}: ${JSON.stringify(told.slice(-4))}`)
    })
    return found()
  }

  status(task: string, state: string): Promise<Any> {
    return this.gets(
      ({ update }) =>
        update?.status.task_id.value === task && update.status.state === state && update.status,
    )
  }

  /** Declines offers until one fits. */
  async offer(fits: (offer: Any) => unknown = () => true): Promise<Any> {
    for (;;) {
      const offer = await this.gets(({ offers }) =>
        offers?.offers.find(({ id }: Any) => !this.#answered.has(id.value)),
      )
      this.#answered.add(offer.id.value)
      const isRescinded = this.events.some(
        (each) => each.rescind?.offer_id.value === offer.id.value,
      )
      if (!isRescinded && fits(offer)) return offer
      await this.call('DECLINE', { offer_ids: [offer.id], filters: { refuse_seconds: 0 } })
    }
  }

  accept({ id }: Any, ...operations: object[]): Promise<string | null> {
    return this.call('ACCEPT', { offer_ids: [id], operations, filters: { refuse_seconds: 0 } })
  }

  #post(call: object): Promise<Response> {
    return fetch(this.#url, { method: 'POST', headers: this.#headers, body: JSON.stringify(call) })
  }

  async #read({ body }: Response): Promise<void> {
    for await (const record of recordsIn(body!)) {
      const event = JSON.parse(record.toString())
      this.id ??= event.subscribed?.framework_id
      const { agent_id, task_id, uuid } = event.update?.status ?? {}
      if (uuid) await this.call('ACKNOWLEDGE', { agent_id, task_id, uuid })
      this.events.push(event)
    }
  }
}
