/**
 * The commands of the README and of getting started run word for word. Each page gets its own copy of the checkout,
 * and its own network and process namespaces, so the default ports are free and no process is left behind.
 */
import { spawn, spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { root } from '../../scripts/cluster/checkout.ts'
import { blocksIn } from '../docs/pages.ts'
import { needsRoot, skipIf } from '../skip.ts'

const readme = skipIf(needsRoot, suite('e2e/readme'))

/** A command that keeps running gets another terminal. The next such command takes its place. */
const preamble = `set -eo pipefail
ip link add eth0 type veth peer name eth1
ip address add 192.168.77.1/24 dev eth0 && ip link set eth0 up && ip link set eth1 up
close_terminal() {
  [ -z "$terminal" ] || kill -TERM -- "-$terminal"
  while pgrep -f 'main.[jt]s agent' >/dev/null; do sleep 0.1; done
}
in_terminal() {
  close_terminal
  setsid "$@" >terminal.log 2>&1 &
  terminal=$!
  until curl -fs -o /dev/null http://127.0.0.1:4600/readyz && { [ "$1" != npm ] || grep -q 'ready:' terminal.log; }; do
    kill -0 "$terminal" || { cat terminal.log; exit 1; }
    sleep 0.1
  done
}
trap close_terminal EXIT
set -v
`

/** Returns all that the commands print. `npm test` is left out, because this is a part of it. */
async function follow(page: string, edit = (script: string): string => script): Promise<string> {
  const script = blocksIn(page, 'sh')
    .join('')
    .replace(/^npm test\b.*\n/m, '')
    .replace(/^(npm start|scripts\/starling agent)\b/gm, 'in_terminal $&')
  const home = mkdtempSync(join(tmpdir(), 'starling-readme-'))
  try {
    const parts = 'package.json package-lock.json tsconfig.json node protocol sim scripts dist'
    spawnSync('cp', ['-a', ...parts.split(' '), home], { cwd: root })
    symlinkSync(join(root, 'node_modules'), join(home, 'node_modules'))
    writeFileSync(join(home, 'page.sh'), `exec 2>&1\n${preamble}${edit(script)}`)
    const isolated = 'unshare --pid --fork --kill-child --mount-proc bash page.sh'.split(' ')
    // Service discovery would change the machine's DNS settings.
    const env = { PATH: process.env.PATH, HOME: home, STARLING_SERVICE_DISCOVERY: 'off' }
    const shell = spawn('scripts/testbed/sealed.sh', isolated, {
      cwd: home,
      env,
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    const ended = new Promise((resolve) => shell.once('close', resolve))
    const output = await text(shell.stdout)
    assert.is(await ended, 0, output)
    return output
  } finally {
    rmSync(home, { recursive: true, force: true })
  }
}

readme('the commands of the README', async () => {
  const output = await follow('README.md')
  assert.match(output, /--join-token \S+/)
  assert.match(output, /"id":"web"/)
})

readme('the commands of getting started', async () => {
  const output = await follow('docs/getting-started.md')
  assert.is(output.match(/^agent-[123] +alive/gm)?.length, 3, output)
  assert.match(output, /printenv RELEASE.*\n1\n/)
})

const kill = (name: string): string =>
  `kill -9 $(awk '$1 == "${name}" && $3 == "pid" { print $4 }' terminal.log)\n`

/** Until then, `logs` fails because it cannot read the instance of that node. */
const untilDown = (name: string): string =>
  `until starling nodes | grep -E '^${name} +down' >/dev/null; do sleep 0.1; done\n`

const ctrlC = `pgrep -f http.server
kill -INT -- "-$terminal"
while pgrep -f scripts/start.ts >/dev/null; do sleep 0.1; done
terminal=
cat terminal.log
echo "left: $(pgrep -fc 'http.server|main.[jt]s agent')"
`

for (const [i, name] of ['agent-1', 'agent-2', 'agent-3'].entries())
  readme(`the tour works without ${name}, and Ctrl-C leaves no task`, async () => {
    const next = `agent-${((i + 1) % 3) + 1}`
    const output = await follow('docs/getting-started.md', (script) => {
      const tour = script
        .slice(0, script.indexOf('starling what-if'))
        .replace('starling ps', (line) => kill(name) + untilDown(name) + line)
      return `${tour}${kill(next)}starling ps\n${ctrlC}`
    })
    if (i === 0) assert.match(output, '127.0.0.1:4600 is unavailable; using')
    assert.match(output, /printenv RELEASE.*\n(warning: .*\n)?1\n/)
    assert.match(output, /^left: 0$/m, output)
  })

readme.run()
