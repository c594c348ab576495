/** Which test files run at the same time: while real agents wait, files that only compute use the cores. */

import { readFileSync } from 'node:fs'

/** Files with real agents, engines or networks. What else the machine does can make them fail. */
const real =
  /^test\/(e2e|compatibility|scripts\/testbed|node\/(agent\/agent\.|api\/(?!auth\/)|cli|cluster\/network|tasks\/runtime|features\/(artifacts\/artifacts|cloud|ingress\/proxy|join)))/
/** Sockets and polls have time limits, which a file at the lowest priority can miss. */
const waitsInRealTime = /\.listen\(|await until\w*\(|AbortSignal\.timeout\(|startApi\(/
/** Files that leave nothing behind in their process that another file could notice. */
const shared =
  /^test\/(protocol|sim(?!\/cli|\/quiet\/shared-map)|node\/(console|compat|features\/(advice|upgrade)))\//
/** The longest first, so that nothing long is left for the end. Whatever else there is follows by name. */
const longest = [
  'e2e/duplicate-agents',
  'e2e/upgrade/from-5cfa0ea0',
  'e2e/upgrade/from-e7734920',
  'e2e/mesh/',
  'e2e/partition',
  'e2e/jobs/strict-slots',
  'e2e/releases',
  'e2e/docker',
  'e2e/current-docker',
  'e2e/console',
  'e2e/cluster',
  'e2e/joins',
  'e2e/tour',
  'static-checks',
  'sim/shards',
  'sim/promises',
  'sim/fuzz/mixed',
  'sim/encoding',
  'sim/fuzz/seeds',
]
/** They wait most of the time: for a failure to be noticed, or for a container. More would disturb each other. */
const realAtOnce = 3

const realFiles = new Map<string, boolean>()

export function isReal(file: string): boolean {
  if (!realFiles.has(file))
    realFiles.set(file, real.test(file) || waitsInRealTime.test(readFileSync(file, 'utf8')))
  return realFiles.get(file)!
}

export function isShared(file: string): boolean {
  return shared.test(file) && !isReal(file)
}

export function inOrder(files: readonly string[]): string[] {
  const rank = (file: string) => {
    const found = longest.findIndex((name) => file.includes(name))
    return found < 0 ? longest.length : found
  }
  return [...files].sort((a, b) => rank(a) - rank(b) || (a < b ? -1 : 1))
}

/**
 * The first of the waiting files for which there is room beside the running ones. Each core has one file that computes,
 * at the lowest priority. So it uses only the time that real agents leave.
 */
export function nextFile(
  waiting: readonly string[],
  running: readonly string[],
  cores: number,
): string | undefined {
  const real = running.filter(isReal).length
  const computing = running.length - real
  return waiting.find((file) => (isReal(file) ? real < realAtOnce : computing < cores))
}
