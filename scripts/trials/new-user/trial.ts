/** An ordinary user follows the README on a minimal Debian with npm, git and libatomic. It uses the last commit. */
import { execFileSync } from 'node:child_process'
import { cpSync, writeFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { root as checkout } from '../../cluster/checkout.ts'
import { freshRoot, inDirectory } from '../install/bed.ts'

const home = '/home/newcomer'
const sealed = [join(checkout, 'scripts/testbed/sealed.sh')]
const online: readonly string[] = []
const namespaces = ['unshare', '--mount', '--pid', '--fork', '--kill-child']
const stepMs = 30 * 60_000

const steps: readonly (readonly [network: readonly string[], step: string])[] = [
  [online, 'set_up'],
  [sealed, 'start'],
  [sealed, 'run_tests'],
  [online, 'install_package'],
  [sealed, 'use package'],
  [online, 'install_git'],
  [sealed, 'use git'],
]

export async function tryNewUser(): Promise<boolean> {
  await inDirectory((directory) => {
    const root = freshRoot(directory, 'new-user', 'npm')
    prepare(root)
    const enter = [...namespaces, join(import.meta.dirname, 'enter.sh'), root]
    for (const [network, step] of steps) {
      const startedAt = performance.now()
      run([...network, ...enter, './steps.sh', ...step.split(' ')])
      const seconds = Math.round((performance.now() - startedAt) / 1000)
      process.stdout.write(`ok   ${step}  ${seconds} s\n`)
    }
  })
  return true
}

/** The root reaches npm's registry as this machine does. */
function prepare(root: string): void {
  for (const file of ['/etc/resolv.conf', '/etc/ssl/certs/ca-certificates.crt'])
    cpSync(file, join(root, file), { dereference: true })
  writeFileSync(join(root, 'etc/hosts'), `127.0.0.1 localhost ${hostname()}\n`)
  run(['chroot', root, 'useradd', '--create-home', 'newcomer'])
  const registry = execFileSync('npm', ['config', 'get', 'registry'], { cwd: '/' })
  writeFileSync(join(root, home, '.npmrc'), `registry=${registry}`)
  cpSync(join(import.meta.dirname, 'steps.sh'), join(root, home, 'steps.sh'))
  run([
    'git',
    'clone',
    '--quiet',
    '--bare',
    '--no-hardlinks',
    checkout,
    join(root, home, 'starling.git'),
  ])
  run(['chroot', root, 'chown', '--recursive', 'newcomer:', home])
}

function run([program, ...words]: readonly string[]): void {
  execFileSync(program!, words, { stdio: 'inherit', timeout: stepMs, killSignal: 'SIGKILL' })
}
