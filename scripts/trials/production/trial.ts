/** Follows the production guide from empty machines, through a bad release, to the recovery from their loss. */
import assert from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { version } from '../../../node/base/version.ts'
import { keepDownloads } from '../../cluster/downloads.ts'
import { untilAnswer } from '../../cluster/wait.ts'
import { whyNoS3Server } from '../../testbed/s3-server.ts'
import { enterSealedNetwork, isSealed } from '../../testbed/sealed.ts'
import { step } from '../compose/bed.ts'
import { shell } from '../install/bed.ts'
import { Company, release, servers } from './company.ts'
import { boundMs } from './machine.ts'
import { blocksUnder } from './page.ts'

/** The page has the version of web, the database user, and each order with the version of its worker. */
const orders = 'shop: apple/v1 pear/v2 plum/v1'

export async function tryProduction(): Promise<boolean> {
  assert.ifError(whyNoS3Server())
  if (!isSealed()) await prepare()
  enterSealedNetwork()
  assert.ok(isSealed(), 'this trial needs root')
  const company = new Company()
  try {
    await company.start()
    await step('the five steps serve the application over HTTPS', () => setUp(company))
    await step('logs go to rsyslog', () => exportLogs(company))
    await step('a bad release costs no request, and is rolled back', () => releaseBadly(company))
    await step('one command restores the database', () => restoreDatabase(company))
    await step('new servers have the same rows, and the logs are kept', () => recover(company))
    return true
  } catch (error) {
    await company.printDiagnosis()
    throw error
  } finally {
    await company.stop()
  }
}

async function prepare(): Promise<void> {
  await keepDownloads('postgres', { replicas: 1 })
  rmSync(release, { recursive: true, force: true })
  shell(`node scripts/release.ts --snapshot ${version} --maintainer 'Trial <trial@example.com>' \
    --arch x64 --format run --out ${release}`)
}

async function expectPage(company: Company, page: string): Promise<void> {
  for (const name of servers) {
    const visit = (): Promise<string> => company.outside.visit(company.addressOf(name))
    await untilAnswer(visit, (it) => it === `${page} (200)`, `${name} serves ${page}`, boundMs, 500)
  }
}

async function expectMessage({ outside }: Company, pattern: RegExp): Promise<void> {
  const isThere = (all: string[]): boolean => all.some((each) => pattern.test(each))
  await untilAnswer(async () => outside.received, isThere, `a message ${pattern}`, boundMs)
}

async function order(company: Company, item: string): Promise<void> {
  assert.match(await company.outside.visit(company.addressOf('n1'), `?${item}`), /\(200\)$/)
}

async function setUp(company: Company): Promise<void> {
  await company.machine('ci').write('VERSION', 'v1')
  await company.follow(/^\d\./)
  await expectPage(company, 'v1 shop:')
  await order(company, 'apple')
  await expectPage(company, 'v1 shop: apple/v1')
  await expectMessage(company, /^\/heartbeat/)
}

async function exportLogs(company: Company): Promise<void> {
  const logs = company.machine('logs')
  await company.putFile('logs', '/etc/rsyslog.d/starling.conf')
  await company.putFile('logs', '/etc/tmpfiles.d/starling-logs.conf')
  await company.follow(/^Keep logs/, 0)
  for (const name of servers) {
    await company
      .machine(name)
      .write('/etc/starling/logs.pem', await logs.run('cat /etc/rsyslog.d/logs.pem'))
    await company.putFile(name, '/etc/starling/exporters.yaml')
  }
  await company.follow(/^Keep logs/, 1)
  const search = () => logs.attempt('grep -r "ready to accept" /var/log/starling/shop_db')
  await untilAnswer(search, ({ code }) => code === 0, 'the database has a log', boundMs, 500)
  await logs.run(`cd /var/log/starling/shop_db; touch -d '91 days ago' old; touch -d '89 days ago' new
    systemd-tmpfiles --clean /etc/tmpfiles.d/starling-logs.conf; [ ! -e old ]; [ -e new ]`)
}

async function releaseBadly(company: Company): Promise<void> {
  const ci = company.machine('ci')
  await ci.write('VERSION', 'v2')
  await company.follow(/^3\./, 1)
  await expectPage(company, 'v2 shop: apple/v1')
  await ci.write('VERSION', 'bad3')
  const answers: Promise<string>[] = []
  const visitors = setInterval(() => {
    answers.push(
      company.outside.visit(company.addressOf(servers[answers.length % servers.length]!)),
    )
  }, 200)
  const startedAt = performance.now()
  const { code, err } = await company
    .type(blocksUnder(/^3\./)[1]![0]!)
    .finally(() => clearInterval(visitors))
  const seconds = (performance.now() - startedAt) / 1000
  const failed = (await Promise.all(answers)).filter((each) => each !== 'v2 shop: apple/v1 (200)')
  process.stdout.write(
    `up ended after ${seconds.toFixed(0)} s; ${failed.length} of ${answers.length} requests failed\n`,
  )
  assert.deepEqual([code, failed], [1, []])
  assert.ok(seconds < 60)
  assert.match(err, /bad3 cannot read its settings/)
  for (const job of ['web', 'worker'])
    assert.equal(
      await company.machine('n1').run(`starling exec shop/${job} -- cat /app/VERSION`),
      'v2',
    )
  await expectMessage(company, /^\/slack .*shop\/web/)
  await order(company, 'pear')
  await expectPage(company, 'v2 shop: apple/v1 pear/v2')
  await company.follow(/^Roll back/)
  await order(company, 'plum')
  await expectPage(company, `v1 ${orders}`)
}

async function restoreDatabase(company: Company): Promise<void> {
  await company.machine('n1').run('starling backups now --wait')
  await order(company, 'mistake')
  await expectPage(company, `v1 ${orders} mistake/v1`)
  await company.follow(/^Restore the database/)
  await expectPage(company, `v1 ${orders}`)
}

async function recover(company: Company): Promise<void> {
  await order(company, 'fig')
  await expectPage(company, `v1 ${orders} fig/v1`)
  await company.machine('n1').run('starling backups now --wait')
  const key = await company.machine('n1').run('cat backup.key')
  await company.destroyServers()
  assert.match(await company.follow(/^Keep logs/, 2), / n\d shop_web\.0\.\w+ error: bad3 cannot/)
  await company.addServers()
  await company.follow(/^1\./)
  await company.machine('n1').write('backup.key', key)
  await company.type(blocksUnder(/^4\./)[0]![0]!)
  await company.follow(/^Recover/)
  await expectPage(company, `v1 ${orders} fig/v1`)
  await company.machine('ci').write('VERSION', 'v4')
  await company.follow(/^3\./)
  await expectPage(company, `v4 ${orders} fig/v1`)
}
