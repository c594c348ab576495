import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Cgroups } from '../../../../../node/tasks/runtime/limits/cgroups.ts'
import {
  canSet,
  type ReadyShell,
  SpareShell,
} from '../../../../../node/tasks/runtime/process/spare-shell.ts'
import { until } from '../../../../../scripts/cluster/cluster.ts'

const spare = suite('runtime/process/spare-shell')

async function readyShell(shells: SpareShell): Promise<ReadyShell> {
  let shell: ReadyShell | undefined
  const isThere = () => {
    shell = shells.take()
    return shell !== undefined
  }
  await until(isThere, 'a shell is ready', 20_000, 100)
  return shell!
}

const endOf = ({ process }: ReadyShell) =>
  new Promise((resolve) => process.once('exit', (code) => resolve(code)))

spare('it becomes the command with exactly the words and variables that it is told', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'starling-spare-'))
  const shells = new SpareShell(new Cgroups('none', [], 'test'))
  try {
    const shell = await readyShell(shells)
    const ended = endOf(shell)
    const env = {
      PATH: process.env.PATH!,
      word: 'x',
      TEXT: ' a\n$(b) "c\' ',
    }
    const script = 'printf "%s|" "$@"; echo trouble >&2; echo done >&4; env -0; exit 3'
    const words = ['', ' two  words ', '*', '-n', '$HOME\n', 'größer 🐦', 'long '.repeat(2000)]
    shell.become({
      ...{ command: ['/bin/sh', '-c', script, 'name', ...words], env, directory },
      ...{ stdout: join(directory, 'out'), stderr: join(directory, 'err') },
      exit: join(directory, 'exit'),
    })
    assert.is(await ended, 3)
    const [said = '', ...variables] = readFileSync(join(directory, 'out'), 'utf8').split('\0')
    const told = words.map((word) => `${word}|`).join('')
    assert.ok(said.startsWith(told), said)
    const all = [said.slice(told.length), ...variables].filter((each) => each !== '')
    const expected = [...Object.entries(env), ['PWD', directory]].map((each) => each.join('='))
    assert.equal(all.sort(), expected.sort())
    assert.is(readFileSync(join(directory, 'err'), 'utf8'), 'trouble\n')
    assert.is(readFileSync(join(directory, 'exit'), 'utf8'), 'done\n')
  } finally {
    await shells.close()
    rmSync(directory, { recursive: true, force: true })
  }
})

spare('a task whose variables mean something to bash starts without it', () => {
  assert.ok(canSet(['PASSWORD', 'word', 'HOME', 'PATH']))
  for (const name of ['BASH_ENV', 'SECONDS', 'LC_ALL', 'a-b', ''])
    assert.not.ok(canSet([name]), name)
})

spare('it ends when it is not needed', async () => {
  const shells = new SpareShell(new Cgroups('none', [], 'test'))
  const shell = await readyShell(shells)
  const ended = endOf(shell)
  shell.dismiss()
  assert.is(await ended, 125)
  await shells.close()
})

spare.run()
