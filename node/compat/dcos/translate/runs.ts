/** What the jobs of Metronome and Chronos have in common: each is a batch that runs only at its times, or on demand. */

import type { Notes } from '../../shared/conversion.ts'
import type { Mount } from '../../shared/mesos/mounts.ts'
import { type Program, taskOf } from '../../shared/mesos/program.ts'
import { toName } from '../../shared/values.ts'
import type { Volume } from '../schema/app.ts'
import { fetchingIn, isNative, type Surroundings } from './dialect.ts'
import { mainTaskOf } from './picture.ts'

/** The name `shop.nightly` is the job `nightly` in the folder `shop`. */
export function idOfName(name: string): string {
  return name.split('.').map(toName).join('/')
}

export function nameOfId(id: string): string {
  return id.replaceAll('/', '.')
}

/** `told` are the variables that the scheduler gives to its tasks. A native job does not expect them. */
export function runsOf(
  program: Omit<Program, 'name'>,
  told: { readonly [name: string]: string },
  around: Surroundings,
  notes: Notes,
) {
  const { id, held } = around
  const task = taskOf(
    { ...program, name: held ? mainTaskOf(held).name : 'main' },
    fetchingIn(around),
    notes,
  )
  const env = {
    ...(!isNative(held) && { ...told, MESOS_TASK_ID: '{starling.allocation}' }),
    ...task.env,
  }
  return { id, type: 'batch', parameters: { payload: 'forbidden' }, tasks: [{ ...task, env }] }
}

export function mountsOfRun(volumes: readonly Volume[], path: string, notes: Notes): Mount[] {
  return volumes.flatMap(({ containerPath: target, mode, hostPath, secret, ...rest }, i) => {
    const at = `${path}[${i}]`
    if (rest.persistent === undefined && rest.external === undefined)
      return [{ path: at, target, readOnly: mode === 'RO', hostPath, secret }]
    return notes.refuse(at, 'A run can have only paths of its node, and secrets.') ?? []
  })
}
