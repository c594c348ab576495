/**
 * Tests whether a member can be dialled. An open port is not enough, because another machine may have the same private
 * address here. So the greeting of the agent there must have the member's identity (wire/life.ts).
 */
import { connectWithin, socketTimer } from '../../../base/connect.ts'
import { type HostPort, listenedOn } from '../wire/address.ts'
import { addressesMax } from '../wire/distinct-addresses.ts'
import { nonceBytes, type OwnLife } from '../wire/life.ts'
import { timing } from '../wire/timing.ts'

/** `life` reads the greetings of the member. Resolves with the address at which it answers, and never rejects. */
export function findAgent(
  addresses: readonly string[],
  life: Pick<OwnLife, 'read' | 'hasIdentityOf'>,
): Promise<HostPort | undefined> {
  const found = listenedOn(addresses)
    .slice(0, addressesMax)
    .map(async (address) => {
      const theirs = life.read((await greetingAt(address)).subarray(1, 1 + nonceBytes))
      if (theirs !== undefined && life.hasIdentityOf(theirs)) return address
      throw new Error('another program answers there')
    })
  return Promise.any(found).catch(() => undefined)
}

function greetingAt(address: HostPort): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const socket = connectWithin(address, timing.dialBackMs)
    let greeting = Buffer.of()
    socket.once('connect', () => socketTimer(socket, timing.handshakeMs, () => socket.destroy()))
    socket.on('data', (piece: Buffer) => {
      greeting = Buffer.concat([greeting, piece])
      if (greeting.length <= nonceBytes) return
      resolve(greeting)
      socket.destroy()
    })
    socket.on('error', reject).on('close', () => reject(new Error('no agent greets there')))
  })
}
