/** However the steps of a rotation interleave, any two nodes can be linked, and all end with the new key alone. */
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { keyName } from '../../../../node/cluster/identity/cluster-key.ts'
import {
  formatKeyring,
  formerLimit,
  parseKeyring,
} from '../../../../node/cluster/identity/keyring.ts'
import {
  accepting,
  type Keys,
  mergedKeys,
  nextKeys,
  patienceMs,
} from '../../../../node/features/trust/key-steps.ts'

const steps = suite('trust/key-steps')
const keyOf = (byte: number) => new Uint8Array(32).fill(byte)
const [old, fresh, other] = [keyOf(1), keyOf(2), keyOf(3)]
const rotation = { key: keyName(fresh), graceUntil: 0 }
const namesOf = ({ keys }: Keys) => keys.map(keyName)
const before: Keys = { keys: [old], former: [] }
const nodeCount = 4

/** `told` has what each node has last heard of each other one, because gossip takes time. */
class Nodes {
  readonly held: Keys[] = Array.from({ length: nodeCount }, (_, i) =>
    i === 0 ? accepting(before, fresh) : before,
  )
  readonly #told = this.held.map(() => this.held.map(() => namesOf(before)))

  act(action: string, at: number, from: number): void {
    const others = () => this.#told[at]!.filter((_, i) => i !== at)
    const ours = this.held[at]!
    if (action === 'hear') this.#told[at]![from] = namesOf(this.held[from]!)
    else if (action === 'fetch') this.held[at] = mergedKeys(ours, this.held[from]!, rotation)
    else this.held[at] = nextKeys(ours, { rotation, now: 1, waitedMs: 0, others }) ?? ours
  }
}

steps('any two nodes can be linked at any time, and all end with the new key', async () => {
  const node = fc.nat(nodeCount - 1)
  const action = fc.tuple(fc.constantFrom('hear', 'fetch', 'step'), node, node)
  const pairs = [0, 1, 2, 3].flatMap((a) => [0, 1, 2, 3].map((b) => [a, b] as const))
  const round = ['fetch', 'hear', 'step'].flatMap((name) =>
    pairs.map((pair) => [name, ...pair] as const),
  )
  const property = fc.property(fc.array(action, { maxLength: 120, size: 'max' }), (actions) => {
    const nodes = new Nodes()
    for (const [name, at, from] of [...actions, ...round, ...round]) {
      nodes.act(name, at, from)
      const inUse = nodes.held.map(({ keys }) => keys[0])
      assert.ok(nodes.held.every(({ keys }) => inUse.every((key) => keys.includes(key))))
    }
    for (const held of nodes.held) assert.equal(held, { keys: [fresh], former: [old] })
  })
  await fc.assert(property, { numRuns: 15 })
})

steps(
  'a node that is stuck holds the others up only for a while, and a grace holds them for its time',
  () => {
    const stuck = { rotation, now: 1, others: () => [namesOf(before), namesOf(added)] }
    const added = accepting(before, fresh)
    const alone = { ...stuck, waitedMs: patienceMs, others: () => [namesOf(before)] }
    assert.is(nextKeys(added, alone), undefined, 'a key that half of the nodes lack is never used')
    assert.is(nextKeys(added, { ...stuck, waitedMs: patienceMs - 1 }), undefined)
    const used = nextKeys(added, { ...stuck, waitedMs: patienceMs })!
    assert.equal(used.keys, [fresh, old])
    assert.is(nextKeys(used, { ...stuck, waitedMs: patienceMs - 1 }), undefined)
    const late = { ...stuck, waitedMs: patienceMs, rotation: { ...rotation, graceUntil: 10 } }
    assert.is(nextKeys(used, late), undefined)
    assert.equal(nextKeys(used, { ...late, now: 10 })!.keys, [fresh])
  },
)

steps(
  'the key of a rotation that has lost only opens secrets, and an old one never comes back',
  () => {
    const won: Keys = { keys: [fresh], former: [old] }
    const lost: Keys = { keys: [other], former: [old] }
    assert.equal(mergedKeys(won, lost, rotation), { keys: [fresh], former: [other, old] })
    assert.equal(mergedKeys(lost, won, rotation).keys, [fresh, other])
    assert.equal(mergedKeys(won, before, rotation), won)
  },
)

steps('the old keys of a node that is behind push out no newer ones', () => {
  const after = (last: number): Keys => ({
    keys: [keyOf(last)],
    former: Array.from({ length: formerLimit }, (_, i) => keyOf(last - 1 - i)),
  })
  const newest = { key: keyName(keyOf(200)) }
  assert.equal(mergedKeys(after(200), after(196), newest), after(200))
  assert.equal(
    mergedKeys(after(196), after(200), newest)
      .former.map(([byte]) => byte)
      .sort(),
    Array.from({ length: formerLimit }, (_, i) => 200 - formerLimit + i),
  )
  assert.equal(
    mergedKeys(after(200), after(100), newest).former.slice(1),
    after(200).former.slice(0, formerLimit - 1),
  )
})

steps('rotations in a row always leave a file that can be read', () => {
  let held = before
  for (let byte = 10; byte < 30; byte++) {
    held = accepting(held, keyOf(byte))
    const ring = { cluster: keyName(old), ...held }
    assert.equal(parseKeyring(formatKeyring(ring)), ring)
    assert.equal([held.keys[0], held.keys.at(-1)], [old, keyOf(byte)])
  }
})

steps.run()
