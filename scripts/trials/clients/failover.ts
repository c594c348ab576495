/** The agent that clients talk to is killed. They have to go on with the next one, and to miss nothing. */

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { untilWithin } from '../../cluster/wait.ts'
import { type ClientBed, patienceMs } from './bed.ts'

const eventually = untilWithin(patienceMs, 200)

/** The pod becomes ready only when the trial says so, which is after the death. */
const waitingDeployment = `kubectl create deployment slow --image=nginx:1.16.0 --dry-run=client -o json |
  kubectl patch --local -f - -o json -p '{"spec": {"template": {"spec": {
    "nodeSelector": {"kubernetes.io/hostname": "n2"}, "terminationGracePeriodSeconds": 1,
    "containers": [{"name": "nginx", "readinessProbe": {"exec": {"command": ["ls", "/ready"]}, "periodSeconds": 1}}]
  }}}}' | kubectl apply -f -`

const create = (name: string) => `kubectl create configmap ${name} --from-literal=value=1`

export async function tryFailover(bed: ClientBed, library: string): Promise<void> {
  await bed.shell([waitingDeployment, create('changed'), create('deleted')].join('\n'))
  const informer = bed.begin(`exec node ${join(import.meta.dirname, 'informer.mjs')} ${library}`)
  const waiting = [
    bed.begin('exec kubectl rollout status deployment/slow'),
    bed.begin('exec kubectl wait --for=condition=Available deployment/slow --timeout=300s'),
  ]
  try {
    const victim = await agentOfWatches(bed, informer.said)
    // Frozen, the agent tells nobody of these changes, so the clients can learn of them only from the next one.
    victim.child!.kill('SIGSTOP')
    const other = 'kubectl() { command kubectl --server https://10.66.0.3:4600 "$@"; }'
    await bed.shell(`${other}; ${create('added')}; kubectl delete configmap deleted
      kubectl patch configmap changed -p '{"data": {"value": "2"}}'`)
    assert.doesNotMatch(informer.said(), /add added/)
    await victim.kill()
    await bed.shell(
      `${create('later')}; until kubectl exec deployment/slow -- touch /ready; do sleep 1; done`,
    )
    for (const { ended, said } of waiting) assert.equal(await ended, 0, said())
    for (const event of ['add added 1', 'update changed 2', 'delete deleted', 'add later 1'])
      await eventually(() => informer.said().includes(event), event)
    // A watch that has missed a deletion gets 410, so that the client finds the whole deleted object in its cache.
    assert.equal(informer.said().match(/^list$/gm)!.length, 2, 'the informer lists once more')
    assert.match(informer.said(), /^delete deleted 1$/m)
  } finally {
    for (const each of [informer, ...waiting]) each.stop()
    process.stdout.write(
      `     the informer said: ${informer.said().trim().replaceAll('\n', ', ')}\n`,
    )
  }
}

/** Resolves with the first agent, once all three clients are connected to it. */
async function agentOfWatches(bed: ClientBed, informerSaid: () => string) {
  await eventually(() => informerSaid().includes('started'), 'the informer has started')
  await eventually(async () => {
    const connected = await bed.shell('ss -Htnp state established dst 10.66.0.1:4600')
    return new Set(connected.match(/pid=\d+/g)).size === 3
  }, 'three clients watch at the first agent')
  return bed.machines.cluster.agents[0]!
}
