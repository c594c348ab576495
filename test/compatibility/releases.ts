/** The releases that are recorded, and their data. */
import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { root } from '../../scripts/cluster/checkout.ts'
import type { LocalCluster } from '../../scripts/cluster/cluster.ts'
import type { Recorded } from '../../scripts/compatibility/stored/record-directory.ts'

const directory = join(root, 'test/compatibility/releases')

export const releases = readdirSync(directory).sort()

export const fileOf = (release: string, name: string) => join(directory, release, name)

export function recordedOf(release: string): Recorded {
  return JSON.parse(readFileSync(fileOf(release, 'answers.json'), 'utf8'))
}

/** Unpacks the key file, the snapshot, the backup, and the data directory of the cluster's first agent. */
export function unpack(release: string, into: string): void {
  execFileSync('tar', ['-xzf', fileOf(release, 'data.tar.gz'), '--no-same-owner', '-C', into])
  // Otherwise the agent would take the directory for a copy, whose tasks are those of another agent.
  rmSync(join(into, 'n1/place.json'), { force: true })
}

/** The environment of an agent for which a minute has passed since the recording, so that nothing has expired. */
export function soonAfter(release: string, cluster: LocalCluster): NodeJS.ProcessEnv {
  const clock = join(cluster.directory, 'clock')
  writeFileSync(clock, String(recordedOf(release).at + 60_000 - Date.now()))
  const preload = fileURLToPath(new URL('../../scripts/testbed/wrong-clock.ts', import.meta.url))
  return { WRONG_CLOCK_FILE: clock, NODE_OPTIONS: `--no-warnings --import=${preload}` }
}
