/** What the tests of upgrades need: a Docker engine, and the release in the history of this checkout. */
import { suite } from 'uvu'
import { hasCommit } from '../../../scripts/cluster/earlier-commit.ts'
import { skipIf } from '../../skip.ts'
import { suiteInsideEngine } from '../beds/engine.ts'

export async function upgradeSuite(name: string, release: string) {
  const [upgrade, bed] = hasCommit(release)
    ? await suiteInsideEngine(name)
    : [skipIf(`the history of this checkout lacks the commit ${release}`, suite(name))]
  return { upgrade, engine: () => bed! }
}
