/** What the fields of a workload become, and which changes replace its pods. */
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { podNameOf } from '../../../../../node/compat/kubernetes/translate/names.ts'
import { workloadOf } from '../../../../../node/compat/kubernetes/translate/native.ts'
import { checkService } from '../../../../../node/compat/kubernetes/translate/services.ts'
import { settingsOf } from '../../../../../node/compat/kubernetes/translate/settings.ts'
import { translateWorkload } from '../../../../../node/compat/kubernetes/translate/workload.ts'
import { readBundles, variablesFrom } from '../../../../../node/features/variables/bundles.ts'
import { taskStart, withVariables } from '../../../../../node/tasks/runtime/environment.ts'
import { isSameWork } from '../../../../../protocol/placement/job/spec-hash.ts'
import { readBundle } from '../../../../../protocol/records/bundle.ts'
import type { JobSpec } from '../../../../../protocol/records/job/job.ts'
import { jobOf, type Parts, translate } from './workload.ts'

const workloads = suite('doors/kubernetes/translate: workloads')

function service(spec: object, name = 'web') {
  return { kind: 'Service', metadata: { name }, spec: { selector: { app: 'web' }, ...spec } }
}

const http = { ports: [{ name: 'http', containerPort: 8080 }] }

workloads('a pod has the token of its account, and gets no other while its template stays', () => {
  const secretsOf = (given: Parameters<typeof jobOf>[0]) =>
    jobOf(given).tasks[0]!.docker!.directories?.flatMap(({ files }) =>
      files.map(({ secret }) => secret),
    )
  const shy = {
    kind: 'ServiceAccount',
    metadata: { name: 'default' },
    automountServiceAccountToken: false,
  }
  assert.match(
    String(secretsOf({ pod: { serviceAccountName: 'robot' } })),
    /robot.kubernetes-account$/,
  )
  assert.is(secretsOf({ objects: [shy] }), undefined)
  assert.ok(secretsOf({ objects: [shy], pod: { automountServiceAccountToken: true } }))
  assert.is(secretsOf({ previous: jobOf({ objects: [shy] }) }), undefined)
})

workloads('extended resources are devices, cores and shares, and are shown as they were', () => {
  const limits = { 'example.com/fpga': '2', 'starling/cores': '1', 'starling/gpu-share': '250' }
  const job = jobOf({ container: { resources: { limits } } })
  const { devices, cores, gpuShare } = job.tasks[0]!.resources
  assert.equal([devices, cores, gpuShare], [{ 'example.com/fpga': 2 }, 1, 250])
  const shown = JSON.parse(JSON.stringify(workloadOf(job)))
  assert.equal(shown.spec.template.spec.containers[0].resources.limits, limits)
})

workloads('pods that the descheduler would leave alone are not rebalanced', () => {
  const annotations = { 'descheduler.alpha.kubernetes.io/prefer-no-eviction': '' }
  assert.is(jobOf({ annotations }).update.rebalance, false)
  assert.is(jobOf({}).update.rebalance, undefined)
})

workloads('a pod has the logins of its ServiceAccount, whose change replaces no pod', () => {
  const account = (name: string) => ({
    ...{ kind: 'ServiceAccount', metadata: { name: 'default' } },
    imagePullSecrets: [{ name }],
  })
  const loginsOf = (parts: Parts) => jobOf(parts).tasks[0]!.docker!.logins
  const previous = jobOf({ objects: [account('old')] })
  const changed = { objects: [account('new')], previous }
  assert.equal(loginsOf(changed), ['shop/old.secret'])
  assert.equal(loginsOf({ ...changed, annotations: { restartedAt: 'now' } }), ['shop/new.secret'])
  assert.equal(loginsOf({ ...changed, pod: { imagePullSecrets: [{ name: 'own' }] } }), [
    'shop/own.secret',
  ])
  assert.is(loginsOf({ ...changed, pod: { serviceAccountName: 'other' } }), undefined)
})

workloads(
  'a Service leads only to the pods that have its labels, whichever template they are of',
  () => {
    const selecting = (name: string, selector: object) =>
      service({ selector, ports: [{ port: 8080 }] }, name)
    const objects = [
      selecting('all', { app: 'web' }),
      selecting('old', { ver: '1' }),
      selecting('none', { ver: '0' }),
    ]
    const revisions = [{ hash: 'earlier', labels: { app: 'web', ver: '1' } }]
    const { services } = jobOf({ container: http, objects, around: { revisions } })
    assert.equal(
      services.map(({ name, revisions }) => [name, revisions]),
      [
        ['all', undefined],
        ['old', ['earlier']],
      ],
    )
  },
)

workloads('a Service that comes later does not let a Job run again', () => {
  const job = { kind: 'Job', pod: { restartPolicy: 'Never' } }
  const previous = jobOf(job)
  assert.ok(
    isSameWork(
      previous,
      jobOf({ ...job, previous, objects: [service({ ports: [{ port: 80 }] })] }),
    ),
  )
})

workloads('the template replaces pods, and replicas and Services do not', () => {
  const first = jobOf({ container: http })
  const isKept = (parts: Parts) => isSameWork(first, jobOf({ container: http, ...parts }))
  assert.not(isKept({ annotations: { restartedAt: 'now' } }))
  assert.ok(isKept({ spec: { replicas: 5, strategy: { type: 'Recreate' } } }))
  assert.ok(isKept({ objects: [service({ ports: [{ port: 80, targetPort: 'http' }] })] }))
  assert.ok(isKept({ objects: [service({ clusterIP: 'None' })] }))
})

workloads('a port that only a Service names replaces the pods once, and then stays', () => {
  const objects = [
    service({
      ports: [
        { port: 53, protocol: 'UDP' },
        { port: 80, targetPort: 81 },
      ],
    }),
  ]
  const { job, warnings } = translate({ objects, previous: jobOf({}) })
  assert.equal(job!.tasks[0]!.ports, [
    { name: 'udp-53', container: 53, protocol: 'udp' },
    { name: 'tcp-81', container: 81 },
  ])
  assert.match(warnings[0]!.message, 'replaced once')
  assert.ok(isSameWork(job!, jobOf({ previous: job! })))
  assert.equal(jobOf({ previous: job!, annotations: { a: 'b' } }).tasks[0]!.ports, [])
})

workloads('a Service leads to the pods that it selects', () => {
  const ports = [{ port: 80, targetPort: 'http' }]
  const second = { 'statefulset.kubernetes.io/pod-name': 'web-1' }
  const objects = [
    service({ ports, clusterIP: 'None' }, 'all'),
    service({ ports, selector: second }, 'second'),
    service({ ports, selector: { app: 'other' } }, 'other'),
  ]
  assert.equal(jobOf({ kind: 'StatefulSet', container: http, objects }).services, [
    { name: 'all', port: 'http', listen: 8080, slotNames: 'web', tags: [] },
    { name: 'second', port: 'http', listen: 80, slot: 1, tags: [] },
  ])
  const open = [service({ type: 'NodePort', ports: [{ port: 8080, nodePort: 30_080 }] })]
  assert.is(jobOf({ objects: open }).services[0]!.nodePort, 30_080)
  const { refusals } = checkService(service({ loadBalancerSourceRanges: ['10.0.0.0/8'] }))
  assert.equal(
    refusals.map(({ path }) => path),
    ['spec.loadBalancerSourceRanges'],
  )
})

workloads('strategies and budgets', () => {
  const budget = (spec: object) => [
    { kind: 'PodDisruptionBudget', spec: { selector: {}, ...spec } },
  ]
  const rolling = (rollingUpdate: object) => ({ replicas: 10, strategy: { rollingUpdate } })
  const hostPort = { ports: [{ containerPort: 80, hostPort: 80 }] }
  const table: [Parts, string][] = [
    [{ spec: { replicas: 10 } }, 'start-first 3 75%'],
    [{ spec: rolling({ maxSurge: 1, maxUnavailable: 0 }) }, 'start-first 1 100%'],
    [{ spec: rolling({ maxSurge: 0, maxUnavailable: 2 }) }, 'stop-first 2 undefined'],
    [{ spec: { strategy: { type: 'Recreate' } } }, 'stop-all-first 1000 undefined'],
    [{ container: hostPort }, 'stop-first 1 undefined'],
    [{ spec: { replicas: 10 }, objects: budget({ minAvailable: 9 }) }, 'start-first 3 9'],
    [{ spec: { replicas: 10 }, objects: budget({ minAvailable: 1 }) }, 'start-first 3 75%'],
    [{ kind: 'StatefulSet', objects: budget({ maxUnavailable: 0 }) }, 'stop-first 1 undefined'],
  ]
  for (const [parts, expected] of table) {
    const { order, parallel, minHealthy, autoRevert } = jobOf(parts).update
    assert.is(`${order} ${parallel} ${minHealthy}`, expected)
    assert.is(autoRevert, false)
  }
})

workloads('a field that nobody reads is told, and refused if it may restrict access', () => {
  const paths = (parts: Parts) => {
    const { warnings, refusals } = translate(parts)
    return [warnings, refusals].map((each) =>
      each.map(({ path }) => path.replace('spec.template.spec.', '')).join(),
    )
  }
  const claim = { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] }
  const other = { kind: 'Pod', metadata: { name: 'other' }, spec: claim }
  const table: [Parts, string, string][] = [
    [{ spec: { news: 1 } }, 'spec.news', ''],
    [
      { container: { livenessProbe: { tcpSocket: { port: 1, news: 1 } } } },
      'containers[0].livenessProbe.tcpSocket.news',
      '',
    ],
    [
      { container: { securityContext: { capabilities: { news: 1 } } } },
      '',
      'containers[0].securityContext.capabilities.news',
    ],
    [{ pod: { securityContext: { runAsGroup: 5 } } }, '', 'securityContext.runAsGroup'],
    [{ pod: { runtimeClassName: 'gvisor', dnsPolicy: 'None' } }, 'dnsPolicy', 'runtimeClassName'],
    [
      { pod: { dnsPolicy: 'ClusterFirst', securityContext: {} }, container: { resources: {} } },
      '',
      '',
    ],
    [{ pod: claim }, 'volumes[0].persistentVolumeClaim.claimName', ''],
    [{ pod: claim, objects: [other] }, '', 'volumes[0].persistentVolumeClaim.claimName'],
    [{ container: { securityContext: { capabilities: { add: ['FLY'] } } } }, '', 'containers[0]'],
  ]
  for (const [parts, ...expected] of table) assert.equal(paths(parts), expected)
})

workloads('a container gets the variables and arguments that it would get in Kubernetes', () => {
  const secret = {
    kind: 'Secret',
    metadata: { name: 'db', namespace: 'shop' },
    stringData: { 'Pass.word': 'p$(A)' },
  }
  const { secrets } = settingsOf(secret)
  const env = [
    { name: 'A', value: '1' },
    { name: 'A', value: '$(A)2' },
    { name: 'EARLY', value: '$(PASSWORD) $(LATE)' },
    { name: 'PASSWORD', valueFrom: { secretKeyRef: { name: 'db', key: 'Pass.word' } } },
    { name: 'POD', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } },
    { name: 'LATE', value: '$(PASSWORD)@$(POD):$(DB_SERVICE_PORT) $$(A) {starling.host}' },
    { name: 'CORES', valueFrom: { resourceFieldRef: { resource: 'limits.cpu' } } },
  ]
  const job = jobOf({
    container: {
      env,
      args: ['$(A)', '$(PASSWORD)', '$(HOST)', '$$'],
      resources: { limits: { cpu: 1.1 } },
    },
  })
  assert.not.match(JSON.stringify(job), 'p$(A)')
  const [task, instance] = [job.tasks[0]!, { id: 'shop_web.0.1a2b3c4d', slot: 0 }]
  const place = {
    allocation: instance.id,
    job: job.id,
    slot: 0,
    ports: {},
    node: 'n1',
    host: '10.0.0.1',
  }
  const bundles = variablesFrom(
    task.docker!.envFrom!,
    readBundles(task.docker, ({ name }) => secrets[name]),
  )
  const start = withVariables(taskStart({ ...place, task }), {
    services: { DB_SERVICE_PORT: '5432' },
    access: {},
    secrets: {},
    bundles,
  })
  const pod = podNameOf(job, instance)!
  assert.match(pod, /^web-[0-9a-f]{10}-1a2b3c4d$/)
  const { A, EARLY, LATE, CORES } = start.env
  assert.equal(
    [A, EARLY, LATE, CORES],
    ['12', '$(PASSWORD) $(LATE)', `p$(A)@${pod}:5432 $(A) {starling.host}`, '2'],
  )
  assert.equal(start.spec.docker!.args, ['12', 'p$(A)', '$(HOST)', '$'])
  assert.is(start.spec.docker!.hostname, pod)
})

workloads('any bytes of a Secret come back, in as many parts as they need', async () => {
  const bytes = fc.oneof(
    fc.uint8Array(),
    fc.string({ unit: 'grapheme' }).map((text) => Buffer.from(text.repeat(700))),
  )
  const law = fc.property(bytes, (value) => {
    const data = { 'Key.1': Buffer.from(value).toString('base64') }
    const { secrets } = settingsOf({ kind: 'Secret', metadata: { name: 'db' }, data })
    for (const part of Object.values(secrets)) assert.ok(Buffer.byteLength(part) <= 16_384)
    const bundle = readBundle('db.secret', (name) => secrets[name])
    const read = typeof bundle === 'string' ? bundle : bundle['Key.1']!
    assert.is(
      typeof read === 'string' ? Buffer.from(read).toString('base64') : read.base64,
      data['Key.1'],
    )
  })
  await fc.assert(law, { numRuns: 30 })
  const large = (length: number) =>
    settingsOf({ kind: 'ConfigMap', metadata: { name: 'a' }, data: { a: 'x'.repeat(length) } })
  const { variables } = large(40_000)
  assert.is(
    readBundle('a.configmap', (name) => (name.endsWith('-2') ? 'old' : variables[name])),
    'incomplete',
  )
  assert.is(large(2_000_000).refusals[0]!.path, 'data')
})

workloads('whatever stands in a field, there is a job or a refusal', async () => {
  const ofPod = [
    'volumes',
    'affinity',
    'nodeSelector',
    'securityContext',
    'containers',
    'initContainers',
    'hostAliases',
  ]
  const ofContainer = [
    'env',
    'envFrom',
    'ports',
    'resources',
    'volumeMounts',
    'lifecycle',
    'startupProbe',
    'args',
  ]
  const fields = (names: string[]) =>
    fc.dictionary(fc.constantFrom(...names), fc.jsonValue({ maxDepth: 3 }), { maxKeys: 2 })
  const law = fc.property(fields(ofPod), fields(ofContainer), (pod, container) => {
    const { job, refusals } = translate({ pod, container })
    return (job === undefined) === refusals.length > 0
  })
  await fc.assert(law)
})

workloads('a job that is shown as a workload becomes the same job again', () => {
  const container = {
    ...{ ...http, command: ['serve'], env: [{ name: 'A', value: '1' }] },
    resources: { requests: { cpu: '250m', memory: '64Mi' }, limits: { cpu: '1', memory: '1Gi' } },
    readinessProbe: { httpGet: { path: '/ready', port: 'http' }, periodSeconds: 3 },
  }
  const job = jobOf({ spec: { replicas: 2 }, container })
  const shown = { ...workloadOf(job), metadata: { name: 'web', namespace: 'shop' } }
  const again = translateWorkload(shown, { objects: [] }).job!
  const essence = ({ id, count, tasks }: JobSpec) => [
    id,
    count,
    tasks.map((task) => ({ ...task, revision: '', docker: { ...task.docker, hostname: '' } })),
  ]
  assert.equal(essence(again), essence(job))
})

workloads('a native job shows that its container is privileged', () => {
  const job = jobOf({})
  const contextOf = (privileged: boolean): unknown => {
    const tasks = job.tasks.map((task) => ({ ...task, docker: { ...task.docker!, privileged } }))
    return JSON.parse(JSON.stringify(workloadOf({ ...job, tasks }))).spec.template.spec
      .containers[0].securityContext
  }
  assert.equal([contextOf(true), contextOf(false)], [{ privileged: true }, undefined])
})

workloads.run()
