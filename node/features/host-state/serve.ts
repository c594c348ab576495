/** Answers an agent in the service discovery process. Its items stay when it is gone. */
import type { Socket } from 'node:net'
import { hostState } from './host-state.ts'
import { decodeItem, type FromHost, type ToHost } from './messages.ts'

export function serveHost(message: ToHost, agent: Socket, answer: (it: FromHost) => void): void {
  if (message.type === 'listen') return void agent.once('close', hostState.listen(answer))
  const { id, name, item } = message
  const work = item === undefined ? hostState.release(name) : hostState.set(name, decodeItem(item))
  work.then(
    () => answer({ type: 'done', id }),
    (error: Error) => answer({ type: 'done', id, error: error.message }),
  )
}
