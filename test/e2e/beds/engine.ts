/** Runs a test file in the network namespace of its own Docker engine. */
import { suite, type Test } from 'uvu'
import { type EngineBed, insideEngine } from '../../../scripts/testbed/inside-engine.ts'
import { skipIf } from '../../skip.ts'

/** The suite of a test file that needs the engine. Without an engine it skips its tests, and there is no bed. */
export async function suiteInsideEngine(name: string): Promise<[Test, EngineBed?]> {
  const bed = await insideEngine(process.argv[1]!)
  // The process inside has run the tests.
  if (bed === undefined) process.exit()
  return 'skipped' in bed ? [skipIf(bed.skipped, suite(name))] : [suite(name), bed]
}
