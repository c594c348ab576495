/**
 * The `prepare` script. It builds the programs when npm makes a package or a link of this checkout: for `npm pack`, an
 * install from a git URL, and `npm link`. It is plain JavaScript for the same reason as `setup.mjs`.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, lstatSync, mkdirSync, realpathSync, unlinkSync } from 'node:fs'
import { join } from 'node:path'

const { env } = process
const isGlobal = env.npm_config_global === 'true' || env.npm_config_location === 'global'
/** To install from git, npm clones the repository and runs a second `npm install` in the clone, with this variable. */
const isSecondInstall = env._PACOTE_NO_PREPARE_ !== undefined

function isHere(path) {
  return path !== undefined && existsSync(path) && realpathSync(path) === realpathSync('.')
}

/** `npm install` in the checkout only gets the dependencies. It may have been told to leave out the build tools. */
function isPlainInstall() {
  return !isGlobal && /^(install|ci)/.test(env.npm_command) && isHere(env.npm_config_local_prefix)
}

/**
 * The second install inherits `--global` (npm/cli#3692). So it replaces the directory that the first one is about to
 * fill with a link to the clone, which npm then deletes. This puts the directory back.
 *
 * npm must not unpack dependencies into that directory meanwhile. It waits with them only for a package that bundles
 * one, and that is why package.json has `bundleDependencies`. In a global install npm then fails with any optional
 * package that does not compile, so `dockerode`, which has one, is in the workspace `scripts/bundled/`.
 */
function undoGlobalLink() {
  const path = join(env.npm_config_global_prefix, 'lib/node_modules', env.npm_package_name)
  if (!isHere(path) || !lstatSync(path).isSymbolicLink()) return
  unlinkSync(path)
  mkdirSync(path)
}

if (isGlobal && isSecondInstall) undoGlobalLink()
else if (!isPlainInstall()) {
  const setup = spawnSync(process.execPath, ['scripts/setup.mjs', '--package'], {
    stdio: 'inherit',
  })
  process.exitCode = setup.status ?? 1
}
