/** Runs a test on the machines of the controller fuzzer, where cores and controllers share one virtual clock. */
import * as assert from 'uvu/assert'
import type { Config } from '../../protocol/base/config.ts'
import { Random } from '../../protocol/base/random.ts'
import { pinGlobals } from '../../scripts/controller-fuzzer/world/determinism.ts'
import { World } from '../../scripts/controller-fuzzer/world/world.ts'

export function withWorld(
  members: number,
  test: (world: World) => Promise<void>,
  config: Partial<Config> = {},
): () => Promise<void> {
  return async () => {
    const world = new World(new Random(1), config)
    const unpin = pinGlobals(new Random(2), () => world.now)
    try {
      for (let i = 0; i < members; i++) world.addMachine(i === 0 ? undefined : 'n1')
      await world.advance(20_000)
      world.phase = 'faults'
      await test(world)
    } finally {
      unpin()
    }
    assert.equal([...world.findings], [])
  }
}
