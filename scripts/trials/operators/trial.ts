/** The Dask operator and a kopf operator with webhooks run as pods, and lose their agent and then their node. */

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { untilAnswer } from '../../cluster/wait.ts'
import { ClientBed, fromConda, openApi, patienceMs } from '../clients/bed.ts'
import { daskChart, installOperators, loadImage } from './image.ts'

/** A pod talks to the agent of its node, and both operators begin on this one. */
const victim = 1
const operators = ['deployment/greetings', 'deployment/dask-dask-kubernetes-operator']

function file(name: string): string {
  return join(import.meta.dirname, name)
}

function greet(name: string, text: string): string {
  const object = {
    apiVersion: 'example.com/v1',
    kind: 'Greeting',
    metadata: { name },
    spec: { text },
  }
  return `echo '${JSON.stringify(object)}' | kubectl apply --server-side -f -`
}

/** Repeats the script until it succeeds and prints that. */
async function eventually(bed: ClientBed, script: string, wanted: RegExp): Promise<void> {
  const ask = async () => {
    const run = bed.begin(script)
    return { code: await run.ended, said: run.said().trim() }
  }
  await untilAnswer(
    ask,
    ({ code, said }) => code === 0 && wanted.test(said),
    script,
    patienceMs,
    1000,
  )
}

function greetingIs(bed: ClientBed, name: string, text: string): Promise<void> {
  const script = `kubectl get configmap ${name} -o jsonpath={.data.text}; kubectl get hi ${name} --no-headers`
  return eventually(bed, script, new RegExp(`^${text}${text}${name} +${text}$`))
}

/** Waits until Dask has so many workers, and computes a sum on them. */
function daskComputes(bed: ClientBed, workers: number): Promise<void> {
  const program = `from distributed import Client; c = Client("localhost:8786")
print(len(c.nthreads()), c.submit(sum, range(101), pure=False).result(30))`
  const script = `kubectl exec deployment/simple-scheduler -- python3 -c '${program}'`
  return eventually(bed, script, new RegExp(`^${workers} 5050$`, 'm'))
}

async function install(bed: ClientBed, modules: string): Promise<void> {
  await loadImage(bed, modules)
  await bed.shell(`kubectl cordon n1 n3
    helm install dask ${daskChart(modules)} --set image.name=local/dask-operator --set-string image.tag=1
    openssl req -x509 -newkey rsa:2048 -nodes -keyout tls.key -out tls.crt -subj /CN=greetings \\
      -addext subjectAltName=DNS:greetings.default.svc
    kubectl create secret tls greetings-tls --cert tls.crt --key tls.key
    kubectl create configmap greetings-code --from-file ${file('greetings.py')}
    kubectl apply -f ${file('greetings.yaml')}
    kubectl wait --for condition=Established crd --all
    kubectl wait --for condition=Available ${operators.join(' ')} --timeout 300s
    kubectl uncordon n1 n3; kubectl cordon n2`)
}

async function useKopf(bed: ClientBed): Promise<void> {
  await eventually(
    bed,
    `! ${greet('rude', 'go away')} --dry-run=server`,
    /denied the request: that is not polite/,
  )
  await eventually(bed, `${greet('first', 'HELLO')} --dry-run=server -o yaml`, /author: /)
  assert.match(await bed.shell(greet('first', 'HELLO')), /Warning: there is no need to shout/)
  await greetingIs(bed, 'first', 'HELLO')
  const patch = `kubectl patch hi first --type merge -p '{"spec": {"author": "nobody"}}'`
  assert.match(await bed.shell(`! ${patch}`), /the author stays/)
  assert.match(await bed.shell('kubectl explain greetings.spec.text'), /What the greeting says/)
}

async function useDask(bed: ClientBed): Promise<void> {
  await bed.shell(`kubectl apply -f ${file('dask.yaml')}`)
  // One handler sets the phase Pending when it ends, and another sets Running when it sees the first one's Service.
  // The operator does not order the two writes, so either phase may stay.
  const handlers = `kubectl logs ${operators[1]} | grep -o "Handler '.*\\(components\\|service_status\\).*succeeded"`
  await eventually(bed, `${handlers} | sort`, /components.*\n.*service_status/)
  const phase = await bed.shell(`${handlers}; kubectl get daskcluster simple --no-headers`)
  assert.match(phase, /simple +1 +(Running|Pending)/)
  process.stdout.write(phase.replace(/^(?=.)/gm, '     '))
  await daskComputes(bed, 1)
}

/** The pods go on without their agent, and have to learn afterwards what they have missed. */
async function loseAgent(bed: ClientBed): Promise<void> {
  const agent = bed.machines.cluster.agents[victim]!
  await agent.kill()
  await bed.shell('kubectl scale daskcluster simple --replicas 2')
  agent.start(openApi)
  await eventually(bed, greet('first', 'again'), /applied/)
  await greetingIs(bed, 'first', 'again')
  await daskComputes(bed, 2)
}

async function loseNode(bed: ClientBed): Promise<void> {
  const { machines } = bed
  const docker = `docker -H ${machines.engineOf(victim)}`
  machines.network.part(victim + 1)
  await machines.cluster.agents[victim]!.kill()
  await bed.shell(`${docker} kill $(${docker} ps -q)`)
  assert.match(
    await bed.shell(`! ${greet('unchecked', 'go away')}`),
    /failed calling webhook|not polite/,
  )
  await bed.shell(
    'kubectl scale daskcluster simple --replicas 3; kubectl delete hi first --wait=false',
  )
  await eventually(bed, greet('second', 'welcome'), /applied/)
  await greetingIs(bed, 'second', 'welcome')
  await eventually(
    bed,
    'kubectl get configmap/first-was-here; ! kubectl get configmap first',
    /NotFound/,
  )
  await daskComputes(bed, 3)
}

async function remove(bed: ClientBed): Promise<void> {
  await bed.shell('kubectl scale daskcluster simple --replicas 2')
  await eventually(
    bed,
    'kubectl get deployments -l dask.org/component=worker -o name | wc -l',
    /^2$/,
  )
  await bed.shell('kubectl delete daskcluster simple; kubectl delete crd greetings.example.com')
  const ofDask = 'kubectl get daskworkergroups,deployments,services,pods -l dask.org/cluster-name'
  await eventually(bed, ofDask, /^No resources found/)
  await eventually(
    bed,
    'kubectl get configmap/second-was-here; ! kubectl get configmap second',
    /NotFound/,
  )
}

export async function tryOperators(): Promise<boolean> {
  const modules = installOperators()
  const programs = [fromConda('kubernetes-client', '1.34'), fromConda('kubernetes-helm', '4')]
  const bed = await ClientBed.start()
  bed.path = programs
  const steps: [string, (bed: ClientBed) => Promise<void>][] = [
    ['helm and kubectl install both operators on n2', () => install(bed, modules)],
    ['the webhooks change, refuse and warn, and kopf writes a ConfigMap and a status', useKopf],
    ['Dask runs, and computes a sum', useDask],
    ['both go on after their agent is killed and restarted', loseAgent],
    ['both go on at another node after theirs is lost', loseNode],
    ['Dask scales down, finalizers run, and all goes with its owner', remove],
  ]
  try {
    for (const [name, step] of steps) {
      const startedAt = performance.now()
      await step(bed)
      process.stdout.write(
        `ok   ${name} (${Math.round((performance.now() - startedAt) / 1000)} s)\n`,
      )
    }
    return true
  } catch (error) {
    const logs = operators.map(
      (each) => `kubectl logs ${each} | grep -v 'Timer\\|healthz\\|Activity' | tail -n 60`,
    )
    const state = await bed.shell(['kubectl get pods -o wide', ...logs].join('\n'))
    process.stdout.write(`FAIL ${(error as Error).message}\n${state}`)
    return false
  } finally {
    await bed.machines.stop()
  }
}
