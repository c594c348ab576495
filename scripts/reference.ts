/** Writes the generated pages of docs/reference/, and the job schema for editors. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { root } from './cluster/checkout.ts'
import { commandLine } from './command-line.ts'
import { generatedFiles } from './reference/files.ts'

commandLine('usage: node scripts/reference.ts\n', {})
for (const [file, generate] of Object.entries(generatedFiles)) {
  const path = join(root, file)
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, await generate())
  process.stdout.write(`wrote ${file}\n`)
}
