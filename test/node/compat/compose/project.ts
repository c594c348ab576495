/** Compose projects in directories of their own, which go when the tests end. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import {
  loadProject,
  type ProjectOptions,
} from '../../../../node/compat/compose/project/project.ts'
import type { Surroundings } from '../../../../node/compat/compose/stack.ts'
import { translateStack } from '../../../../node/compat/compose/translate.ts'
import { allNotes } from '../../../../node/compat/shared/conversion.ts'

export type Files = { readonly [path: string]: string }

const root = mkdtempSync(join(tmpdir(), 'starling-compose-'))
process.once('exit', () => rmSync(root, { recursive: true, force: true }))

/** Returns a new directory called `shop` that has the files. */
export function directoryWith(files: Files): string {
  const directory = join(mkdtempSync(join(root, 'p')), 'shop')
  mkdirSync(directory)
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true })
    writeFileSync(join(directory, name), text)
  }
  return directory
}

/** A text is the file `compose.yaml`. In what is returned, the directory of the project is `/shop`. */
export function translated(
  files: Files | string,
  options: Partial<ProjectOptions> & Surroundings = {},
) {
  const directory = directoryWith(typeof files === 'string' ? { 'compose.yaml': files } : files)
  const project = loadProject({ workingDirectory: directory, environment: new Map(), ...options })
  const stack = translateStack(project, { home: 'n1', ...options })
  const plain = <T>(value: T): T => JSON.parse(JSON.stringify(value).replaceAll(directory, '/shop'))
  return { project, stack, jobs: plain(stack.jobs), notes: plain(allNotes(stack)) }
}

/** Returns the value at a path such as `tasks.0.env`. */
export function at(value: unknown, path: string): unknown {
  return path
    .split('.')
    .reduce((within, name) => (within as { [name: string]: unknown })?.[name], value)
}
