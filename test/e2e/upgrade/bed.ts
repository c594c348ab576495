/** What the tests of upgrades need: a Docker engine, and the release in the history of this checkout. */
import { suite } from 'uvu'
import { hasCommit } from '../../../scripts/cluster/earlier-commit.ts'
import { whyNoEngine } from '../../node/runtime/docker/engine.ts'
import { skipIf } from '../../skip.ts'
import { insideEngine } from '../beds/engine.ts'

export async function upgradeSuite(name: string, release: string) {
  const obstacle = hasCommit(release)
    ? whyNoEngine()
    : `the history of this checkout lacks the commit ${release}`
  const bed = obstacle === undefined ? await insideEngine(process.argv[1]!) : undefined
  return { upgrade: skipIf(obstacle, suite(name)), engine: () => bed! }
}
