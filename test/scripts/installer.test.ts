/** The installer and the package's scripts without systemd, in namespaces that hide this machine's own installation. */
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { packageScripts } from '../../scripts/release/packages.ts'
import { requiredInCi } from '../../scripts/testbed/required-in-ci.ts'
import { skipIf } from '../skip.ts'

const test = suite('installer')
const namespaces = ['--mount', '--net', '--pid', '--fork', '--kill-child', '--mount-proc']
const canRun = spawnSync('unshare', [...namespaces, 'nft', 'list', 'tables']).status === 0
const testAsRoot = skipIf(requiredInCi(canRun ? undefined : 'it needs root and nft'), test)

const emptyMachine = `
  mount -t tmpfs none /run
  mkdir /run/bin
  ln -s "$(readlink -f "$(command -v awk)")" /run/bin/awk
  cp -r scripts/install.sh scripts/release /run
  cd /run
  PATH=/run/bin:$PATH
  for directory in /etc /opt /var/lib /usr/local; do mount -t tmpfs none $directory; done
  mkdir -p /etc/starling /var/lib/starling/journal /var/lib/starling/allocations/a/main /opt/starling/1.0.0/bin
  cp release/starling-service /opt/starling/1.0.0/bin
  cp -r release /opt/starling/1.0.0/systemd
  printf %s "$POSTRM" >postrm`

function inEmptyMachine(script: string): string {
  const env = { ...process.env, POSTRM: packageScripts('1.0.0').postrm }
  const words = [...namespaces, 'sh', '-ec', `${emptyMachine}\n${script}`]
  const { status, stdout, stderr } = spawnSync('unshare', words, { env, encoding: 'utf8' })
  assert.is(status, 0, stdout + stderr)
  return stdout
}

const removals = {
  'an uninstall': ['/opt/starling/1.0.0/bin/starling-service use', 'sh install.sh --uninstall'],
  'an uninstall without the program': ['rm -r /opt/starling', 'sh install.sh --uninstall'],
  'a purge': ['rm -r /opt/starling', 'sh postrm purge'],
}
for (const [name, [prepare, remove]] of Object.entries(removals))
  testAsRoot(`${name} deletes nothing while an agent or a task runs, and everything later`, () => {
    const printed = inEmptyMachine(`
      ${prepare}
      for file in journal/LOCK allocations/a/main/exit; do
        exec 4>/var/lib/starling/$file
        if ${remove} 2>&1 4>&-; then exit 1; fi
        test -e /var/lib/starling/$file
      done
      mkdir journal && exec 4>journal/LOCK
      ${remove}
      test -z "$(find /etc /opt /var/lib -name '*starling*')"`)
    assert.is(printed.match(/still run \(pids 1\)/g)?.length, 2, printed)
  })

test('the installer and the service script look for running tasks in the same way', () => {
  const functionIn = (path: string) => /^data_users.*?^\}$/ms.exec(readFileSync(path, 'utf8'))![0]
  assert.is(functionIn('scripts/install.sh'), functionIn('scripts/release/starling-service'))
})

const withChains = (table: string): string =>
  ['input', 'forward']
    .map(
      (hook) =>
        `nft 'table inet ${table} { chain ${hook} { type filter hook ${hook} priority 0; }; }'`,
    )
    .join('\n')

testAsRoot('the manual has the firewall commands that the installer prints', () => {
  const printed = inEmptyMachine(`
    ln -s /bin/true bin/ufw && ln -s /bin/true bin/firewall-cmd
    ${['filter', 'firewalld', 'starling_mesh'].map(withChains).join('\n')}
    sh install.sh --firewall | grep -v '^#'`)
  const [, section] = readFileSync('docs/operations/firewalls.md', 'utf8').split(/^## /m)
  const blocks = [...section!.matchAll(/```sh\n(.*?)```/gs)].map(([, block]) => block)
  assert.fixture(printed, blocks.join(''))
})

testAsRoot("nft accepts them, with the node's own port and chains", () => {
  const rules = inEmptyMachine(`
    echo "listen: '[::]:5000' # all addresses" >/etc/starling/agent.yaml
    ${withChains('mine')}
    sh install.sh --firewall | grep ^nft | sh -e
    nft list chain inet mine input`)
  assert.match(rules, 'tcp dport { 5000, 5001 } accept')
  assert.match(rules, 'udp dport 5000 accept')
})

test.run()
