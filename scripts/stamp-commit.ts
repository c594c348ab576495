/** Writes the commit of this checkout into `dist/`, before that becomes a package or a release. */
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { commitFile, commitOf } from '../node/base/commit.ts'
import { root } from './cluster/checkout.ts'

const file = join(root, 'dist', commitFile)
const commit = commitOf(root)
if (commit === undefined) rmSync(file, { force: true })
else writeFileSync(file, `${commit}\n`)
