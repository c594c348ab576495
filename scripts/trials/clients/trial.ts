/** Real clients of Kubernetes against three machines, over TLS, by the name that all agents share. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { ClientBed, fromConda, installed } from './bed.ts'
import { tryFailover } from './failover.ts'
import { type Case, helmCases, kubectlCases, podsForStreams } from './scripts.ts'

const forPython = ['kubernetes==37.0.3', 'kr8s==0.20.15', 'lightkube==1.0.2']
const forJavaScript = '@kubernetes/client-node'

function installClients() {
  const pip = ['python3', '-m', 'pip', 'install', '--quiet', ...forPython, '--target']
  const npm = ['npm', 'install', '--ignore-scripts', `${forJavaScript}@2.0.3`, '--prefix']
  const modules = installed('javascript', (directory) => [...npm, directory])
  const each = (name: string, versions: string[]) =>
    new Map(versions.map((version) => [version, fromConda(name, version)]))
  return {
    // 1.20 speaks SPDY and reads OpenAPI 2, and 1.34 speaks WebSocket and reads OpenAPI 3.
    kubectl: each('kubernetes-client', ['1.20', '1.34']),
    helm: each('kubernetes-helm', ['3', '4']),
    python: installed('python', (directory) => [...pip, directory]),
    javascript: join(modules, 'node_modules', forJavaScript),
  }
}

/** Goes on after a failure. Resolves with whether all has passed. */
export async function tryClients(): Promise<boolean> {
  const clients = installClients()
  const bed = await ClientBed.start()
  try {
    return (await tryAll(bed, clients)) === 0
  } finally {
    await bed.machines.stop()
  }
}

/** Resolves with the number of failures. */
async function tryAll(bed: ClientBed, clients: ReturnType<typeof installClients>): Promise<number> {
  let failures = 0
  const attempt = async (name: string, act: () => Promise<unknown>) => {
    const failure = await act().then(
      () => undefined,
      (error: Error) => error,
    )
    process.stdout.write(failure ? `FAIL ${name}\n${failure.message}\n` : `ok   ${name}\n`)
    if (failure) failures++
  }
  const tryCases = async (client: string, cases: readonly Case[]) => {
    for (const [name, script, said] of cases)
      await attempt(`${client}: ${name}`, async () => assert.match(await bed.shell(script), said))
  }
  const tryScript = async (command: string, file: string, argument = '') => {
    const said = await bed.shell(`${command} ${join(import.meta.dirname, file)} ${argument}`)
    process.stdout.write(said.replace(/^(?=.)/gm, '     '))
  }
  const kubectl = clients.kubectl.get('1.34')!
  bed.path = [kubectl]
  await bed.shell(podsForStreams)
  for (const [version, directory] of clients.kubectl) {
    bed.path = [directory]
    await tryCases(`kubectl ${version}`, kubectlCases)
  }
  for (const [version, directory] of clients.helm) {
    bed.path = [directory, kubectl]
    await tryCases(`helm ${version}`, helmCases)
  }
  await attempt('Python', () => tryScript(`PYTHONPATH=${clients.python} python3`, 'python.py'))
  await attempt('JavaScript', () => tryScript('node', 'javascript.mjs', clients.javascript))
  await attempt('rollout status, wait and an informer go on at the next agent', () =>
    tryFailover(bed, clients.javascript),
  )
  return failures
}
