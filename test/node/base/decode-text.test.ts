import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { readFileUpTo, TooLarge, textFileBytesMax } from '../../../node/base/decode-text.ts'

const test = suite('reading a file up to a size')
const directory = mkdtempSync(join(tmpdir(), 'starling-read-'))
test.after(() => rmSync(directory, { recursive: true }))

test('a small file takes little memory, whatever the limit is', () => {
  const bytes = readFileUpTo(import.meta.filename, textFileBytesMax)
  assert.equal(bytes, readFileSync(import.meta.filename))
  assert.ok(bytes.buffer.byteLength < 100_000, `it holds ${bytes.buffer.byteLength} bytes`)
})

test('a pipe, which tells no size, is read up to the limit and no further', async () => {
  const [file, pipe] = [join(directory, 'file'), join(directory, 'pipe')]
  const text = Array.from({ length: 50_000 }, (_, i) => i).join()
  writeFileSync(file, text)
  execFileSync('mkfifo', [pipe])
  const read = async (bytesMax: number): Promise<unknown> => {
    const ended = once(spawn('cp', [file, pipe], { stdio: 'ignore' }), 'exit')
    try {
      return String(readFileUpTo(pipe, bytesMax))
    } catch (error) {
      return error
    } finally {
      await ended
    }
  }
  assert.ok((await read(text.length)) === text)
  assert.instance(await read(text.length - 1), TooLarge)
})

test.run()
