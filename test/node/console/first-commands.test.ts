/** The commands on the first page of an empty cluster. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { hearsOthers, runCommand } from '../../../node/console/overview/first-commands.ts'

const commands = suite('console/first commands')

commands('a job is submitted to the agent that serves the page', () => {
  const at = (origin: string) => runCommand({ origin, host: new URL(origin).host }).split('\n')[1]
  assert.is(at('http://127.0.0.1:4600'), 'starling run web.yaml')
  assert.is(at('http://127.0.0.1:7100'), 'starling run web.yaml --api 127.0.0.1:7100')
  assert.is(at('https://n1.example'), 'starling run web.yaml --api https://n1.example')
})

commands('an agent on loopback hears no other machine', () => {
  assert.equal(['::1', '', '10.0.0.7'].map(hearsOthers), [false, false, true])
})

commands.run()
