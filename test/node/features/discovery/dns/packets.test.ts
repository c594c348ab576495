/** How packets are answered that no usual client sends, and that nobody gets more than it should. */
import { decode, type Packet } from '@dnsquery/dns-packet'
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { query, reply, responder } from './fixture.ts'

const packets = suite('DNS packets')
const good = query('web.service.starling')
const headerLength = 12
const nameEnd = good.length - 4

function withWord(at: number, value: number): Buffer {
  const bytes = Buffer.from(good)
  bytes.writeUInt16BE(value, at)
  return bytes
}

/** The header of the good packet, and another question. */
function asking(...question: (number | string)[]): Buffer {
  const bytes = question.map((part) => Buffer.from(typeof part === 'string' ? part : [part]))
  return Buffer.concat([good.subarray(0, headerLength), ...bytes])
}

const edns = (more: object = {}) =>
  ({
    additionals: [
      { type: 'OPT', name: '.', udpPayloadSize: 65_000, flags: 0, options: [], ...more },
    ],
  }) as unknown as Partial<Packet>

function said(bytes: Buffer): string {
  const packet = reply(bytes)
  return packet === undefined || packet === 'elsewhere' ? String(packet) : packet.rcode!
}

packets('what is malformed or not for us is refused, and what is no query gets no answer', () => {
  const table: [string, Buffer, string][] = [
    ['a good query', good, 'NOERROR'],
    ['nothing', Buffer.alloc(0), 'undefined'],
    ['half a header', good.subarray(0, 11), 'undefined'],
    ['a response', withWord(2, 0x8100), 'undefined'],
    ['a notification', withWord(2, 0x2000), 'NOTIMP'],
    ['an update', withWord(2, 0x2800), 'NOTIMP'],
    ['no question', withWord(4, 0), 'FORMERR'],
    ['two questions', withWord(4, 2), 'FORMERR'],
    ['65,535 questions', withWord(4, 65_535), 'FORMERR'],
    ['65,535 answers', withWord(6, 65_535), 'FORMERR'],
    ['65,535 authorities', withWord(8, 65_535), 'FORMERR'],
    ['65,535 further records', withWord(10, 65_535), 'FORMERR'],
    ['a further record that is not there', withWord(10, 1), 'FORMERR'],
    ['a question of which the end lacks', good.subarray(0, -1), 'FORMERR'],
    ['a name without an end', good.subarray(0, 20), 'FORMERR'],
    ['a name that points to itself', asking(0xc0, 12, 0, 1, 0, 1), 'FORMERR'],
    ['a label of 64 characters', asking(64, 'x'.repeat(64), 0, 0, 1, 0, 1), 'FORMERR'],
    ['a name of 257', asking(...Array(128).fill('\x01x'), 0, 0, 1, 0, 1), 'FORMERR'],
    ['CHAOS', withWord(nameEnd + 2, 3), 'REFUSED'],
    ['the zone as a whole', withWord(nameEnd, 252), 'REFUSED'],
    ['an unknown type', withWord(nameEnd, 65_280), 'NOERROR'],
    ['a dot in a label', asking(11, 'web.service', 8, 'starling', 0, 0, 1, 0, 1), 'NXDOMAIN'],
  ]
  for (const [what, bytes, expected] of table) assert.is(said(bytes), expected, what)
})

packets('EDNS', () => {
  const bytes = query('web.service.starling', 'A', edns({ flags: 0x8000 }))
  const plain = reply(bytes) as Packet
  const [opt] = plain.additionals as unknown as { udpPayloadSize: number; flag_do: boolean }[]
  assert.equal([opt!.udpPayloadSize, opt!.flag_do], [1232, true])
  const later = reply(query('web.service.starling', 'A', edns({ ednsVersion: 1 }))) as Packet
  assert.equal(later.answers, [])
  assert.is((later.additionals![0] as unknown as { extendedRcode: number }).extendedRcode, 1)
})

packets('a reply repeats what the client sent, so that it can tell it from a forged one', () => {
  const name = 'wEb.sERvice.StArLiNg'
  const { id, questions, answers, flag_rd, flag_aa } = reply(query(name)) as Packet
  assert.equal([id, questions![0]!.name, answers![0]!.name], [7, name, name])
  assert.equal([flag_rd, flag_aa], [true, true])
})

packets('what there is not can be remembered for a moment', () => {
  for (const name of ['nothing.starling', 'service.starling']) {
    const [soa] = (reply(query(name)) as Packet).authorities!
    assert.equal([soa!.type, soa!.name], ['SOA', 'starling'])
  }
})

packets('a long answer is cut by UDP, and whole by TCP', () => {
  const asked = query('many.job.starling')
  const [cut, whole] = [reply(asked) as Packet, reply(asked, '', false) as Packet]
  assert.is(cut.flag_tc, true)
  assert.ok(cut.answers!.length > 20, 'a client without TCP has some addresses')
  assert.equal([whole.flag_tc, whole.answers!.length], [false, 200])
  const firsts = new Set<unknown>()
  for (let i = 0; i < 5; i++)
    firsts.add(((reply(asked) as Packet).answers![0] as { data: string }).data)
  assert.is(firsts.size, 5, 'clients that use the first address are spread')
})

packets('nobody is sent much more than it takes, whatever it asks for', () => {
  for (const type of ['A', 'SRV', 'TXT', 'ANY'] as const) {
    const sizeOf = (more = {}) =>
      (responder.answer(query('many.job.starling', type as 'A', more), '', true) as Buffer).length
    assert.ok(sizeOf() <= 512, type)
    assert.ok(sizeOf(edns()) <= 1232, type)
  }
})

packets('no packet breaks anything, and each reply can be read', async () => {
  const base = query('web.service.starling', 'A', edns())
  const change = fc.tuple(fc.nat(base.length - 1), fc.nat(255))
  const changed = fc.array(change, { maxLength: 6 }).map((changes) => {
    const bytes = Buffer.from(base)
    for (const [at, value] of changes) bytes[at] = value
    return bytes
  })
  const noise = fc
    .uint8Array({ maxLength: 80 })
    .map((tail) => Buffer.concat([base.subarray(0, headerLength), tail]))
  await fc.assert(
    fc.property(fc.oneof(changed, noise), fc.nat(base.length), (bytes, cut) => {
      for (const packet of [bytes, bytes.subarray(0, cut)]) {
        const answer = responder.answer(packet, 'shop', true)
        if (!Buffer.isBuffer(answer)) continue
        assert.ok(answer.length <= 1232)
        assert.is(decode(answer).id, packet.readUInt16BE())
      }
    }),
    { numRuns: 2000 },
  )
})

packets.run()
