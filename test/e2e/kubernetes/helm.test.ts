/** A real kubectl and helm, with containers. In order, on two agents. */
import { randomBytes } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import {
  kubernetesProgram,
  whyNoKubernetesPrograms,
} from '../../../scripts/testbed/kubernetes-programs.ts'
import { KubectlBed, makeImages } from '../../../scripts/trials/kubectl/bed.ts'
import { skipIf } from '../../skip.ts'
import { suiteInsideEngine } from '../beds/engine.ts'

const [inside, engine] = await suiteInsideEngine('e2e/kubernetes/helm')
const test = skipIf(whyNoKubernetesPrograms(), inside)
let bed: KubectlBed

const files = {
  'Chart.yaml': 'apiVersion: v2\nname: shop\nversion: 1.0.0\n',
  'values.yaml': 'replicas: 1\nsize: 1\n',
  // It does not compress, so the ConfigMap and the Secret of the release are both larger than a message.
  'large.txt': randomBytes(250_000).toString('base64'),
  'crds/widgets.yaml': `apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {plural: widgets, kind: Widget, shortNames: [wd]}
  versions:
    - name: v1
      served: true
      storage: true
      additionalPrinterColumns: [{name: Size, type: integer, jsonPath: .spec.size}]
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec: {type: object, properties: {size: {type: integer, maximum: 5, description: How many fit.}}}
`,
  'templates/all.yaml': `apiVersion: example.com/v1
kind: Widget
metadata: {name: first}
spec: {size: {{ .Values.size }}}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: large}
data: {large.txt: {{ .Files.Get "large.txt" | quote }}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: {{ .Values.replicas }}
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{name: main, image: 'web:1', volumeMounts: [{name: large, mountPath: /data}]}]
      volumes: [{name: large, configMap: {name: large}}]
`,
}

test.before(async () => {
  await makeImages(engine!, ['web:1'])
  bed = await KubectlBed.start(kubernetesProgram('kubectl'), 2)
  for (const folder of ['crds', 'templates'])
    mkdirSync(join(bed.cluster.directory, 'chart', folder), { recursive: true })
  for (const [name, text] of Object.entries(files))
    writeFileSync(join(bed.cluster.directory, 'chart', name), text)
})

test.after(async () => {
  await bed?.cluster.stop()
})

async function prints(agent: number, script: string, wanted: RegExp): Promise<void> {
  const helm = `helm() { "$(dirname "$K")/helm" "$@"; }`
  const { code, text } = await bed.run(`${helm}\n${script}`, bed.cluster.agents[agent]!, 'default')
  assert.is(code, 0, text)
  assert.match(text, wanted)
}

test('helm installs a chart with a custom resource and large files', async () => {
  await prints(0, 'helm install shop chart --wait; k get wd', /STATUS: deployed.*first +1/s)
  await prints(1, 'soon deployed helm list; soon 1/1 k get deploy web', /shop/)
  await prints(
    1,
    'k exec deploy/web -- cat /data/large.txt | cmp - chart/large.txt; echo same',
    /same/,
  )
  await prints(1, 'k explain widget.spec.size; soon "line 1 " k logs deploy/web', /How many fit/)
})

test('another agent upgrades the release, and rolls it back', async () => {
  const state = `k get deploy/web wd/first -o jsonpath='{..spec.replicas} {..spec.size}'`
  await prints(1, `helm upgrade shop chart --set replicas=2,size=3 --wait; ${state}`, /2 3$/)
  await prints(1, 'not helm upgrade shop chart --set size=6', /spec\.size.*less than or equal to 5/)
  await prints(1, `helm rollback shop 1 --wait; ${state}`, /1 1$/)
})

test('an uninstallation leaves only the definition', async () => {
  await prints(1, 'helm uninstall shop --wait', /uninstalled/)
  await prints(0, 'soon "No resources" k get wd,deploy,pods,secrets; k get crd', /widgets\.example/)
})

test.run()
