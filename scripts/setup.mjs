/**
 * Sets up what is missing, before `npm start` and `npm test`: plain JavaScript, since the Node.js that the
 * machine has may be too old for the rest. The dependencies bring a Node.js of their own where there is one
 * for the platform, and npm puts it first on the path of the scripts that come after this one.
 *
 * `--agent` refuses a machine on which no agent can run, `--test` also gets the tools of tests, and `--package` also
 * writes the commit into `dist/`.
 */
import { spawn, spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'

const leastMajor = 26
const needsLinux =
  'Starling agents need Linux: use a Linux machine, or the container image starling:VERSION, which ' +
  'scripts/release.ts builds (see docs/operations/install.md).'
/** With the Node.js of the dependencies, where there is one. */
const env = { ...process.env, PATH: `${process.cwd()}/node_modules/.bin:${process.env.PATH}` }

function packagesOf(lockFile) {
  return existsSync(lockFile) ? JSON.parse(readFileSync(lockFile, 'utf8')).packages : {}
}

function ownLibc() {
  return process.report.getReport().header.glibcVersionRuntime ? 'glibc' : 'musl'
}

/** An optional package is needed if it has the programs for this platform. */
function isNeeded({ optional, os, cpu, libc }) {
  if (!optional) return true
  if (![os].flat().includes(process.platform)) return false
  return [cpu ?? process.arch].flat().includes(process.arch) && (libc?.includes(ownLibc()) ?? true)
}

function isInstalled() {
  const there = packagesOf('node_modules/.package-lock.json')
  return Object.entries(packagesOf('package-lock.json')).every(([path, locked]) =>
    there[path]
      ? there[path].version === locked.version && existsSync(path)
      : path === '' || !isNeeded(locked),
  )
}

function fail(message) {
  process.stderr.write(`${message}\n`)
  process.exit(1)
}

function install() {
  // Not `npm ci`: it refuses a lock file that leaves out a platform's optional packages. No install scripts:
  // every native part comes prebuilt in its package, and `prepare` would run this file again.
  const flags = ['--no-save', '--ignore-scripts', '--no-audit', '--no-fund', '--loglevel=error']
  // The npm that runs this file passes its own options on, such as those of `npm install --global --omit=optional`.
  const here = ['--no-global', '--location=project', '--no-dry-run', '--no-package-lock-only']
  const all = ['--include=dev', '--include=optional']
  const npm = spawnSync('npm', ['install', ...flags, ...here, ...all], {
    stdio: ['ignore', 2, 2],
    env,
  })
  if (npm.status !== 0) fail('npm could not install the dependencies: see above')
}

function checkNode() {
  const asked = spawnSync('node', ['--version'], { encoding: 'utf8', env })
  // The loader exits with 127, and names the library that is missing.
  if (asked.status === 127)
    fail(`Node.js needs libstdc++ and libatomic (libatomic1 on Debian): ${asked.stderr.trim()}`)
  const version = (asked.stdout ?? 'none').trim()
  if (Number.parseInt(version.slice(1), 10) >= leastMajor) return
  fail(
    `Starling needs Node.js ${leastMajor} or newer; here is ${version}, ` +
      'and the dependencies bring none for this platform',
  )
}

function build(script) {
  const built = spawnSync('node', [script], { stdio: ['ignore', 2, 2], env })
  if (built.status !== 0) fail('the programs could not be built: see above')
}

/** A Docker engine and network tools, while npm installs the rest. Tests skip what is missing, and say so. */
function installTestTools() {
  for (const script of ['install.sh', 'install-rclone.sh'])
    spawn(`scripts/testbed/${script}`, { stdio: ['ignore', 'ignore', 'inherit'] })
}

if (process.argv.includes('--agent') && process.platform !== 'linux') fail(needsLinux)
if (process.platform === 'win32') fail('Starling cannot be built on Windows itself: use WSL 2.')
if (process.argv.includes('--test')) installTestTools()
// Under an old Node.js, such as Debian 12's, npm leaves out the optional packages that need a newer one. The second
// install runs under the Node.js that the first one has brought.
if (!isInstalled()) {
  process.stderr.write('setting up: installing the dependencies (once, about a minute)\n')
  install()
  checkNode()
  if (!isInstalled()) install()
}
checkNode()
if (spawnSync('scripts/is-built').status !== 0) build('scripts/build.mjs')
if (process.argv.includes('--package')) build('scripts/stamp-commit.ts')
