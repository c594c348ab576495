/** Which workload gets the volume of a claim. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Surroundings } from '../../../../../node/compat/kubernetes/translate/pod.ts'
import { translate } from './workload.ts'

const claims = suite('doors/kubernetes/translate: claims')

const claiming = { volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }] }
const claim = {
  kind: 'PersistentVolumeClaim',
  metadata: { name: 'data' },
  spec: { resources: { requests: { storage: '1Gi' } } },
}
const helper = { kind: 'Pod', metadata: { name: 'helper' }, spec: claiming }
const heldBy = (job: string, more = {}) =>
  new Map([['data', { job, isInUse: false, isOfSet: false, ...more }]])
const idle = { isIdle: () => true, mayTake: true }
// biome-ignore format: a table
const claimCases: [name: string, replicas: number, around: Partial<Surroundings>, outcome: RegExp][] = [
  ['is taken from a pod that has ended', 1, { ...idle, holders: heldBy('shop/helper.pod') }, /^has it/],
  ['is kept by its holder', 1, { holders: heldBy('shop/web') }, /^has it/],
  ['is left alone without replicas', 0, { ...idle, holders: heldBy('shop/helper.pod') }, /^waits/],
  ['is awaited unless it is given', 1, { ...idle, mayTake: false, holders: heldBy('shop/helper.pod') }, /^waits/],
  ['is refused while another pod wants it', 1, { mayTake: true }, /the Pod helper uses the claim/],
  ['is refused while a pod ends', 1, { ...idle, holders: heldBy('shop/a', { isInUse: true }) }, /still uses/],
  ['of a StatefulSet is refused', 1, { ...idle, holders: heldBy('shop/a', { isOfSet: true }) }, /templates/],
]

claims('a claim with a PersistentVolume has its host path, or is refused', () => {
  const bound = { ...claim, spec: { ...claim.spec, volumeName: 'disk' } }
  const container = { volumeMounts: [{ name: 'v', mountPath: '/data' }] }
  const translated = (spec: object) =>
    translate({
      container,
      pod: claiming,
      objects: [bound, { kind: 'PersistentVolume', metadata: { name: 'disk' }, spec }],
    })
  assert.is(
    translated({ hostPath: { path: '/mnt' } }).job!.tasks[0]!.docker!.mounts[0]!.source,
    '/mnt',
  )
  assert.match(translated({ nfs: { path: '/' } }).refusals[0]!.message, /disk is not a hostPath/)
})

for (const [name, replicas, around, outcome] of claimCases)
  claims(`a claim ${name}`, () => {
    const { job, refusals } = translate({
      spec: { replicas },
      pod: claiming,
      objects: [claim, helper],
      around,
    })
    const state = job?.tasks[0]?.env.STARLING_WAITS_FOR ? 'waits' : job?.volumes && 'has it'
    assert.match(state ?? refusals[0]!.message, outcome)
  })

claims.run()
