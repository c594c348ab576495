/** The test beds leave the machine's network alone. A namespace with a `docker0` stands for the machine. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { whyNoEngine } from '../../scripts/testbed/docker-engine.ts'
import { skipIf } from '../skip.ts'

const beds = suite('test beds')
const test = skipIf(whyNoEngine(), beds)

function onMachine(script, ...args) {
  const machine =
    'ip link add docker0 type bridge; ip link set docker0 up; ip route add default dev docker0'
  const command = ['--net', 'sh', '-ec', `${machine}; ${script}`, 'sh', ...args]
  const { status, stdout, stderr } = spawnSync('unshare', command, { encoding: 'utf8' })
  assert.is(status, 0, stderr)
  return stdout
}

test("a test engine leaves the machine's docker0 alone", () => {
  const folder = mkdtempSync(join(tmpdir(), 'starling-engine-'))
  const script =
    'scripts/testbed/engine.sh up "$1"; scripts/testbed/engine.sh down "$1"; ip -o link'
  assert.match(onMachine(script, folder), /docker0/)
})

test('a sealed program has a loopback and no route', () => {
  const program = `
    import { execSync } from 'node:child_process'
    import { enterSealedNetwork } from './scripts/testbed/sealed.ts'
    enterSealedNetwork()
    process.stdout.write(execSync('ip -br link show up; ip route'))`
  const script = '"$1" --no-warnings --input-type=module -e "$2"'
  assert.match(onMachine(script, process.execPath, program), /^lo [^\n]*\n$/)
})

beds.run()
