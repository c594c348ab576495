import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { encodePack } from '../../../node/base/pack/format.ts'
import { Pack } from '../../../node/base/pack/pack.ts'

const test = suite('pack')
const directory = mkdtempSync(join(tmpdir(), 'starling-pack-'))
const file = pathToFileURL(join(directory, 'test.pack'))
const entry = 'const late = __defer(1); exports.runs = 0; exports.read = () => late.value'

function write(source: string, bytecode?: Buffer): URL {
  writeFileSync(
    file,
    encodePack([
      { name: 'entry', source: entry },
      { name: 'late', source, bytecode },
    ]),
  )
  return file
}

test.after(() => rmSync(directory, { recursive: true }))

test('a module runs at its first use, again after it has thrown, and then never again', () => {
  const source = 'if (++__load(0).runs === 1) throw new Error("not yet"); exports.value = 7'
  const main = new Pack(write(source)).load(0)
  assert.is(main.runs, 0)
  assert.throws(main.read, /not yet/)
  assert.equal([main.read(), main.read(), main.runs], [7, 7, 2])
})

test('the source replaces bytecode that V8 rejects', () => {
  assert.is(new Pack(write('exports.value = 7', Buffer.alloc(64))).load(0).read(), 7)
})

test('a module that was cut off does not run', () => {
  const main = new Pack(write('exports.value = 77')).load(0)
  truncateSync(file, statSync(file).size - 1)
  assert.throws(main.read, /is incomplete/)
})

test('a module loads without its file, without a free descriptor and without writing', () => {
  const program = `
    import { openSync, rmSync } from 'node:fs'
    import { Pack } from './node/base/pack/pack.ts'
    const file = new URL('${write('exports.value = typeof require("node:zlib").gzip')}')
    const main = new Pack(file).load(0)
    const { stdout } = process
    rmSync(file)
    try {
      for (;;) openSync('/dev/null')
    } catch ({ code }) {
      stdout.write(code + ' ' + main.read())
    }`
  const limited = 'ulimit -n 64; ulimit -f 0; exec "$0" --no-warnings --input-type=module -e "$1"'
  const said = execFileSync('/bin/sh', ['-c', limited, process.execPath, program], { env: {} })
  assert.is(String(said), 'EMFILE function')
})

test.run()
