/**
 * Real installs from a git URL, with the machine's own npm and Node.js. The repository has the files of this checkout
 * as they are now. Nothing is downloaded: npm's cache has the dependencies since the checkout was set up.
 */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { pathToFileURL } from 'node:url'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { version } from '../../node/base/version.ts'
import { root } from '../../scripts/cluster/checkout.ts'
import { skipIf } from '../skip.ts'
import { Installed } from './installed.ts'
import { serveLockedPackages } from './locked-registry.ts'

const test = suite('git install')
const folder = mkdtempSync(join(tmpdir(), 'starling-git-'))
const repository = join(folder, 'repository')
const removeFolder = () => rmSync(folder, { recursive: true, force: true })
test.after(removeFolder)
process.once('exit', removeFolder)

/** Without the Node.js of this checkout's dependencies. */
const path = process.env
  .PATH!.split(':')
  .filter((each) => !each.includes('node_modules'))
  .join(':')

function git(directory: string, ...words: string[]): string {
  const author = ['-c', 'user.name=Test', '-c', 'user.email=test@example.com']
  return execFileSync('git', [...author, ...words], { cwd: directory, encoding: 'utf8' })
}

/** Returns its commit. */
function makeRepository(): string {
  const files = git(root, 'ls-files', '-z', '--cached', '--others', '--exclude-standard')
  for (const file of files.split('\0'))
    if (file !== '' && existsSync(join(root, file)))
      cpSync(join(root, file), join(repository, file))
  git(repository, 'init', '--quiet')
  git(repository, 'add', '.')
  git(repository, 'commit', '--quiet', '--no-verify', '--no-gpg-sign', '--message', 'all')
  return git(repository, 'rev-parse', 'HEAD').slice(0, 8)
}

/** Resolves with the exit code of npm and its complaints. */
async function install(home: string, flags: readonly string[]): Promise<[number, string]> {
  writeFileSync(join(home, 'package.json'), '{}')
  mkdirSync(join(home, 'prefix'))
  const env = {
    ...process.env,
    PATH: path,
    npm_config_prefix: join(home, 'prefix'),
    npm_config_cache: join(folder, 'cache'),
    npm_config_registry: registry,
    npm_config_noproxy: '127.0.0.1',
    // Without headers there, optional native parts are neither compiled nor is anything downloaded for them.
    npm_config_nodedir: home,
  }
  const words = ['install', '--no-audit', ...flags, `git+${pathToFileURL(repository)}`]
  const npm = spawn('npm', words, { cwd: home, env, stdio: ['ignore', 'ignore', 'pipe'] })
  const [[code], complaints] = await Promise.all([once(npm, 'exit'), text(npm.stderr)])
  return [code, complaints]
}

/** `command` is where npm puts `starling`, below a directory of its own. */
async function testInstall(name: string, flags: readonly string[], command: string): Promise<void> {
  if (commit === undefined) return skipIf('this is no git checkout', test)(name, () => {})
  const home = mkdtempSync(join(folder, 'home-'))
  const [code, complaints] = await install(home, flags)
  const isIncomplete = code !== 0 && /E404[\s\S]*\.tgz/.test(complaints)
  skipIf(isIncomplete && "npm's cache lacks a dependency", test)(name, async () => {
    assert.is(code, 0, complaints)
    const installed = new Installed(join(home, command), home, path)
    await installed.withAgent([], async (at) => {
      await installed.checkVersion({ version, commit }, at)
      await installed.checkJob(join(root, 'scripts/examples/hello.yaml'), at)
      await installed.checkConsole(at.STARLING_API)
    })
    installed.checkSimulator()
  })
}

const commit = existsSync(join(root, '.git')) ? makeRepository() : undefined
const registry = await serveLockedPackages()
await testInstall('into a project', [], 'node_modules/.bin/starling')
await testInstall('with --global', ['--global'], 'prefix/bin/starling')

test.run()
