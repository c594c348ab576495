/**
 * Compares the rate of submits with that of an earlier commit. Both clusters have three agents and run all the time,
 * and they get the same blocks of jobs in turn. A create-only submit is a conditional write today, and was not then.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { LocalCluster } from '../cluster/cluster.ts'
import { buildCommit } from '../cluster/earlier-commit.ts'
import { atLeast, type Figure, median, round } from './figure.ts'
import { submitAll } from './submit.ts'

const rounds = 3
const paths = { plain: '/v1/jobs?upsert=true', 'create-only': '/v1/jobs' }
/** The work that follows a block must not slow down the other cluster. */
const restMs = 1000

export async function benchSubmitAgainst(commit: string, jobs: number): Promise<Figure[]> {
  const directory = mkdtempSync(join(tmpdir(), 'starling-release-'))
  const clusters: LocalCluster[] = []
  try {
    clusters.push(await LocalCluster.start({ agents: 3 }))
    clusters.push(await LocalCluster.start({ agents: 3, program: buildCommit(commit, directory) }))
    const apis = clusters.map(({ agents }) => agents[0]!.api)
    for (const api of apis)
      for (const [kind, path] of Object.entries(paths))
        await submitAll(api + path, `warm-${kind}`, jobs, 16)
    const figures: Figure[] = []
    for (const atOnce of [1, 64])
      for (const [kind, path] of Object.entries(paths)) {
        const urls = apis.map((api) => api + path)
        const [now, before] = await ratesOf(urls, `${kind}-${atOnce}`, jobs, atOnce)
        const figure = {
          name: `${kind} submits, ${atOnce} at a time, against ${commit}`,
          value: now! / before!,
          unit: 'times',
          note: `${round(now!)} against ${round(before!)} a second`,
        }
        figures.push(kind === 'plain' ? atLeast(1, figure) : figure)
      }
    return figures
  } finally {
    for (const cluster of clusters) await cluster.stop()
    rmSync(directory, { recursive: true, force: true })
  }
}

/** Returns the median rate at each URL. */
async function ratesOf(
  urls: readonly string[],
  prefix: string,
  jobs: number,
  atOnce: number,
): Promise<number[]> {
  const rates = urls.map((): number[] => [])
  for (let turn = 0; turn < rounds; turn++)
    for (const [i, url] of urls.entries()) {
      await sleep(restMs)
      rates[i]!.push((await submitAll(url, `${prefix}-${turn}`, jobs, atOnce)).perSecond)
    }
  return rates.map(median)
}
