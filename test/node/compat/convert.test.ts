/** `starling convert` prints what `starling run` takes, and needs no agent for it. */
import { readFileSync } from 'node:fs'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { jobsIn } from '../../../node/cli/job-file.ts'
import { nativeFile } from '../../../node/compat/shared/native-file.ts'
import { check } from '../../../protocol/base/schema.ts'
import { submittedJobSchema } from '../../../protocol/placement/job/submission.ts'
import { runStarling } from '../cli/process.ts'

const convert = suite('doors/convert')

const compose = `name: shop
services:
  web: { image: web, ports: ["80:80"], environment: { VERSION: 1.10 }, oom_score_adj: 5, depends_on: [db] }
  db: { image: postgres, volumes: ["data:/data"] }
volumes: { data: }
`

const manifest = `apiVersion: v1
kind: Service
metadata: { name: web }
spec: { selector: { app: web }, ports: [{ port: 80 }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec: { schedulerName: other, containers: [{ name: server, image: nginx }] }
`

const nomad = readFileSync(
  new URL('../../../scripts/testbed/samples/shop.nomad.hcl', import.meta.url),
  'utf8',
)

const files: [text: string, ids: string[], comment: RegExp][] = [
  [compose, ['shop/db', 'shop/web'], /^# -:3 services.web.oom_score_adj: .* left out/m],
  [manifest, ['web'], /^# .*Deployment web spec.template.spec.schedulerName: /m],
  [nomad, ['prod/shop-web', 'prod/shop-worker'], /^# -:12 job.Shop.datacenters: /m],
]

convert('each format becomes valid jobs, with a comment on what did not carry over', async () => {
  const env = { STARLING_API: 'http://127.0.0.1:1', DOCKER_HOST: 'unix:///none' }
  for (const [text, ids, comment] of files) {
    const { code, out, err } = await runStarling(['convert', '-'], { env }, text)
    assert.equal([code, err], [0, ''])
    const read = jobsIn('-', out).map(({ job }) => check(submittedJobSchema, job))
    assert.equal(
      read.map((each) => (each.ok ? each.value.id : each.issues)),
      ids,
    )
    assert.match(out, comment)
  }
})

convert('a note cannot add fields to a job', () => {
  const notes = [{ path: 'a\ncount: 7', text: 'It says\rpriority: 1.', isRefusal: true }]
  const text = nativeFile({ jobs: [{ job: { id: 'a' }, notes }], notes })
  assert.equal(jobsIn('-', text)[0]!.job, { id: 'a' })
  assert.match(text, /^# CHANGE THIS: a count: 7/)
})

convert.run()
