/** Pods in real containers on three machines, through a real kubectl. */

import { whyNoEngine } from '../../testbed/docker-engine.ts'
import { whyNoNetBed } from '../../testbed/netbed.ts'
import { guestbook, shop } from './applications.ts'
import { Bed } from './bed.ts'
import { batch, ownInit, probes, security, services } from './containers.ts'
import { claims, files, recreate, statefulSet } from './volumes.ts'

const steps = [
  ['the guestbook runs on three machines, and its parts find each other', guestbook],
  ['so does the shop', shop],
  [
    'config maps, secrets, empty directories and host paths are mounted, and files follow changes',
    files,
  ],
  ['a pod waits for its claim, and the next one has the same volume', claims],
  ['the pods of a StatefulSet have names, addresses and volumes of their own', statefulSet],
  ['hooks run, and Recreate stops all pods first', recreate],
  ['probes decide about readiness and restarts', probes],
  ['security contexts and limits hold', security],
  ['an init process of the image is the first process', ownInit],
  ['an indexed job runs with a sidecar before its init container', batch],
  ['Services lead to ports that nobody has declared, by TCP, UDP and an alias', services],
] as const

export async function tryPods(): Promise<boolean> {
  const missing = whyNoNetBed() ?? whyNoEngine()
  if (missing !== undefined) throw new Error(missing)
  const bed = new Bed()
  let hasPassed = true
  try {
    await bed.start()
    for (const [name, step] of steps) {
      const failure = await step(bed).catch((error: Error) => error.message)
      process.stdout.write(failure === undefined ? `ok   ${name}\n` : `FAIL ${name}: ${failure}\n`)
      hasPassed &&= failure === undefined
    }
    return hasPassed
  } finally {
    await bed.stop()
  }
}
