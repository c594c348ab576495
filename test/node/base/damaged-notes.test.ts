/** A note that a power cut has torn, or that has another shape, counts as missing. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { detectCopy } from '../../../node/data/copied-directory.ts'
import { ArtifactStore } from '../../../node/features/artifacts/store.ts'
import { GivenSettings } from '../../../node/features/variables/given-settings.ts'
import { readContainers } from '../../../node/tasks/runtime/docker/engine/answers.ts'
import { hideSecrets } from '../../../node/tasks/runtime/secret-variables.ts'
import { readRecords } from '../../../node/tasks/runtime/task-directory.ts'

const test = suite('damaged notes')
const data = mkdtempSync(join(tmpdir(), 'starling-notes-'))
test.after(() => rmSync(data, { recursive: true }))

function write(path: string, content: string): void {
  mkdirSync(dirname(join(data, path)), { recursive: true })
  writeFileSync(join(data, path), content)
}

test('the state of a task', async () => {
  write('allocations/a/main/state.json', '{"format":1}')
  assert.equal(await readRecords(data), [])
})

test('the place of the data directory', async () => {
  write('place.json', '{"inode":1,"groups":[],"self":"a"}')
  assert.is(await detectCopy(data, 'a'), 'a')
})

test('the settings of an allocation', () => {
  const settings = new GivenSettings(data, { renewed: (_, sealed) => sealed })
  for (const [i, content] of ['null', '{"var.a":1}', '{"var.a":{}}'].entries()) {
    write(`settings/${i}.json`, content)
    assert.equal(settings.of(String(i)), {})
  }
})

test('the list of an unpacked archive', async () => {
  write('artifacts/files/a', 'abc')
  write('artifacts/trees/a.json', '{"bytes":7,"sha')
  assert.is((await new ArtifactStore(data).list())[0]!.bytes, 3)
})

test('a name that all objects have is a name like any other', () => {
  assert.is(hideSecrets('text', { env: {}, secretVariables: ['constructor'] }), 'text')
  assert.is(readContainers(JSON.parse('[{"Id":"a","Labels":{"__proto__":"b"}}]')).length, 1)
})

test.run()
