/** `scripts/record-release`: records what a release offers to programs, and what it stores and sends. */
import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { root } from './cluster/checkout.ts'
import { buildCommit, hasCommit } from './cluster/earlier-commit.ts'
import { commandLine, wrongUsage } from './command-line.ts'
import { recordStored } from './compatibility/stored/record.ts'
import { recordSurface } from './compatibility/surface/record.ts'
import { enterSealedNetwork } from './testbed/sealed.ts'

const usage = `usage: scripts/record-release COMMIT
Builds the commit, runs its programs, and writes test/compatibility/releases/COMMIT. That takes a few minutes.
`

const { positionals } = commandLine(usage, { allowPositionals: true, options: {} })
const [given] = positionals
if (given === undefined || positionals.length > 1) wrongUsage(usage, 'one commit is needed')
if (!hasCommit(given)) wrongUsage(usage, `${given} is no commit of this checkout`)
const full = execFileSync('git', ['rev-parse', `${given}^{commit}`], {
  cwd: root,
  encoding: 'utf8',
})
const commit = full.slice(0, 8)
const target = join(root, 'test/compatibility/releases', commit)
if (existsSync(target)) wrongUsage(usage, `${commit} is recorded already, in ${target}`)

enterSealedNetwork()
const scratch = mkdtempSync(join(tmpdir(), 'starling-release-'))
process.once('exit', () => rmSync(scratch, { recursive: true, force: true }))
const [checkout, recording] = [join(scratch, 'checkout'), join(scratch, 'recording')]
buildCommit(commit, checkout)
await recordSurface(checkout, recording)
await recordStored(checkout, recording)
// The tests read every directory there, so only a whole recording is copied.
cpSync(recording, target, { recursive: true })
process.stdout.write(`recorded in ${target}\n`)
