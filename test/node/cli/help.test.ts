/** The help lists every command in a group, and each command has an example that its parser accepts. */
import { execFileSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { commandGroups } from '../../../node/cli/help/groups.ts'
import { exampleOf } from '../../../node/cli/help/help.ts'
import { agentVerbFile } from '../../../node/cli/main.ts'
import { createCli } from '../../../node/cli/program.ts'
import { commandsIn, faultOfCommand } from '../../docs/commands.ts'
import { runStarling } from './process.ts'

const help = suite('help')
const program = await createCli([], [agentVerbFile])
const commands = program.commands.filter((command) => command.name() !== 'complete')

help('each command is in exactly one group', () => {
  const grouped = commandGroups.flatMap(({ examples }) => Object.keys(examples))
  assert.equal(grouped.sort(), commands.map((command) => command.name()).sort())
})

help('the help of each command has a valid example of it', async () => {
  for (const command of commands) {
    const example = exampleOf(command.name())!
    assert.match(command.helpInformation(), `Example:\n  ${example}\n`)
    const [words] = commandsIn(example)
    assert.is(words![0], command.alias() ?? command.name())
    assert.is(await faultOfCommand(words!), undefined, example)
  }
})

help('--help fits two screens and names every command; --help-all describes them', async () => {
  const short = await runStarling(['--help'])
  const full = await runStarling(['--help-all'])
  assert.equal([short.code, full.code], [0, 0])
  const lines = short.out.split('\n')
  assert.ok(lines.length <= 48, `${lines.length} lines`)
  assert.equal(
    lines.filter((line) => line.length > 100),
    [],
  )
  for (const command of commands) {
    assert.match(short.out, new RegExp(` ${command.alias() ?? command.name()}[ ,\n]`))
    assert.match(full.out, command.description())
  }
})

help('port-forward and forward are one command', async () => {
  for (const name of ['port-forward', 'forward']) {
    const { code, err } = await runStarling([name, 'web', 'not:a:port'])
    assert.equal([code, /is not a port/.test(err)], [2, true], err)
  }
})

help('describe sends those who mean a job to status', async () => {
  const { code, err } = await runStarling(['describe', 'web'])
  assert.is(code, 1)
  assert.not.match(err, 'did you mean')
  assert.match(err, 'starling status JOB')
})

help('help knows the commands of the simulator', () => {
  const launcher = fileURLToPath(new URL('../../../scripts/starling', import.meta.url))
  assert.match(execFileSync(launcher, ['help', 'sim'], { encoding: 'utf8' }), 'starling sim')
})

help.run()
