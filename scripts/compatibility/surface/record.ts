/** Records what programs can depend on in a release. `test/compatibility/surface.test.ts` holds later code to it. */
import { join } from 'node:path'
import { writeSurface } from './files.ts'
import { observe } from './observe.ts'

/** `checkout` is a built checkout of the release, and `directory` is `test/compatibility/releases/<release>`. */
export async function recordSurface(checkout: string, directory: string): Promise<void> {
  const { surface } = await observe(checkout)
  writeSurface(join(directory, 'surface'), surface)
}
