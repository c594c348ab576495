/** Talks to the service discovery processes that earlier agents may have left, whatever their range is. */
import { connect } from 'node:net'
import { AddressRange, cidrs } from '../../../protocol/discovery/address-range.ts'
import { version } from '../../base/version.ts'
import { footprintOf } from './footprint.ts'
import { type FromAgent, toLine } from './messages.ts'

const answerMs = 5000

/** Resolves when none of them runs the node's tunnel or repairs its rules. `except` is a range to leave out. */
export function releaseNode(suffix: string, except?: string): Promise<void> {
  return tellAll([{ type: 'takeover', suffix }], except)
}

/** Those of the cluster end, unless another agent uses them. */
export function dismiss(cluster: string): Promise<void> {
  return tellAll([{ type: 'hello', cluster, version }, { type: 'goodbye' }])
}

/** A process closes the connection when it is done. */
async function tellAll(messages: readonly FromAgent[], except?: string): Promise<void> {
  if (process.platform !== 'linux') return
  const tell = (cidr: string): Promise<unknown> =>
    new Promise((resolve) => {
      const socket = connect(footprintOf(new AddressRange(cidr)).socket)
      socket.setTimeout(answerMs, () => socket.destroy())
      socket.on('error', () => socket.destroy()).once('close', resolve)
      socket.resume().write(messages.map(toLine).join(''))
    })
  await Promise.all(cidrs.filter((cidr) => cidr !== except).map(tell))
}
