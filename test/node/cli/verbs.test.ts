/** Which files a verb loads, since that is most of the time that it takes. */
import { spawn } from 'node:child_process'
import { text } from 'node:stream/consumers'
import { Command } from 'commander'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { filesFor, verbFiles } from '../../../node/cli/verbs.ts'
import { root } from '../../../scripts/cluster/checkout.ts'

const verbs = suite('verbs')

verbs('each file adds the verbs that it is listed with', async () => {
  for (const file of verbFiles) {
    const program = new Command()
    const add = await file.load()
    add(program)
    const added = program.commands.flatMap((command) => [command.name(), ...command.aliases()])
    assert.equal(added, file.verbs)
  }
})

verbs('the help, the completion and a wrong verb need all files', () => {
  const all = verbFiles.length
  const cases: [words: string, files: number][] = [
    ['jobs', 1],
    ['--api 127.0.0.1:1 logs web', 1],
    ['--help', all],
    ['completion bash', all],
    ['jbos', all],
  ]
  for (const [words, files] of cases)
    assert.is(filesFor(verbFiles, words.split(' ')).length, files, words)
})

/** Prints the address of each module that is loaded. */
const spy = `import { registerHooks } from 'node:module'
const load = (url, context, next) => { process.stdout.write(url + '\\n'); return next(url, context) }
registerHooks({ load })`

verbs('a verb that asks an agent loads nothing of the agent', async () => {
  const hook = `data:text/javascript,${encodeURIComponent(spy)}`
  const words = ['--no-warnings', '--import', hook, `${root}/node/main.ts`, 'jobs']
  const { stdout } = spawn(process.execPath, [...words, '--api', '127.0.0.1:1'])
  const loaded = (await text(stdout)).trim().split('\n')
  assert.ok(loaded.length > 10 && loaded.length < 70, `${loaded.length} modules`)
  assert.equal(
    loaded.filter((url) => /libp2p|yaml|fastify|identity/.test(url)),
    [],
  )
})

verbs.run()
