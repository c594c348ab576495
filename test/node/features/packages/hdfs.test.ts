/** The programs of HDFS find each other by names that stay, whatever the addresses of the machines are. */
import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'

const hdfs = suite('catalog/hdfs')

let directory: string
hdfs.before.each(() => {
  directory = mkdtempSync(join(tmpdir(), 'starling-hdfs-'))
  cpSync('node/features/packages/catalog/hdfs', directory, { recursive: true })
  mkdirSync(join(directory, 'conf'))
})
hdfs.after.each(() => rmSync(directory, { recursive: true }))

const kinds = ['name', 'web', 'failover', 'journal', 'zookeeper', 'quorum', 'election']

/** Three machines, on each of which the ports begin with another number. */
function writePeers(hosts: readonly string[]): void {
  const lines = kinds.map(
    (kind, i) => `${kind}=${hosts.map((host, slot) => `${host}:${slot + 1}00${i}`).join(',')}\n`,
  )
  writeFileSync(join(directory, 'peers'), lines.join(''))
}

function run(script: string): string {
  const env = {
    ...{ PATH: process.env.PATH, HOST: '10.0.0.2', STARLING_SLOT: '1', VOLUME_DATA: '/data' },
    ...{ HDFS: 'files', COPIES: '3', PORT_JOURNAL: '2003', PORT_JOURNALWEB: '3000' },
  }
  const { status, stdout, stderr } = spawnSync('sh', ['-euc', script], {
    cwd: directory,
    env,
    encoding: 'utf8',
  })
  assert.is(status, 0, stderr)
  return stdout
}

hdfs('the settings name slots, and only the file of hosts has addresses', () => {
  writePeers(['10.0.0.1', '10.0.0.2', '10.0.0.3'])
  run('. ./names.sh')
  const settings = readFileSync(join(directory, 'conf/hdfs-site.xml'), 'utf8')
  const settingOf = (name: string) =>
    new RegExp(`<name>${name}</name><value>([^<]*)`).exec(settings)?.[1]
  assert.is(settingOf('dfs.namenode.rpc-address.files.2'), 'slot-2:3000')
  assert.is(settingOf('dfs.ha.zkfc.port.files.0'), '1002')
  const journals = 'qjournal://slot-0:1003;slot-1:2003;slot-2:3003/files'
  assert.is(settingOf('dfs.namenode.shared.edits.dir'), journals)
  assert.match(
    readFileSync(join(directory, 'hosts'), 'utf8'),
    /^10.0.0.1 slot-0\n10.0.0.2 slot-1\n/,
  )
})

hdfs('when an instance has moved, its name leads to the new place', () => {
  writePeers(['10.0.0.1', '10.0.0.2', '10.0.0.3'])
  run('. ./names.sh')
  writePeers(['10.0.0.1', '10.0.0.2', '10.0.0.9'])
  run('. ./hadoop.sh')
  assert.match(readFileSync(join(directory, 'hosts'), 'utf8'), /^10.0.0.9 slot-2$/m)
})

hdfs('an instance with its own address finds itself there', () => {
  writePeers(['10.0.0.1', '10.0.0.7', '10.0.0.3'])
  assert.match(run('. ./hadoop.sh; cat hosts'), '10.0.0.2 slot-1')
  assert.match(run('unset PORT_JOURNAL; . ./hadoop.sh; cat hosts'), '10.0.0.7 slot-1')
})

hdfs.run()
