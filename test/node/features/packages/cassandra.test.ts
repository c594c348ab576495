/** A node of Cassandra may only be a seed if it has its data, or is the first one. Otherwise rows would be missing. */
import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'

const cassandra = suite('catalog/cassandra')

const [own, first, last] = ['10.0.0.2:7000', '10.0.0.1:7000', '10.0.0.3:7000']

/** Runs the script with programs that only tell how they were called. `join.py` finds the node `lost`. */
function start(
  peers: readonly string[],
  hasJoined: boolean,
  { isLeaving = false, lost = 'lost', files = {}, slot = peers.indexOf(own) } = {},
): { seeds?: string; told: string; rack: string } {
  const directory = mkdtempSync(join(tmpdir(), 'starling-cassandra-'))
  const volume = join(directory, 'volume')
  try {
    mkdirSync(volume)
    cpSync('node/features/packages/catalog/cassandra/start.sh', join(directory, 'start.sh'))
    writeFileSync(join(directory, 'peers'), `storage=${peers.join(',')}\ncql=none\n`)
    const all = { 'settings/cassandra.yaml': 'seeds: SEEDS\n', 'conf/logback.xml': '', ...files }
    for (const [path, text] of Object.entries(all)) {
      mkdirSync(join(directory, path, '..'), { recursive: true })
      writeFileSync(join(directory, path), text)
    }
    if (hasJoined) writeFileSync(join(volume, 'joined'), '')
    if (isLeaving) writeFileSync(join(volume, 'leaving'), '')
    const programs = {
      'lib/jvm/bin/java': 'echo "$@"',
      'bin/python3': `[ "$1" = -c ] || echo ${lost}`,
    }
    for (const [path, script] of Object.entries(programs)) {
      mkdirSync(join(directory, path, '..'), { recursive: true })
      writeFileSync(join(directory, path), `#!/bin/sh\n${script}\n`, { mode: 0o755 })
    }
    const env = {
      PATH: process.env.PATH,
      VOLUME_DATA: volume,
      HOST: '10.0.0.2',
      STARLING_ADVERTISED: '10.0.0.2',
      STARLING_SLOT: String(slot),
    }
    const ports = { PORT_STORAGE: '7000', PORT_CQL: '9042' }
    const options = { cwd: directory, env: { ...env, ...ports }, encoding: 'utf8' } as const
    const { stdout: told, stderr, status } = spawnSync('sh', ['start.sh'], options)
    if (status !== 0) throw new Error(stderr)
    const [, seeds] = /seeds: (.*)/.exec(readFileSync(join(directory, 'node.yaml'), 'utf8')) ?? []
    const rack = readFileSync(join(directory, 'conf/cassandra-rackdc.properties'), 'utf8')
    return { ...(seeds !== undefined && { seeds }), told, rack }
  } finally {
    rmSync(directory, { recursive: true })
  }
}

cassandra('the first node of all is its own seed', () => {
  assert.is(start([own], false).seeds, own)
})

cassandra('no other node founds a cluster, although it knows of no peer yet', () => {
  assert.is.not(start([own], false, { slot: 2 }).seeds, own)
})

cassandra('one that joins asks the others, and takes the place of one that is lost', () => {
  const { seeds, told } = start([first, own, last], false)
  assert.is(seeds, `${first},${last}`)
  assert.match(told, /-Dcassandra.replace_address_first_boot=lost /)
})

cassandra('one that has its data can begin before the others do', () => {
  const { seeds, told } = start([first, own, last], true)
  assert.is(seeds, `${own},${first},${last}`)
  assert.not.match(told, /replace_address/)
})

cassandra('one that was to leave joins anew, unless the others still know it', () => {
  const seedsIf = (lost: string) => start([first, own], true, { isLeaving: true, lost }).seeds
  assert.is(seedsIf(''), first)
  assert.is(seedsIf(own), `${own},${first}`)
})

cassandra('a node with data keeps its rack and its authentication', () => {
  const data = { 'volume/data/table': '' }
  const rackWith = (files) => start([own], true, { files: { rack: 'b', ...files } }).rack
  assert.match(rackWith({}), 'rack=b\n')
  assert.match(rackWith(data), 'rack=rack1\n')
  assert.match(rackWith({ ...data, 'volume/rack': 'a' }), 'rack=a\n')
  assert.throws(() => rackWith({ ...data, 'volume/auth': '' }), /auth=true/)
  assert.throws(() => rackWith({ ...data, internal: 'secret' }), /auth=false/)
})

cassandra.run()
