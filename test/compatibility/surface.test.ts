/** Holds the current code to the surface that was recorded of each release: a change may only add to it. */
import { globSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { root } from '../../scripts/cluster/checkout.ts'
import { commandLines } from '../../scripts/compatibility/surface/command-lines.ts'
import { type Break, breaksBetween } from '../../scripts/compatibility/surface/compare.ts'
import { readSurface } from '../../scripts/compatibility/surface/files.ts'
import { type Observed, observe } from '../../scripts/compatibility/surface/observe.ts'

const surface = suite('compatibility/surface')
const recorded = globSync(join(root, 'test/compatibility/releases/*/surface')).sort()
let now: Observed

/**
 * Where two releases differ from each other, the later one stands. This cannot excuse a change of the current code,
 * because the latest release has no such list.
 */
const superseded: { readonly [release: string]: readonly RegExp[] } = {
  '6ea7c189': [
    // It is still 5 minutes, except for the end of a batch, for which that release did not wait.
    /^commands (drain|run|scale|stop) --timeout has the default none /,
    // Each type of event is still taken. A misspelt one is refused, where it gave no events.
    /^routes GET \/v1\/events query type takes only /,
    // Only with the later parameter `brief`.
    /^routes GET \/v1\/jobs answer 200 \S+\.items\[\]\.spec may now be missing$/,
    // Only in jobs that this release did not take, such as those with secrets.
    /^routes GET \/v1\/jobs(\/\*)? answer 200 \S+\.env\.\* is boolean or number or object or string /,
  ],
}

/** Verbs with `--json` that no command line runs, and why. */
const notRun = {
  artifact: 'it prints the answer of its route',
  install: 'it prints what `run` prints, and its jobs would download their programs',
  login: 'it needs a provider of OpenID Connect',
  size: 'it takes seconds, and test/e2e/size.test.ts reads its JSON',
  'what-if': 'it takes seconds, and prints what `sim --from` prints',
}

const shownMax = 40

function report(release: string, breaks: readonly string[]): string {
  const more = breaks.length > shownMax ? [`and ${breaks.length - shownMax} more`] : []
  const head = `Programs that were written for release ${release} would break. Keep what it had:`
  return [head, ...breaks.slice(0, shownMax), ...more].join('\n  ')
}

surface.before(async () => {
  now = await observe(root)
})

surface('releases are recorded', () => {
  assert.ok(recorded.length >= 2)
})

for (const directory of recorded) {
  const release = basename(dirname(directory))
  surface(`all that ${release} offered to programs is still there`, async () => {
    const lineOf = ({ path, change }: Break) => `${path} ${change}`
    const breaks = (await breaksBetween(readSurface(directory), now.surface))
      .map(lineOf)
      .filter((line) => !superseded[release]?.some((pattern) => pattern.test(line)))
    assert.ok(breaks.length === 0, report(release, breaks))
  })
}

surface('each command line works, so the next release is recorded whole', () => {
  assert.ok(now.failed.length === 0, now.failed.join('\n'))
})

surface('each verb with --json has a command line', () => {
  const verbs = [...now.surface.get('commands')!.parts].filter(([, verb]) =>
    verb.parts.has('--json'),
  )
  const run = commandLines.filter(({ line }) => line.includes('--json'))
  const without = verbs
    .map(([name]) => name)
    .filter((name) => !run.some(({ line }) => line.startsWith(`${name} `)))
  assert.equal(without.sort(), Object.keys(notRun), 'add a line to surface/command-lines.ts')
})

surface.run()
