/** Converted Nomad jobs: shared directories, templates, artifacts, a host network and a joined one. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Job } from '../../../node/api/jobs.ts'
import { program } from '../../cluster/checkout.ts'
import { until } from '../../cluster/cluster.ts'
import { image } from '../../testbed/docker-engine.ts'
import { type StackBed, step } from '../compose/bed.ts'
import { fetching } from './stack.ts'

const relay = new URL('../../testbed/samples/relay.nomad.hcl', import.meta.url)
const boundMs = 180_000

export async function tryJobs(bed: StackBed): Promise<void> {
  const inClient = async (script: string): Promise<string> =>
    (
      await bed.run([program, 'exec', '--task', 'client', 'relay-edge', '--', 'sh', '-c', script])
    ).out.trim()
  const setPassword = (password: string): Promise<unknown> =>
    bed.cluster.agents[0]!.request('PUT', '/v1/secrets/nomad-jobs-relay', {
      value: JSON.stringify({ password }),
    })
  const hasPassword = (text: string): Promise<unknown> =>
    until(async () => (await inClient('echo "$PASSWORD"')) === text, `it has ${text}`, boundMs)
  const lists = (count: number): Promise<unknown> =>
    until(
      async () => {
        const url = 'http://192.0.2.2:8090/upstreams.txt'
        const { out } = await bed.run(['curl', '-sm5', '--noproxy', '*', url])
        return out.match(/^server [\d.]+:\d+; # \d$/gm)?.length === count
      },
      `the file lists ${count} instances`,
      boundMs,
    )
  await step('a converted job gets its secret as an environment variable', async () => {
    await bed.starling('label n2 network.lan=192.0.2.2')
    await bed.output(['ip', 'address', 'add', '192.0.2.2/32', 'dev', 'lo'], { on: 1 })
    await bed.output(['ip', 'route', 'add', '192.0.2.2/32', 'via', '10.66.0.2'])
    await setPassword('a "first" {{ one }}')
    await runNomadJob(bed, readFileSync(relay, 'utf8'))
    await hasPassword('a "first" {{ one }}')
  })
  await step('a file in a host network follows the instances of a service', async () => {
    await lists(2)
    await bed.starling('scale relay-origin 3')
    await lists(3)
    assert.equal(
      (await bed.run(['curl', '-sm5', '--noproxy', '*', 'http://10.66.0.2:8090/'])).out,
      '',
    )
  })
  await step('tasks share /alloc and a network, and find services', async () => {
    assert.match(await inClient(fetching('$(cat /local/origin)', '', '')), /^origin on n\d$/)
    assert.match(await inClient(fetching('origin.service.consul', 80, '')), /^origin on n\d$/)
    assert.match(await inClient(fetching('127.0.0.1', 80, 'upstreams.txt')), /^server /)
  })
  await step('a new value of the secret replaces the instance', async () => {
    await setPassword('second')
    await hasPassword('second')
  })
  await step('a container and a process get artifacts and templates', () => getFiles(bed))
}

export async function runNomadJob(bed: StackBed, text: string): Promise<void> {
  bed.write({ 'job.nomad.hcl': text })
  const converted = await bed.starling(`convert job.nomad.hcl --var image=${image}`)
  assert.doesNotMatch(converted, /CHANGE THIS/)
  bed.write({ 'job.yaml': converted })
  await bed.starling('run job.yaml')
}

async function getFiles(bed: StackBed): Promise<void> {
  bed.write({ 'kit/word': 'packed' })
  await bed.output(['tar', 'czf', 'kit.tgz', '-C', 'kit', 'word'])
  // The cluster then has the file, so no node asks its source.
  await bed.starling('push kit.tgz')
  const sha256 = createHash('sha256')
    .update(readFileSync(join(bed.directory, 'kit.tgz')))
    .digest('hex')
  const artifact = `artifact {
    source = "http://127.0.0.1:1/kit.tgz?checksum=sha256:${sha256}"
    destination = "local/kit"
  }`
  await runNomadJob(
    bed,
    `job "files" {
      type = "batch"
      group "g" {
        task "first" {
          driver = "docker"
          lifecycle { hook = "prestart" }
          config {
            image = var.image
            args = ["cp", "/kit/word", "/alloc/tmp/word"]
            volumes = ["local/kit:/kit"]
          }
          ${artifact}
        }
        task "second" {
          driver = "raw_exec"
          config { command = "check.sh" }
          ${artifact}
          template {
            destination = "local/check.sh"
            perms = "755"
            data = "#!/bin/sh\\ncmp local/kit/word \${NOMAD_ALLOC_DIR}/tmp/word && test $WORD = second\\n"
          }
          template {
            destination = "local/env"
            env = true
            data = "WORD={{ env \\"NOMAD_TASK_NAME\\" }}"
          }
        }
      }
    }`,
  )
  const state = async (): Promise<string> =>
    (await bed.cluster.agents[0]!.get<Job>('/v1/jobs/files')).state
  await until(async () => ['complete', 'failed'].includes(await state()), 'it has ended', boundMs)
  assert.equal(await state(), 'complete', await bed.starling('status files'))
}
