/**
 * The container images on one machine, and the time that it takes to pull another. The size of an image follows from
 * its name. Two tasks that need the same image wait for one pull.
 *
 * Sizes (5 MB to 1.5 GB, half of them below 80 MB) and speed (40 MB/s) are assumed, not measured. Not modelled: layers
 * that images share, a busy registry, and images that are removed.
 */

import { hashText } from '../../protocol/base/hash.ts'
import type { DockerSpec } from '../../protocol/records/job/docker.ts'
import { Delay } from '../base/quantile.ts'

const bytesPerSecond = 40_000_000
/** Sizes in kB. The class for delays serves here as a table of quantiles. */
const sizes = new Delay({
  points: [0, 10, 25, 50, 75, 90, 99, 100],
  us: [5000, 12_000, 30_000, 80_000, 180_000, 400_000, 1_000_000, 1_500_000],
})
const million = 1_000_000

export class Images {
  readonly counts = { pulls: 0, shared: 0 }
  /** When each image is, or was, completely pulled. */
  readonly #presentAt = new Map<string, number>()

  /** Pulls the image if that is needed, and returns the microseconds until it is there. */
  waitUs(image: string, pull: DockerSpec['pull'], nowUs: number): number {
    const known = this.#presentAt.get(image)
    if (known !== undefined && known > nowUs) {
      this.counts.shared++
      return known - nowUs
    }
    if (pull === 'never' || (known !== undefined && pull === 'missing')) return 0
    this.counts.pulls++
    const kilobytes = sizes.at(hashText(image) % million)
    const waitUs = Math.ceil((kilobytes * 1000 * million) / bytesPerSecond)
    this.#presentAt.set(image, nowUs + waitUs)
    return waitUs
  }
}
