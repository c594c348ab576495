/** The real clients of DC/OS, Marathon, Metronome and Chronos against two agents. */
import assert from 'node:assert/strict'
import { freePorts } from '../../cluster/ports.ts'
import { DcosBed } from './bed.ts'
import {
  type Case,
  clusterCases,
  files,
  jobCases,
  loginCases,
  marathonCases,
  packageCases,
  repository,
  turnCases,
} from './cases.ts'
import { tryContainers } from './containers.ts'
import { tryMarathonLb, tryPrometheus } from './discovery.ts'

const counts = { passed: 0, failed: 0 }

async function attempt(name: string, act: () => Promise<unknown>): Promise<void> {
  const failure = await act().then(
    () => undefined,
    (error: Error) => error,
  )
  process.stdout.write(failure ? `FAIL ${name}\n${failure.message}\n` : `ok   ${name}\n`)
  counts[failure ? 'failed' : 'passed']++
}

function isWanted(part: string): boolean {
  return new RegExp(process.env.ONLY ?? '').test(part)
}

/** Goes on after a failure. Resolves with whether all has passed. */
export async function tryDcos(): Promise<boolean> {
  const bed = new DcosBed()
  try {
    await bed.start()
    const [port] = await freePorts(1)
    const url = `http://127.0.0.1:${port}/repository.json`
    bed.write({ ...files, 'repository.json': repository, 'repository.url': url })
    bed.background(`python3 -m http.server --bind 127.0.0.1 ${port}`)
    await tryClients(bed)
  } finally {
    await bed.stop()
  }
  if (isWanted('containers')) await attempt('apps and a pod in containers', tryContainers)
  process.stdout.write(`${counts.passed} passed, ${counts.failed} failed\n`)
  return counts.failed === 0
}

async function tryClients(bed: DcosBed): Promise<void> {
  const tryCases = async (cases: readonly Case[]) => {
    for (const [script, said, hangs] of cases)
      await attempt(script.slice(0, 110), async () => {
        assert.match(await bed.shell(script), said)
        if (!hangs) await bed.settle()
      })
  }
  const tryScript = (line: string) =>
    attempt(line, async () =>
      process.stdout.write((await bed.shell(line)).replace(/^(?=.)/gm, '     ')),
    )
  const parts = {
    marathon: () => tryCases(marathonCases),
    jobs: () => tryCases(jobCases),
    packages: () => tryCases(packageCases),
    cron: () => tryScript('python3 $SCRIPTS/cron_clients.py'),
    login: () => tryCases(loginCases),
    turns: () => tryCases(turnCases),
    python: () => tryScript('python3 $SCRIPTS/marathon_client.py'),
    javascript: () => tryScript('node $SCRIPTS/javascript.cjs'),
    prometheus: () => attempt('Prometheus scrapes the tasks', () => tryPrometheus(bed)),
    balancer: async () =>
      process.env.MARATHON_LB
        ? await attempt('marathon-lb and HAProxy lead to the tasks', () => tryMarathonLb(bed))
        : process.stdout.write(
            'skipped: marathon-lb is in no registry, and $MARATHON_LB is not set\n',
          ),
  }
  await tryCases(clusterCases)
  for (const [name, part] of Object.entries(parts)) if (isWanted(name)) await part()
  const logs = bed.cluster.agents.map((agent) => agent.log()).join('\n')
  await attempt('no agent has logged a failure', async () =>
    assert.equal(logs.match(/.*a request failed.*/)?.[0], undefined),
  )
}
