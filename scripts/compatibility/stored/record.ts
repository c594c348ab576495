/** Records what a release stores and sends. `test/compatibility/` holds later code to it. */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { writeSurface } from '../surface/files.ts'
import { layoutOf } from './layout.ts'
import { recordDirectory } from './record-directory.ts'
import { collectSamples } from './record-samples.ts'
import { writeSamples } from './samples.ts'
import { describeSchemas } from './schemas.ts'

/** `checkout` is a built checkout of the release, and `directory` is `test/compatibility/releases/<release>`. */
export async function recordStored(checkout: string, directory: string): Promise<void> {
  mkdirSync(directory, { recursive: true })
  const layout = await layoutOf(checkout)
  writeSurface(join(directory, 'schemas'), describeSchemas(layout))
  const journal = await recordDirectory(checkout, directory)
  writeSamples(join(directory, 'samples.txt'), collectSamples(checkout, layout, journal))
}
