/** What the tunnel reads from other nodes and from the machine. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { isEndpoint } from '../../../../../node/features/mesh/tunnel/endpoint.ts'
import { decodeProbe } from '../../../../../node/features/mesh/tunnel/probes.ts'
import { decodePackets, encodeHeader } from '../../../../../node/features/mesh/tunnel/relay-link.ts'

import { Random } from '../../../../../protocol/base/random.ts'

const formats = suite('mesh/formats')

formats('packets come out whole, wherever the stream is split', () => {
  for (let seed = 1; seed <= 50; seed++) {
    const random = new Random(seed)
    const packets = Array.from({ length: 20 }, (_, i) => ({
      from: 0xffff_0000 + i,
      to: seed,
      bytes: Buffer.alloc(random.below(4) * random.below(500), i),
    }))
    let stream = Buffer.concat(packets.flatMap((each) => [encodeHeader(each), each.bytes]))
    let rest: Buffer = Buffer.alloc(0)
    const found = []
    while (stream.length > 0) {
      const size = 1 + random.below(700)
      const decoded = decodePackets(Buffer.concat([rest, stream.subarray(0, size)]))
      found.push(...decoded.packets)
      rest = decoded.rest
      stream = stream.subarray(size)
    }
    assert.equal(
      found,
      packets.filter(({ bytes }) => bytes.length > 0),
    )
    assert.is(rest.length, 0)
  }
})

formats('an endpoint is an IP address with a port, and not on loopback', () => {
  for (const good of ['198.51.100.1:4601', '[2001:db8::1]:1']) assert.ok(isEndpoint(good), good)
  const bad = ['example.com:1', '127.0.0.1:1', '[::1]:1', '[::ffff:127.0.0.1]:1', '[0:0::1]:1']
  bad.push('1.2.3.4', '1.2.3.4:0', '1.2.3.4:65536', ' 1.2.3.4:1', '[fe80::1%eth0]:1', 'remove', '')
  for (const each of bad) assert.not(isEndpoint(each), each)
})

formats('a probe with a bad endpoint is dropped, and unknown fields are not', () => {
  const read = (value: object) => decodeProbe(Buffer.from(JSON.stringify(value).padEnd(200)))
  assert.is(read({ id: 1, isAnswer: true, later: 1, sees: '1.2.3.4:5' })?.sees, '1.2.3.4:5')
  assert.is(read({ id: 1, isAnswer: true, isSeenAt: '127.0.0.1:22' }), undefined)
  assert.is(decodeProbe(Buffer.from('{')), undefined)
})

formats.run()
