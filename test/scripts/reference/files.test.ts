/** The generated pages and the job schema for editors are up to date. */
import { readFileSync } from 'node:fs'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { jobFileSchema } from '../../../node/http/job-file/schema.ts'
import type { JsonSchema } from '../../../protocol/base/schema.ts'
import { generatedFiles } from '../../../scripts/reference/files.ts'

const reference = suite('scripts/reference')

for (const [file, generate] of Object.entries(generatedFiles))
  reference(`${file} is up to date`, async () => {
    const advice = `${file} differs from its source: run node scripts/reference.ts`
    assert.fixture(readFileSync(file, 'utf8'), await generate(), advice)
  })

reference('every field has a description', () => {
  const missing = (schema: JsonSchema, path: string): string[] =>
    Object.entries((schema.properties ?? {}) as { [name: string]: JsonSchema }).flatMap(
      ([name, field]) => {
        const own = field.description === undefined ? [`${path}${name}`] : []
        const inner = (field.type === 'array' ? field.items : field) as JsonSchema
        return [...own, ...missing(inner, `${path}${name}.`)]
      },
    )
  assert.equal(missing(jobFileSchema, ''), [])
})

reference.run()
