/**
 * Injects faults into an agent that runs from its sources. While the file `no-sync` is in the directory `$FAULTS`, the
 * records of other nodes are lost on their way. While `no-dht` is there, the DHT finds nothing.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { ServiceIndex } from '../../../node/cluster/network/dht.ts'
import { MemberCore } from '../../../protocol/core.ts'

const has = (fault: string): boolean => existsSync(join(process.env.FAULTS!, fault))
const { step } = MemberCore.prototype
const { find } = ServiceIndex.prototype

MemberCore.prototype.step = function (event, now) {
  const type = event.type === 'message-received' ? event.message.type : event.type
  const isLost =
    /^(sync-|broadcast-|aggregate|replicate|lock-|quorum-|write-batch)/.test(type) && has('no-sync')
  return step.call(this, isLost ? { type: 'tick' } : event, now)
}

ServiceIndex.prototype.find = async function* (name, signal) {
  if (!has('no-dht')) yield* find.call(this, name, signal)
}
