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
  { isLeaving = false, lost = 'lost' } = {},
): { seeds?: string; told: string } {
  const directory = mkdtempSync(join(tmpdir(), 'starling-cassandra-'))
  try {
    cpSync('node/features/packages/catalog/cassandra/start.sh', join(directory, 'start.sh'))
    writeFileSync(join(directory, 'peers'), `storage=${peers.join(',')}\ncql=none\n`)
    writeFileSync(join(directory, 'cassandra.yaml'), 'seeds: SEEDS\n')
    if (hasJoined) writeFileSync(join(directory, 'joined'), '')
    if (isLeaving) writeFileSync(join(directory, 'leaving'), '')
    const programs = {
      'lib/jvm/bin/java': 'echo "$@"',
      'bin/python3': `[ "$1" = -c ] || echo ${lost}`,
    }
    for (const [path, script] of Object.entries(programs)) {
      mkdirSync(join(directory, path, '..'), { recursive: true })
      writeFileSync(join(directory, path), `#!/bin/sh\n${script}\n`, { mode: 0o755 })
    }
    const env = { PATH: process.env.PATH, VOLUME_DATA: directory, HOST: '10.0.0.2' }
    const ports = { PORT_STORAGE: '7000', PORT_CQL: '9042' }
    const options = { cwd: directory, env: { ...env, ...ports }, encoding: 'utf8' } as const
    const { stdout: told, stderr, status } = spawnSync('sh', ['start.sh'], options)
    assert.is(status, 0, stderr)
    const [, seeds] = /seeds: (.*)/.exec(readFileSync(join(directory, 'node.yaml'), 'utf8')) ?? []
    return { ...(seeds !== undefined && { seeds }), told }
  } finally {
    rmSync(directory, { recursive: true })
  }
}

cassandra('the first node of all is its own seed', () => {
  assert.is(start([own], false).seeds, own)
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

cassandra.run()
