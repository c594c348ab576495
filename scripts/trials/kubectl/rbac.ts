/** A real kubectl and helm try roles and bindings on two agents. The same kubectl also runs in a pod there. */
import { execFileSync } from 'node:child_process'
import { realpathSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { LocalCluster } from '../../cluster/cluster.ts'
import { type EngineBed, insideEngine } from '../../testbed/inside-engine.ts'
import { KubectlBed, makeImages } from './bed.ts'
import { rightSteps, words } from './rights.ts'
import { judge, judgeLogs, tell } from './trial.ts'

const { KUBECTL: kubectl = 'kubectl' } = process.env

/** Runs this file once more, inside of the engine's network. */
export async function tryRbac(): Promise<boolean> {
  const outside = await insideEngine(fileURLToPath(import.meta.url))
  if (outside !== undefined && 'skipped' in outside) throw new Error(outside.skipped)
  return process.exitCode === 0
}

/** The image also gets this machine's loader and libc, because some builds of kubectl need them. */
async function makeClientImage({ docker }: EngineBed): Promise<void> {
  const path = execFileSync('which', [kubectl], { encoding: 'utf8' }).trim()
  const made = await docker.createContainer({ Image: 'app:1' })
  execFileSync('docker', ['cp', realpathSync(path), `${made.id}:/bin/kubectl`])
  const libraries = execFileSync('ldd', ['/bin/sh'], { encoding: 'utf8' }).match(/\/\S+/g)!
  const archive = execFileSync('tar', ['-ch', ...libraries], { stdio: 'pipe', maxBuffer: 2 ** 26 })
  await made.putArchive(archive, { path: '/' })
  await made.commit({ repo: 'kubectl', tag: '1' })
  await made.remove()
}

async function runInside(): Promise<void> {
  const engine = await insideEngine(process.argv[1]!)
  if (engine === undefined || 'skipped' in engine) return
  // An engine does this for its machine, but that of the tests leaves its network as it is.
  writeFileSync('/proc/sys/net/ipv4/ip_forward', '1')
  await makeImages(engine, ['app:1'])
  await makeClientImage(engine)
  const cluster = await LocalCluster.start({
    agents: 2,
    runtime: 'docker',
    flags: ['--names', 'auto'],
  })
  const bed = new KubectlBed(cluster, kubectl)
  try {
    const results: boolean[] = []
    for (const [i, [script, prints]] of rightSteps.entries()) {
      const outcome = await bed.run(words + script, cluster.agents[i % 2]!, 'shop')
      results.push(judge(script.split('\n').at(-1)!.trim().slice(0, 100), outcome, prints))
      // The steps build on each other.
      if (!results.at(-1)) break
    }
    tell([...results, judgeLogs(bed)])
  } finally {
    await cluster.stop()
  }
}

if (process.argv[1] === fileURLToPath(import.meta.url)) await runInside()
