/** Which test files run at the same time: while real agents wait, files that only compute use the cores. */

/** Files with real agents, engines or networks. What else the machine does can make them fail. */
const real =
  /^test\/(e2e|scripts\/testbed|node\/(agent\.|api|artifacts\/artifacts|cli|cloud|ingress\/proxy|join|network|runtime))/
/** The longest first, so that nothing long is left for the end. Whatever else there is follows by name. */
const longest = [
  'e2e/duplicate-agents',
  'e2e/partition',
  'e2e/jobs/strict-slots',
  'e2e/releases',
  'e2e/docker',
  'e2e/console',
  'e2e/cluster',
  'e2e/joins',
  'static-checks',
  'sim/promises',
  'sim/encoding',
  'sim/fuzz/seeds',
]
/** Only `--all` runs these. They take long, and `npm test` is above its ten minutes on two cores even without them. */
const long = [
  'e2e/duplicate-agents',
  'e2e/exec/cp',
  'e2e/jobs/schedules',
  'e2e/names/applications',
  'e2e/releases',
  'e2e/what-if/forecast',
  'scripts/day',
]
/** They wait most of the time: for a failure to be noticed, or for a container. More would disturb each other. */
const realAtOnce = 3

export function isLong(file: string): boolean {
  return long.some((name) => file === `test/${name}.test.ts`)
}

export function isReal(file: string): boolean {
  return real.test(file)
}

/** Whether the file may share a process with others: it leaves nothing behind that they could notice. */
export function isShared(file: string): boolean {
  return /^test\/(protocol|sim(?!\/cli|\/quiet\/shared-map))\//.test(file)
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
