import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { main, processStart, withProcesses } from '../fixture.ts'

const test = suite('processes with secrets')

test(
  'tells no value of a secret in an error',
  withProcesses(async ({ runtime }) => {
    const env = { PATH: '/usr/bin:/bin:/hunter22/bin', PASSWORD: 'correct horse' }
    const secrets = { PATH: { secret: 'a' }, PASSWORD: { secret: 'b' } }
    const start = (allocation: string, command: string[]) => {
      const task = processStart({ allocation, command, env })
      return runtime.start({ ...task, spec: { ...task.spec, env: secrets } })
    }
    const failure = await start('a', ['no-such-program']).catch((error) => error)
    assert.is(failure.code, 'command-missing')
    assert.not.match(failure.message, 'hunter22')
    await start('b', ['sleep', '1000'])
    const { PASSWORD } = await runtime.environment(main('b'))
    assert.is(PASSWORD, env.PASSWORD, 'it is hidden where the answers of checks are told')
  }),
)

test.run()
