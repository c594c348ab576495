/** One stream of messages between two nodes, seen from inside: signs of life, and the gossip beside it. */
import type { Stream } from '@libp2p/interface'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { ControllerSet } from '../../../../node/base/controller/controller-set.ts'
import { DirectStream } from '../../../../node/cluster/network/direct.ts'
import { Gossip } from '../../../../node/cluster/network/gossip.ts'
import { createNode, type Node } from '../../../../node/cluster/network/libp2p.ts'
import { Links } from '../../../../node/cluster/network/links.ts'
import { Peers } from '../../../../node/cluster/network/peers/peers.ts'
import { Sweep } from '../../../../node/cluster/network/sweep.ts'
import { hello, protocolIds } from '../../../../node/cluster/network/wire/cluster.ts'
import { Counters } from '../../../../node/cluster/network/wire/counters.ts'
import { encodeFrames, FrameDecoder } from '../../../../node/cluster/network/wire/frame.ts'
import { timing } from '../../../../node/cluster/network/wire/timing.ts'
import { bytes, clusterKey, keyOf, until } from '../../../../scripts/testbed/network-members.ts'

const direct = suite('network/direct')
const protocols = protocolIds('test', 'main')

async function nodeOf(seed: number, counters: Counters): Promise<Node> {
  const node = await createNode({
    privateKey: await keyOf(seed),
    keys: () => [clusterKey],
    protocols,
    listen: '/ip4/127.0.0.1/tcp/0',
    announce: [],
    counters,
  })
  await node.start()
  return node
}

/** A proven stream to somebody who keeps silent unless told to speak. */
async function silentPartner() {
  const counters = new Counters()
  const [ours, theirs] = [await nodeOf(1, counters), await nodeOf(2, new Counters())]
  const [us, them] = [ours.peerId.toString(), theirs.peerId.toString()]
  const heard: number[] = []
  const decoder = new FrameDecoder(1000)
  let partner: Stream | undefined
  await theirs.handle(protocols.direct, (stream) => {
    partner = stream
    stream.addEventListener('message', ({ data }) => {
      decoder.push(data.subarray(), (message) => heard.push(message.length) > 0)
    })
    stream.send(encodeFrames([hello(clusterKey, them, us)]))
  })
  let closed = false
  const connection = await ours.dial(theirs.getMultiaddrs())
  const stream = new DirectStream({
    stream: await connection.newStream(protocols.direct),
    connection,
    ourHello: hello(clusterKey, us, them),
    theirHellos: [hello(clusterKey, them, us)],
    counters,
    owner: {
      onProven() {},
      onMessage() {},
      onClosed: () => {
        closed = true
      },
    },
  })
  stream.sayHello()
  await until(() => stream.isProven && heard.length === 1, 'proven')
  return {
    stream,
    heard,
    say: (...messages: Uint8Array[]) => partner!.send(encodeFrames(messages)),
    isClosed: () => closed,
    dropped: () => counters.snapshot(0).dropped,
    stop: () => Promise.all([ours.stop(), theirs.stop()]),
  }
}

direct('a silent link is asked for a sign of life, and kept when one comes', async () => {
  const { stream, heard, say, isClosed, stop } = await silentPartner()
  const now = performance.now()
  stream.checkSilence(now + timing.idleCheckMs - 1000)
  stream.checkSilence(now + timing.idleCheckMs + 1000)
  await until(() => heard.length === 2, 'asked')
  assert.is(heard[1], 0)
  const received = stream.receivedAt
  say(new Uint8Array(0))
  await until(() => stream.receivedAt > received, 'heard')
  stream.checkSilence(now + timing.idleCheckMs)
  assert.not(isClosed())
  await stop()
})

direct('without a sign of life the link is cut, and counted', async () => {
  const { stream, heard, isClosed, dropped, stop } = await silentPartner()
  // A fraction could be rounded so that the time-out seems not quite over.
  const asked = Math.ceil(performance.now()) + timing.idleCheckMs + 1000
  stream.checkSilence(asked)
  await until(() => heard.length === 2, 'asked')
  stream.checkSilence(asked + timing.pingTimeoutMs - 1)
  assert.not(isClosed())
  stream.checkSilence(asked + timing.pingTimeoutMs)
  assert.ok(isClosed())
  assert.equal(dropped(), { silent: 1 })
  await stop()
})

direct('what was said and not answered is asked after much sooner', async () => {
  const { stream, heard, say, stop } = await silentPartner()
  say(bytes('the last that is heard'))
  const received = stream.receivedAt
  await until(() => stream.receivedAt > received, 'heard')
  await until(() => performance.now() > stream.receivedAt, 'a later millisecond')
  stream.send(bytes('a question'))
  await until(() => heard.length === 2, 'it arrived')
  stream.checkSilence(performance.now() + timing.unansweredMs)
  await until(() => heard.length === 3, 'asked')
  await stop()
})

direct('messages sent in one turn leave in one write, and a stop loses them audibly', async () => {
  const { stream, heard, isClosed, dropped, stop } = await silentPartner()
  for (let i = 0; i < 100; i++) stream.send(bytes('x'))
  await until(() => heard.length === 101, 'all arrived')
  stream.send(bytes('never sent'))
  stream.abort()
  assert.ok(isClosed())
  assert.equal(dropped(), { unreachable: 1 })
  await stop()
})

/** A node with links and gossip. Nothing repairs them until its sweep runs. */
async function linkedNode(seed: number) {
  const counters = new Counters()
  const node = await nodeOf(seed, counters)
  const handlers = {
    onMessage() {},
    onGossip() {},
    onLinkOpened() {},
    onLinkClosed() {},
    onStream() {},
    addressesOf: () => [],
  }
  const self = node.peerId.toString()
  const links = new Links({ node, self, keys: () => [clusterKey], protocols, counters, handlers })
  const heard: Uint8Array[] = []
  const gossip = new Gossip({
    node,
    topic: protocols.gossip,
    counters,
    peers: new Peers(),
    onGossip: (message) => void heard.push(message),
  })
  const sweep = new Sweep({ node, links, lasting: [protocols.http], counters })
  await links.start()
  gossip.start()
  return {
    node,
    gossip,
    heard,
    dropped: () => counters.snapshot(0).dropped,
    sweep,
    async stop() {
      sweep.controller.stop()
      links.stop()
      await node.stop()
    },
  }
}

direct('a gossip stream that is lost is opened again', async () => {
  const [ours, theirs] = [await linkedNode(1), await linkedNode(2)]
  const connection = await ours.node.dial(theirs.node.getMultiaddrs())
  const gossipStream = (way: Stream['direction']) =>
    connection.streams.find(
      ({ direction, protocol }) => direction === way && protocol.includes('meshsub'),
    )
  await until(() => !!gossipStream('outbound') && !!gossipStream('inbound'), 'gossip streams')
  // A sweep at the other end could repair the stream first.
  new ControllerSet(console).run(ours.sweep.controller)
  // A late identify opens the stream too, so it may have to be lost again.
  await until(() => {
    if (ours.dropped()['gossip-lost']) return true
    gossipStream('outbound')?.abort(new Error('lost'))
    return false
  }, 'found lost')
  let sent = 0
  await until(() => {
    ours.gossip.publish(bytes(`message ${sent++}`))
    return theirs.heard.length > 0
  }, 'gossip')
  await Promise.all([ours.stop(), theirs.stop()])
})

direct('a connection that never authenticates is closed', async () => {
  const ours = await linkedNode(1)
  const stranger = await nodeOf(3, new Counters())
  const unproven = await stranger.dial(ours.node.getMultiaddrs())
  await until(() => ours.node.getConnections(stranger.peerId).length > 0, 'connected')
  const now = performance.now()
  for (let ms = 0; ms <= timing.unprovenMs + 3 * timing.sweepMs; ms += timing.sweepMs)
    ours.sweep.sweep(now + ms)
  assert.ok(ours.dropped()['handshake-refused']! >= 1)
  await until(() => unproven.status !== 'open', 'closed')
  await Promise.all([ours.stop(), stranger.stop()])
})

direct.run()
