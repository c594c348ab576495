/** The option `version` chooses a program's files, and an upgrade takes only the steps that the package allows. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { planInstallation } from '../../../../node/features/packages/installation.ts'
import { checkPackage } from '../../../../node/features/packages/package.ts'
import { render } from '../../../../node/features/packages/render.ts'
import { listPackages } from '../../../../node/features/packages/sources.ts'
import { canonicalLength } from '../../../../protocol/base/bytes.ts'
import { limits } from '../../../../protocol/base/limits.ts'
import { check } from '../../../../protocol/base/schema.ts'
import { attributeOf } from '../../../../protocol/placement/fit/attribute.ts'
import { submittedJobSchema } from '../../../../protocol/placement/job/submission.ts'

const test = suite('packages/versions')
const file = (name) => ({ source: `https://example.com/${name}`, sha256: 'a'.repeat(64) })
const versionOf = (version, from) => ({ version, from, artifacts: [file(version)] })
const task = { name: 'main', process: { command: ['true'] } }
const plain = { package: 'db', description: 'A database', jobs: [{ id: 'db', tasks: [task] }] }
const written = {
  ...plain,
  version: '3.0-7',
  options: {
    version: { type: 'text', default: '3.0', description: 'the version' },
    auth: { type: 'boolean', default: false, description: 'a password', fixed: 'reinstall it' },
  },
  versions: [versionOf('1.0', ['0.9']), versionOf('2.0', ['1.0']), versionOf('3.0', ['2.0'])],
  jobs: [{ id: 'db', tasks: [{ ...task, artifacts: [file('java'), '{package.artifacts}'] }] }],
}
const db = checkPackage('db', written)
const installed = (version) => render(db, 'db', { version }).jobs[0]
const withoutVersions = (version) =>
  render(checkPackage('db', { ...plain, version }), 'db', {}).jobs[0]
const upgrade = (spec, given, state = 'successful') =>
  planInstallation(db, { name: 'db', given, isUpgrade: true }, [
    { id: 'db', spec, deployment: { state } },
  ]).jobs[0]

test('an upgrade of the package keeps the version, also one from before the option', () => {
  for (const before of [installed('1.0'), withoutVersions('1.0-2')]) {
    const { tasks, labels } = upgrade(before, {})
    assert.equal(tasks[0].artifacts, [file('java'), file('1.0')])
    assert.is(labels['package.version'], '1.0-7')
  }
})

test('a version for another platform has its own files and nodes', () => {
  const substitutes = [{ replaces: file('java').source, ...file('arm-java') }]
  const arm = { ...versionOf('3.0-arm64', []), platform: 'linux/arm64', substitutes }
  const both = checkPackage('db', { ...written, versions: [...written.versions, arm] })
  const [{ tasks, constraints }] = render(both, 'db', { version: arm.version }).jobs
  assert.equal(tasks[0].artifacts, [file('arm-java'), file('3.0-arm64')])
  const [{ attribute, value }] = constraints
  assert.is(attributeOf(attribute, 'm', { labels: {}, platform: 'linux/arm64' }), value)
  assert.is(attributeOf(attribute, 'm', { labels: { [attribute]: 'own' }, platform: value }), 'own')
})

test('an installation on old volumes takes only the listed steps too', () => {
  const again = (given, hasVolumes = true, spec = installed('2.0')) =>
    planInstallation(db, { name: 'db', given, isUpgrade: false }, [], {
      id: 'db',
      spec,
      hasVolumes,
    }).jobs[0].labels['package.version']
  assert.throws(() => again({ version: '1.0' }), /from version 2.0/)
  const upgrading = upgrade(installed('1.0'), { version: '2.0' })
  assert.throws(() => again({ version: '3.0' }, true, upgrading), /from version 1.0/)
  assert.equal(
    [again({}), again({ version: '3.0' }), again({ version: '1.0' }, false)],
    ['2.0-7', '3.0-7', '1.0-7'],
  )
})

test('only the listed steps are accepted', () => {
  assert.equal(upgrade(installed('1.0'), { version: '2.0' }).tasks, installed('2.0').tasks)
  assert.throws(() => upgrade(installed('1.0'), { version: '3.0' }), /1.0 can change to 2.0/)
  assert.throws(() => upgrade(installed('3.0'), { version: '2.0' }), /cannot safely change/)
  assert.throws(() => installed('4'), /no version 4: .*1.0 or 2.0 or 3.0/)
})

test('an unfinished step cannot be skipped, and only a failed one can be undone', () => {
  const step = upgrade(installed('1.0'), { version: '2.0' })
  for (const state of ['running', 'reverted'])
    for (const job of [step, upgrade(step, {}, state)])
      assert.throws(() => upgrade(job, { version: '3.0' }, state), /from version 1.0 to 3.0/)
  assert.equal(upgrade(step, { version: '3.0' }).tasks, installed('3.0').tasks)
  assert.equal(upgrade(step, { version: '1.0' }, 'reverted').tasks, installed('1.0').tasks)
  assert.throws(() => upgrade(step, { version: '1.0' }), /cannot safely change/)
})

test('the same holds for a system job, which has no deployment', () => {
  const spec = { ...upgrade(installed('1.0'), { version: '2.0' }), type: 'system' }
  const change = (version, proven, troubled) => () =>
    planInstallation(
      checkPackage('db', written),
      { name: 'db', given: { version }, isUpgrade: true },
      [{ id: 'db', spec, count: 3, proven, troubled }],
    )
  assert.not.throws(change('1.0', 0, 1))
  assert.throws(change('3.0', 0, 1), /from version 1.0 to 3.0/)
  assert.throws(change('1.0', 2, 1), /cannot safely change/)
  assert.not.throws(change('3.0', 3, 0))
})

test('a version that the package has dropped changes only on request', () => {
  assert.throws(() => upgrade(withoutVersions('0.9-1'), {}), /no version 0.9/)
  assert.equal(upgrade(withoutVersions('0.9-1'), { version: '1.0' }).tasks, installed('1.0').tasks)
})

test('a fixed option is also fixed for an installation from before it', () => {
  assert.throws(() => upgrade(withoutVersions('3.0-1'), { auth: true }), /reinstall it/)
  assert.equal(upgrade(withoutVersions('3.0-1'), { auth: false }), installed('3.0'))
})

test('the default must be one of the versions', () => {
  const versions = [versionOf('1.0', [])]
  assert.throws(() => checkPackage('db', { ...written, versions }), /options.version/)
})

test('each bundled version gives valid jobs, open and secured', async () => {
  const all = { auth: true, tls: 'pem', tlsDomain: 'example.com', rackLabel: 'zone' }
  const packages = (await listPackages()).filter(({ versions }) => versions?.length > 1)
  assert.is(packages.length, 5)
  for (const found of packages) {
    const secured = Object.fromEntries(Object.entries(all).filter(([name]) => found.options[name]))
    for (const { version } of found.versions)
      for (const given of [{}, secured]) {
        const { jobs, ready, secrets } = render(found, 'shop/data', { ...given, version })
        for (const job of jobs) {
          const { issues = [], value } = check(submittedJobSchema, job)
          assert.equal(issues, [])
          assert.ok(
            canonicalLength(value) < 0.9 * limits.recordBodyBytes,
            `${found.package} ${canonicalLength(value)}`,
          )
        }
        if (found.options.auth === undefined) continue
        assert.is(ready.includes('no authentication'), !given.auth)
        assert.is(
          secrets.some((name) => /-(password|secret)$/.test(name)),
          given.auth === true,
        )
      }
  }
})

test.run()
