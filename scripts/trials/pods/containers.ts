/** Probes, security contexts, sidecars and the kinds of Services, at work in real containers. */
import assert from 'node:assert/strict'
import { eventually, type Kubectl, patience } from './bed.ts'
import { container, mounts, object, pod, script, service, workload } from './objects.ts'

const often = { periodSeconds: 2, timeoutSeconds: 20, failureThreshold: 2 }

export async function probes(kubectl: Kubectl): Promise<void> {
  const web = container('web', {
    env: [{ name: 'TLS_PORT', value: '8443' }],
    startupProbe: { ...often, failureThreshold: 100, tcpSocket: { port: 8080 } },
    readinessProbe: { ...often, httpGet: { path: '/ready', port: 8443, scheme: 'HTTPS' } },
    livenessProbe: {
      ...often,
      exec: { command: ['sh', '-c', '! rm /tmp/dead'] },
      failureThreshold: 1,
    },
  })
  // It probes the port of the other container, as the two share a network.
  const beside = script('beside', 'sleep 10000', {
    readinessProbe: { ...often, grpc: { port: 8080 } },
  })
  await kubectl.apply(pod('probed', { containers: [web, beside] }))
  const state = () =>
    kubectl.say(
      'get pod probed -o',
      'jsonpath={.status.conditions[?(@.type=="Ready")].status} {.status.containerStatuses[*].restartCount}',
    )
  await eventually('the pod is ready', state, /^True 0 0$/)
  assert.equal(await kubectl.inside('probed -c beside', 'fetch http://localhost:8080'), 'probed')
  await kubectl.inside('probed -c web', 'touch /tmp/not-ready')
  await eventually('it is not ready, and goes on', state, /^False 0 0$/)
  await kubectl.inside('probed -c web', 'rm /tmp/not-ready; touch /tmp/dead')
  await eventually('one container is restarted', state, /^True (1 0|0 1)$/)
  await kubectl.say('delete pod probed')
}

export async function security(kubectl: Kubectl): Promise<void> {
  const sysctls = [{ name: 'net.ipv4.tcp_keepalive_time', value: '77' }]
  const securityContext = {
    runAsUser: 1000,
    runAsGroup: 3000,
    supplementalGroups: [4000],
    runAsNonRoot: true,
    sysctls,
  }
  const main = container('main', {
    securityContext: {
      allowPrivilegeEscalation: false,
      capabilities: { drop: ['ALL'], add: ['CHOWN'] },
    },
    resources: {
      requests: { cpu: '50m', memory: '16Mi' },
      limits: { cpu: '500m', memory: '64Mi' },
    },
  })
  const hostAliases = [{ ip: '192.0.2.7', hostnames: ['old.example'] }]
  await kubectl.apply(
    pod('confined', {
      securityContext,
      containers: [main],
      hostAliases,
      automountServiceAccountToken: false,
    }),
    pod('root', { securityContext: { runAsNonRoot: true }, containers: [container('main')] }),
  )
  await kubectl.say(`wait pod/confined --for=condition=Ready ${patience}`)
  const limit = (file: string, old: string) =>
    `cd /sys/fs/cgroup; cat ${file} ${old} 2>/dev/null | cut -d" " -f1`
  const seen = {
    'id -u; id -G': '1000\n3000 4000',
    'awk "/^(CapBnd|NoNewPrivs|Seccomp):/ { print \\$2 }" /proc/self/status':
      '0000000000000001\n1\n2',
    'cat /proc/sys/net/ipv4/tcp_keepalive_time; grep -c old.example /etc/hosts': '77\n1',
    'echo ${STARLING_TOKEN:-no token}': 'no token',
    [limit('memory.max', 'memory/memory.limit_in_bytes')]: String(64 * 2 ** 20),
    [limit('cpu.max', 'cpu/cpu.cfs_quota_us')]: '50000',
  }
  for (const [text, wanted] of Object.entries(seen))
    assert.equal(await kubectl.inside('confined', text), wanted, text)
  await eventually(
    'root is refused',
    () => kubectl.say('get pod root -o json'),
    /must not run as root/,
  )
  const privileged = container('main', { securityContext: { privileged: true } })
  await assert.rejects(
    kubectl.apply(pod('mighty', { containers: [privileged] })),
    /containers\[0\].securityContext.privileged/,
  )
  await kubectl.say('delete pod confined root')
}

/** Images such as those with s6-overlay refuse to run unless their `/init` is the first process. */
export async function ownInit(kubectl: Kubectl): Promise<void> {
  const volumeMounts = [{ name: 'init', mountPath: '/init', subPath: 'init' }]
  const volumes = [{ name: 'init', configMap: { name: 'init', defaultMode: 0o755 } }]
  await kubectl.apply(
    object('ConfigMap', 'init', { data: { init: '#!/bin/sh\necho pid $$\nexec stand-in\n' } }),
    pod('init', { containers: [container('main', { command: ['/init'], volumeMounts })], volumes }),
  )
  await eventually('it has begun', () => kubectl.say('logs init'), /^pid/)
  assert.equal(await kubectl.say('logs init'), 'pid 1')
  await kubectl.say('delete pod init')
}

/** The init container needs the sidecar before it, and the job ends although the sidecar does not. */
export async function batch(kubectl: Kubectl): Promise<void> {
  const volumeMounts = mounts({ work: '/work' })
  const startupProbe = { ...often, failureThreshold: 100, httpGet: { port: 8080 } }
  const initContainers = [
    script('proxy', 'sleep 3; exec stand-in', { restartPolicy: 'Always', startupProbe }),
    script('fetch', 'fetch http://localhost:8080 > /work/fetched', { volumeMounts }),
  ]
  const command = ['sh', '-c', 'test -s /work/fetched && echo part $(JOB_COMPLETION_INDEX)']
  const containers = [container('main', { command, volumeMounts })]
  const spec = { completions: 2, completionMode: 'Indexed', backoffLimit: 0 }
  const volumes = [{ name: 'work', emptyDir: {} }]
  await kubectl.apply(
    workload('Job', 'parts', spec, { restartPolicy: 'Never', initContainers, containers, volumes }),
  )
  await kubectl.say(`wait job/parts --for=condition=Complete ${patience}`)
  const lines = await kubectl.say('logs -l app=parts -c main')
  assert.deepEqual(lines.split('\n').sort(), ['part 0', 'part 1'])
  await kubectl.say('delete job parts')
}

/** The DaemonSet declares no port, and its Service comes later. */
export async function services(kubectl: Kubectl): Promise<void> {
  await kubectl.apply(
    workload('DaemonSet', 'echo', {}, { containers: [container('main')] }),
    pod('client', { containers: [container('main')] }),
  )
  await kubectl.say(`rollout status daemonset/echo ${patience}`)
  const ports = [
    { name: 'http', port: 80, targetPort: 8080 },
    { name: 'packets', port: 53, targetPort: 8080, protocol: 'UDP' },
  ]
  const alias = { type: 'ExternalName', externalName: 'echo.default.svc.cluster.local' }
  await kubectl.apply(service('echo', { ports }), object('Service', 'alias', { spec: alias }))
  const calls = 'fetch http://echo; fetch udp://echo.default:53; fetch http://alias'
  await eventually(
    'the service answers',
    () => kubectl.inside('client', calls),
    /^(echo-\w+\n?){3}$/,
  )
  await kubectl.say('delete daemonset/echo pod/client service/echo service/alias')
}
