/** What the editor of the console offers, by the text before the cursor. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type FieldSchema, optionsAt } from '../../../node/console/submit/editor/fields.ts'
import { placeOf } from '../../../node/console/submit/editor/place.ts'
import { jobFileSchema } from '../../../node/http/job-file/schema.ts'

const completion = suite('console/completion')

const job = `id: web
tasks:
  # the program
  - name: server
    process:
      command: [serve]
    ports:
    - name: http
`

/** The text, and the fields around the cursor at its end. */
const places: [text: string, path: string, at: string, word: string][] = [
  ['ta', '', 'name', 'ta'],
  ['id: web\nco', '', 'name', 'co'],
  ['type: ser', 'type', 'value', 'ser'],
  ['update:\n  ', 'update', 'name', ''],
  [`${job}      ho`, 'tasks [] ports []', 'name', 'ho'],
  [`${job}    res`, 'tasks []', 'name', 'res'],
  [`${job}  - n`, 'tasks []', 'name', 'n'],
  [`${job}    checks:\n      - type: h`, 'tasks [] checks [] type', 'value', 'h'],
  [`${job}    resources: { cpu: 100, me`, 'tasks [] resources', 'name', 'me'],
  [`${job}    docker: { image: "a, b", pull: al`, 'tasks [] docker pull', 'value', 'al'],
  [`${job}serv`, '', 'name', 'serv'],
  ['spread: [{ attribute: a }, { at', 'spread []', 'name', 'at'],
]

completion('the fields around the cursor are known while the text is unfinished', () => {
  for (const [text, path, at, word] of places) {
    const place = placeOf(text.split('\n'))
    assert.equal([place?.path.join(' '), place?.at, place?.word], [path, at, word], text)
  }
  assert.is(placeOf(['id: web # na']), undefined, 'a comment is not completed')
})

function offered(text: string): string[] {
  const place = placeOf(text.split('\n'))!
  return optionsAt(jobFileSchema as FieldSchema, place).map((each) => each.text + each.after)
}

completion('fields and values come from the schema of a job', () => {
  assert.equal(offered('type: '), ['service', 'batch', 'system'])
  assert.equal(offered('tasks:\n  - name: a\n    docker: { ').slice(0, 2), ['image: ', 'args: '])
  const inTask = offered('tasks:\n  - name: a\n    ')
  assert.ok(inTask.includes('process:\n      '), 'an object goes on in the next line')
  assert.ok(inTask.includes('checks:\n      - '), 'so does a list of objects')
  assert.ok(offered('update:\n  autoRevert: ').includes('false'))
  assert.equal(offered('nothing:\n  like: '), [])
})

completion.run()
