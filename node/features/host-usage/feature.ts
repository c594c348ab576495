/** Samples the load, memory and disk of this machine once a minute. */
import { statfs } from 'node:fs/promises'
import { availableParallelism, freemem, loadavg, totalmem } from 'node:os'
import { join } from 'node:path'
import type { Context, Feature } from '../../api/feature.ts'
import type { Host } from '../../api/host-usage.ts'
import { Controller } from '../../base/controller/controller.ts'
import { bytesPerMib } from '../../tasks/runtime/runtime.ts'
import { peakSteps } from '../../tasks/usage/steps.ts'
import { intervalMs, readSamples, writeSample } from './ring-file.ts'
import { hostUsageRoute } from './route.ts'

/** Other conditions report a full or read-only disk, and a lack of file descriptors. */
const expectedErrors = ['ENOSPC', 'EDQUOT', 'EROFS', 'EMFILE', 'ENFILE']

export function hostUsageFeature({ backend, dataDir, nodeName, self, view }: Context): Feature {
  const path = join(dataDir, 'host-usage')
  const controller = new Controller({
    name: 'host-usage',
    resyncMs: intervalMs,
    backoff: { firstMs: intervalMs, maxMs: intervalMs },
    async reconcile() {
      const { now } = await measure(dataDir, view().time())
      await writeSample(path, now).catch((error) => {
        if (!expectedErrors.includes(error.code)) throw error
      })
    },
  })
  async function readOwn(since: number | undefined): Promise<Host> {
    const { total, now } = await measure(dataDir, view().time())
    const samples = since === undefined ? [] : [...(await readSamples(path, since, now.at)), now]
    return {
      node: nodeName,
      nodeId: self,
      total,
      now,
      ...peakSteps(samples, intervalMs),
      deployments: [],
    }
  }
  return { controllers: [controller], routes: [hostUsageRoute(backend, readOwn)] }
}

/** As in `df`, the blocks that only root may use are neither used nor available. */
async function measure(dataDir: string, at: number): Promise<Pick<Host, 'total' | 'now'>> {
  const { blocks, bfree, bavail, bsize } = await statfs(dataDir)
  const mib = (bytes: number): number => Math.max(0, Math.round(bytes / bytesPerMib))
  const [memory, disk] = [totalmem(), (blocks - bfree) * bsize]
  return {
    total: { cores: availableParallelism(), memory: mib(memory), disk: mib(disk + bavail * bsize) },
    now: {
      at: Math.floor(at),
      load: loadavg()[0]!,
      memory: mib(memory - freemem()),
      disk: mib(disk),
    },
  }
}
