/** `scripts/setup.mjs` with the real npm, in a small project whose dependencies are files. */
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { root } from '../../scripts/cluster/checkout.ts'

const test = suite('setup')
const project = mkdtempSync(join(tmpdir(), 'starling-setup-'))
const here = { os: [process.platform], cpu: [process.arch] }
/** The running Node.js is too old for `binding`. The one that `runtime` brings is new enough. */
const packages = {
  runtime: { ...here, bin: { node: 'node' } },
  binding: { ...here, engines: { node: '>=99' } },
  foreign: { os: ['aix'] },
}
const asNewer = `data:text/javascript,Object.defineProperty(process,'version',{value:'v99.0.0'})`

function write(path: string, content: string | object): void {
  mkdirSync(join(project, path, '..'), { recursive: true })
  const text = typeof content === 'string' ? content : JSON.stringify(content)
  writeFileSync(join(project, path), text, { mode: 0o755 })
}

function runSetup() {
  const env = {
    ...process.env,
    npm_config_offline: 'true',
    npm_config_cache: join(project, 'cache'),
  }
  const options = { cwd: project, env, encoding: 'utf8' } as const
  return spawnSync(process.execPath, [join(root, 'scripts/setup.mjs')], options)
}

function setUp(): string {
  const { status, stderr } = runSetup()
  assert.is(status, 0, stderr)
  return stderr
}

test.before(() => {
  const [optionalDependencies, locked] = [{}, {}]
  write('scripts/is-built', '#!/bin/sh\n')
  write('package/node', `#!/bin/sh\nexec '${process.execPath}' --import="${asNewer}" "$@"\n`)
  for (const [name, fields] of Object.entries(packages)) {
    const [version, resolved] = ['1.0.0', `file:${name}.tgz`]
    write('package/package.json', { name, version, ...fields })
    execFileSync('tar', ['czf', `${name}.tgz`, 'package'], { cwd: project })
    optionalDependencies[name] = resolved
    locked[`node_modules/${name}`] = { version, resolved, optional: true, ...fields }
  }
  write('package.json', { optionalDependencies })
  const all = { '': { optionalDependencies }, ...locked }
  write('package-lock.json', { lockfileVersion: 3, packages: all })
})

test.after(() => rmSync(project, { recursive: true, force: true }))

test("installs the native packages that npm leaves out under the machine's old Node.js", () => {
  assert.match(setUp(), 'installing')
  assert.ok(existsSync(join(project, 'node_modules/binding')))
  assert.is(setUp(), '')
})

test('names the library that the Node.js of the dependencies lacks', () => {
  write('node_modules/runtime/node', '#!/bin/sh\necho libatomic.so.1: not found >&2\nexit 127\n')
  const { status, stderr } = runSetup()
  assert.is(status, 1)
  assert.match(stderr, /^Node.js needs .*libatomic1.*: libatomic.so.1: not found\n$/)
})

test.run()
