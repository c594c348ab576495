/**
 * The package as `npm pack` makes it, installed where a user would have it. The dependencies are ours, linked beside
 * it, so that no registry is asked; and only those that a user gets too.
 */
import { spawnSync } from 'node:child_process'
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { Validator } from '@seriousme/openapi-schema-validator'
import { Ajv2020 } from 'ajv/dist/2020.js'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { commitOf } from '../../node/base/commit.ts'
import { needsLinux } from '../../node/base/platform.ts'
import { version } from '../../node/base/version.ts'
import { root } from '../../scripts/cluster/checkout.ts'
import type { Document } from '../node/api/described.ts'
import { skipIf } from '../skip.ts'
import { Installed } from './installed.ts'

const test = suite('package')
const folder = mkdtempSync(join(tmpdir(), 'starling package '))
const modules = join(folder, 'node_modules')
const starling = join(modules, '.bin/starling')
const oldNode = join(folder, 'old')
const macTools = join(folder, 'mac')
const home = join(modules, 'starling')
const job = join(home, 'scripts/examples/hello.yaml')

/** From another directory, with this Node.js as the user's own. */
const path = `${dirname(process.execPath)}:/usr/bin:/bin`
const installed = new Installed(starling, folder, path)

/** Node.js and `uname` say that this is a Mac. */
const onMac = {
  PATH: `${macTools}:${path}`,
  NODE_OPTIONS: `--import=data:text/javascript,Object.defineProperty(process,'platform',{value:'darwin'})`,
}
const hidingProc = [
  ...['unshare', '--map-root-user', '--mount', 'sh', '-c'],
  ...['mount -t tmpfs none /proc && exec "$@"', 'sh'],
]
const canHideProc = installed.run([...hidingProc, 'true']).status === 0

function writeProgram(file: string, script: string): void {
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, `#!/bin/sh\n${script}\n`, { mode: 0o755 })
}

/** Packing installs what is missing; nothing is downloaded for it, so what is missing is a reason to skip. */
const packed = spawnSync('npm', ['pack', '--offline', '--pack-destination', folder], {
  cwd: root,
  encoding: 'utf8',
})
const commit = commitOf(root)
const isIncomplete = /ENOTCACHED/.test(packed.stderr)
const testPackage = skipIf(isIncomplete && 'the package cannot be built before `npm install`', test)

test.before(() => {
  if (isIncomplete) return
  if (packed.status !== 0) throw new Error(`npm pack failed: ${packed.stderr}`)
  mkdirSync(join(modules, '.bin'), { recursive: true })
  writeProgram(join(macTools, 'uname'), 'echo Darwin')
  // Before 12.3, macOS has no `readlink -f`.
  writeProgram(join(macTools, 'readlink'), `[ "$1" != -f ] && PATH='${path}' exec readlink "$@"`)
  const { dependencies } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  const unpacked = installed.run(['tar', 'xzf', `starling-${version}.tgz`, '-C', modules])
  assert.is(unpacked.status, 0, unpacked.stderr)
  spawnSync('mv', [join(modules, 'package'), home])
  symlinkSync('../starling/scripts/starling', starling)
  for (const name of Object.keys(dependencies)) {
    mkdirSync(dirname(join(modules, name)), { recursive: true })
    symlinkSync(join(root, 'node_modules', name), join(modules, name))
  }
})

test.after(() => rmSync(folder, { recursive: true, force: true }))

testPackage('holds what runs, and no tests', () => {
  const listed = installed.run(['find', home, '-type', 'f']).stdout
  assert.not.match(listed, /(?<!\.d)\.ts$|\.test\.|\/test\/|scripts\/bench/m)
  assert.match(listed, /dist\/sim\/scenario\/library\/quiet\.yaml/)
  assert.match(readFileSync(join(home, 'CHANGELOG.md'), 'utf8'), `\n## ${version}\n`)
  assert.match(installed.said(['run', '--example', 'service']), /^id: web/m)
})

const usingClient = `import { connect, type Schemas, StarlingError } from 'starling/client'
const starling = connect()
const tasks = [{ name: 'a', process: { command: ['true'] } }]
await starling.request('POST /v1/jobs', { body: { id: 'a/b', count: 0, tasks } })
const job: Schemas['Job'] = await starling.request('GET /v1/jobs/{id}', { params: { id: 'a/b' } })
const ids: string[] = (await starling.list('GET /v1/jobs', { query: { limit: 1 } })).map(({ id }) => id)
const error = await starling.request('GET /v1/jobs/{id}', { params: { id: 'none' } }).catch((error) => error)
let stream = ''
for await (const line of starling.logs('hello', { follow: true })) if ((stream = line.stream)) break
console.info(job.count, ids.join(), error instanceof StarlingError && error.status, stream.slice(0, 3))
export async function mistakes() {
  // @ts-expect-error
  await starling.request('GET /v1/jobs/{id}')
  // @ts-expect-error
  await starling.request('POST /v1/jobs/{id}/scale', { params: { id: 'a' }, body: { count: true } })
  // @ts-expect-error
  return (await starling.request('GET /v1/cluster')).nothing
}
`

/** The program is compiled without any other package's types. */
function checkClient(at: { STARLING_API: string }): void {
  writeFileSync(join(folder, 'user.mts'), usingClient)
  const flags = '--strict --module nodenext --target es2022 user.mts'.split(' ')
  const compiled = installed.run([join(root, 'node_modules/.bin/tsc'), ...flags])
  assert.is(compiled.status, 0, compiled.stdout)
  const { stdout, stderr } = installed.run(['node', 'user.mjs'], at)
  assert.is(stdout, '0 a/b,hello 404 std\n', stdout + stderr)
}

async function checkOpenApi(api: string): Promise<void> {
  const document = (await (await fetch(`${api}/openapi.json`)).json()) as Document
  assert.equal(await new Validator().validate({ ...structuredClone(document) }), { valid: true })
  // The official schema cannot express the following rules.
  const ajv = new Ajv2020()
  for (const [name, schema] of Object.entries(document.components.schemas))
    assert.ok(ajv.validateSchema(schema), `${name}: ${ajv.errorsText()}`)
  const ids: string[] = []
  for (const [path, item] of Object.entries(document.paths))
    for (const { operationId, parameters } of Object.values(item)) {
      const declared = parameters
        .filter((each) => each.in === 'path')
        .map(({ name }) => `{${name}}`)
      assert.equal(
        path.split('/').filter((part) => /[{:*]/.test(part)),
        declared,
      )
      ids.push(operationId)
    }
  const paths = Object.keys(document.paths).map((path) => path.replace(/\{\w+\}/g, '{}'))
  for (const names of [ids, paths]) assert.equal(names, [...new Set(names)])
}

testPackage('an agent runs a job and serves the console, and its record is replayed', async () => {
  const record = join(folder, 'life.record')
  await installed.withAgent(['--record', record], async (at) => {
    await installed.checkVersion({ version, commit }, at)
    await installed.checkConsole(at.STARLING_API)
    await installed.checkJob(job, at)
    checkClient(at)
    await checkOpenApi(at.STARLING_API)
    // An upgrade replaces the programs of an agent that runs.
    rmSync(join(home, 'dist/node/base/archive/process.js'))
    installed.said(['cp', job, 'hello:'], at)
    assert.is(installed.said(['cp', 'hello:hello.yaml', 'back'], at), '')
    assert.is(readFileSync(join(folder, 'back'), 'utf8'), readFileSync(job, 'utf8'))
    assert.match(installed.said(['ps'], { ...at, ...onMac }), 'hello')
  })
  assert.match(installed.said(['replay', record]), /no difference/)
})

testPackage('the simulator has its scenarios, its workers and its report', () =>
  installed.checkSimulator(),
)

testPackage('a package without a commit names none', () => {
  for (const content of ['', 'not a commit\n']) {
    writeFileSync(join(home, 'dist/commit'), content)
    assert.equal(JSON.parse(installed.said(['version', '--json'])), { version })
  }
})

testPackage('with a Node.js that is too old it takes its own, or says so in one line', () => {
  writeProgram(join(oldNode, 'node'), 'echo v20.20.2')
  const withOld = { PATH: `${oldNode}:/usr/bin:/bin` }
  const { status, stderr } = installed.run([starling, 'version'], withOld)
  assert.is(status, 1)
  assert.is(stderr, 'starling: Node.js 26 or newer is needed; here is v20.20.2\n')
  symlinkSync(process.execPath, join(modules, '.bin/node'))
  assert.is(installed.said(['--version'], withOld), `${version}\n`)
})

testPackage('an install without its programs says so in one line', () => {
  const launcher = join(folder, 'unbuilt/scripts/starling')
  cpSync(join(home, 'scripts/starling'), launcher)
  for (const verb of ['--version', 'sim']) {
    const { status, stderr } = installed.run([launcher, verb])
    assert.is(status, 1)
    assert.match(stderr, /^starling: the programs are missing in .*--ignore-scripts\)\n$/)
  }
})

testPackage('`npm install` in a checkout neither builds nor installs again', () => {
  const checkout = join(folder, 'checkout')
  cpSync(join(root, 'scripts/prepare.mjs'), join(checkout, 'scripts/prepare.mjs'))
  const { scripts } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  writeFileSync(join(checkout, 'package.json'), JSON.stringify({ scripts }))
  // There is no setup.mjs, so this fails if it is run.
  const npm = spawnSync('npm', ['install', '--offline'], { cwd: checkout, encoding: 'utf8' })
  assert.is(npm.status, 0, npm.stderr)
})

testPackage('on a Mac each way to start an agent says one sentence, and writes nothing', () => {
  const data = join(folder, 'mac-data')
  const script = (name: string) => join(root, 'scripts', name)
  const { scripts } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
  const [, setup, ...setupFlags] = scripts.prestart.split(' ')
  const before = readdirSync(folder)
  for (const [command, prefix] of [
    [[starling, 'agent', '--data', data], 'error: '],
    [['node', join(root, setup), ...setupFlags], ''],
    [['node', script('start.ts'), '--data', data], ''],
    [['sh', script('install.sh'), '--from', data], 'install.sh: '],
    [['sh', script('release/single-file.sh'), 'agent'], ''],
  ] as const) {
    const { status, stdout, stderr } = installed.run(command, onMac)
    assert.equal([status, stdout, stderr], [1, '', `${prefix}${needsLinux}\n`])
  }
  assert.equal(readdirSync(folder), before)
})

const withoutProc = 'on a Mac, which has no /proc, the command line and the simulator work'
skipIf(!canHideProc && 'this user cannot hide /proc with unshare', testPackage)(withoutProc, () => {
  // The help loads every verb.
  const lines = ['--help', 'agent --check', 'sim --scenario quiet --members 5 --seconds 2']
  for (const line of lines) {
    const { status, stderr } = installed.run([...hidingProc, starling, ...line.split(' ')], onMac)
    assert.is(status, 0, `${line}: ${stderr}`)
  }
})

test.run()
