import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Unpacker } from '../../../../node/features/artifacts/unpacker.ts'

const unpacking = suite('unpacker')
const folder = mkdtempSync(join(tmpdir(), 'starling-unpacker-'))
unpacking.after(() => rmSync(folder, { recursive: true }))

unpacking('an archive that is broken holds up none of the others', async () => {
  const unpacker = new Unpacker()
  const names = ['a', 'b', 'broken', 'c', 'd']
  const unpacked = names.map((name) => {
    const [archive, target] = [join(folder, `${name}.tar`), join(folder, name)]
    mkdirSync(target)
    writeFileSync(join(folder, 'file'), name)
    spawnSync('tar', ['-C', folder, '-cf', archive, 'file'])
    if (name === 'broken') writeFileSync(archive, 'x'.repeat(10_240))
    return unpacker.unpack(archive, target)
  })
  const results = await Promise.allSettled(unpacked)
  const good = names.filter((_, i) => results[i]!.status === 'fulfilled')
  assert.equal(good, ['a', 'b', 'c', 'd'])
  for (const name of good) assert.is(readFileSync(join(folder, name, 'file'), 'utf8'), name)
})

unpacking.run()
