/**
 * `node scripts/packages.ts [names…]`: installs each package that comes with Starling on three agents, asks it whether
 * all is well, restarts it, asks again, and takes it away with its data. One with a password is also installed again on
 * its old volume with a new one. What a package needs is installed before it. It prints how long each step took.
 */
import { spawnSync } from 'node:child_process'
import { chmodSync } from 'node:fs'
import type { Package } from '../node/features/packages/package.ts'
import { render } from '../node/features/packages/render.ts'
import { listPackages } from '../node/features/packages/sources.ts'
import { program } from './cluster/checkout.ts'
import { LocalCluster } from './cluster/cluster.ts'
import { frugalJava } from './cluster/frugal-java.ts'

interface Step {
  readonly what: string
  readonly words: readonly string[]
  /** So long it is repeated if it fails. */
  readonly patienceMs?: number
}

const limit = '20m'

function installing({ package: name, options }: Package): string[] {
  const java = 'java' in options ? ['--set', `java=${frugalJava}`] : []
  return ['install', name, ...java, '--timeout', limit]
}

function removing({ package: name }: Package): string[] {
  return ['uninstall', name, '--volumes', '--timeout', limit]
}

/** The other packages for whose jobs those of this one wait. */
function neededBy(found: Package): Package[] {
  const needs = render(found, found.package, {}).jobs.flatMap((job) => job.needs ?? [])
  return all.filter((each) => each !== found && needs.includes(each.package))
}

/** The volume outlives the restart, and nothing outlives the last step. */
function stepsOf(found: Package): Step[] {
  const { package: name, secrets } = found
  const needed = neededBy(found)
  const install = { what: 'install', words: installing(found) }
  const status = { what: 'status', words: ['package', 'run', name, 'status'] }
  const withNewPassword = [
    { what: 'uninstall', words: ['uninstall', name, '--wait', '--timeout', limit] },
    { what: 'new password', words: ['secret', 'delete', `${name}-password`] },
    install,
    status,
  ]
  return [
    ...needed.map((each) => ({ what: `install ${each.package}`, words: installing(each) })),
    install,
    status,
    { what: 'restart', words: ['restart', name, '--wait', '--timeout', limit] },
    // Workers need a while to find a master that has started anew.
    { ...status, patienceMs: 120_000 },
    ...(secrets.some((secret) => typeof secret === 'string' && secret.endsWith('-password'))
      ? withNewPassword
      : []),
    { what: 'uninstall', words: removing(found) },
    ...needed.map((each) => ({ what: `uninstall ${each.package}`, words: removing(each) })),
  ]
}

function perform(
  api: string,
  { words, patienceMs = 0 }: Step,
): { ok: boolean; said: string; seconds: number } {
  const startedAt = performance.now()
  const env = { ...process.env, STARLING_API: api }
  const run = () => spawnSync(program, words, { encoding: 'utf8', env })
  let ended = run()
  while (ended.status !== 0 && performance.now() - startedAt < patienceMs) ended = run()
  const { status, stdout, stderr } = ended
  const seconds = (performance.now() - startedAt) / 1000
  return { ok: status === 0, said: `${stdout}${stderr}`, seconds }
}

/** Asks by the command line, as the connection of this process has ended while it waited for the steps. */
function leftovers(api: string): string {
  const items = ['jobs', 'volumes'].flatMap((each) => {
    const { said } = perform(api, { what: each, words: [each, '--json'] })
    return (JSON.parse(said) as { items: { id: string }[] }).items
  })
  return items.map(({ id }) => id).join(', ')
}

const wanted = process.argv.slice(2)
const all = await listPackages()
const packages = all.filter((each) => wanted.length === 0 || wanted.includes(each.package))
const cluster = await LocalCluster.start({ agents: 3, cpu: 8000, memory: 8192 })
const { api } = cluster.agents[0]!
// Programs that refuse to run as root have to reach their volumes.
chmodSync(cluster.directory, 0o755)
try {
  for (const each of packages)
    for (const step of stepsOf(each)) {
      const name = each.package
      const { ok, said, seconds } = perform(api, step)
      process.stdout.write(
        `${ok ? 'ok  ' : 'FAIL'} ${name} ${step.what}  ${seconds.toFixed(1)} s\n`,
      )
      if (ok) continue
      process.stdout.write(said)
      process.exitCode = 1
      break
    }
  const left = leftovers(api)
  if (left !== '') {
    process.stdout.write(`FAIL left behind: ${left}\n`)
    process.exitCode = 1
  }
} finally {
  await cluster.stop()
}
