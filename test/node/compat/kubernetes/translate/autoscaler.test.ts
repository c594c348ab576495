/** What each HorizontalPodAutoscaler becomes. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { readAutoscaler } from '../../../../../node/compat/kubernetes/translate/autoscaler.ts'
import { convertManifest } from '../../../../../node/compat/kubernetes/translate/convert.ts'
import { forEver } from '../../../../../node/compat/kubernetes/translate/draft.ts'
import type { JsonObject } from '../../../../../node/compat/shared/json.ts'
import { workload } from '../../../../../scripts/trials/kubectl/story.ts'

const autoscaler = suite('kubernetes autoscaler')

function objectOf(spec: object, namespace = 'shop') {
  const metadata = { name: 'web', namespace, annotations: { 'starling/prometheus': 'prom' } }
  const whole = { scaleTargetRef: { kind: 'Deployment', name: 'web' }, maxReplicas: 9, ...spec }
  return { kind: 'HorizontalPodAutoscaler', metadata, spec: whole } as JsonObject
}

const resource = (name: string, target: object) => ({
  type: 'Resource',
  resource: { name, target },
})
const named = (type: string, metric: object, target: object = { averageValue: '30' }) => ({
  type,
  [type.toLowerCase()]: { metric, target },
})
const lag = { name: 'lag', selector: { matchLabels: { topic: 'a"}' } } }
const window = (seconds: number) => ({ stabilizationWindowSeconds: seconds })

const cases: [object, object, RegExp?][] = [
  [{}, { cpu: 80 }],
  [
    { minReplicas: 0, targetCPUUtilizationPercentage: 50 },
    { min: 0, cpu: 50 },
  ],
  [
    {
      metrics: [
        resource('cpu', { averageValue: '100m' }),
        resource('memory', { averageUtilization: 60 }),
      ],
    },
    { cpu: 50, memory: 60 },
  ],
  [{ metrics: [named('Pods', { name: 'http_requests_per_second' })] }, { requests: 30 }],
  [
    { metrics: [named('External', lag)] },
    { query: { service: 'shop/prom', promql: 'sum(lag{topic="a\\"}"})', target: 30 } },
  ],
  [
    { metrics: [named('External', lag, { value: '3' })] },
    { cooldown: forEver },
    /metrics\[0\].*no pod is ever stopped/,
  ],
  [
    { behavior: { scaleUp: window(30), scaleDown: window(0) } },
    { cpu: 80, upAfter: '30s', cooldown: '0s' },
  ],
  [
    { behavior: { scaleDown: { selectPolicy: 'Disabled', policies: [{}] } } },
    { cpu: 80, cooldown: forEver },
    /policies.*ignored/,
  ],
  [{ minReplicas: 10 }, { min: 10, cpu: 80 }, /maxReplicas.*must be from 10/],
]

for (const [spec, expected, remark] of cases)
  autoscaler(JSON.stringify(spec), () => {
    const { policy, warnings, refusals } = readAutoscaler(objectOf(spec), { cpu: 200, memory: 64 })
    assert.equal(policy, { min: 1, max: 9, cooldown: '5m', ...expected })
    assert.match(JSON.stringify([...warnings, ...refusals]), remark ?? /^\[\]$/)
  })

autoscaler('`starling convert` puts it into the job of its workload', () => {
  const { jobs, notes } = convertManifest([objectOf({}, 'default'), workload('Deployment', 'web')])
  assert.equal([jobs[0]!.job.autoscale, notes], [{ min: 1, max: 9, cpu: 80, cooldown: '5m' }, []])
})

autoscaler.run()
