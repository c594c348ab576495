/** The volumes of an app. A `hostPath` without a `/` first is in the sandbox of the task, as Mesos has it. */
import { posix } from 'node:path'
import type { JobSpec } from '../../../../protocol/records/job/job.ts'
import type { Notes } from '../../shared/conversion.ts'
import { ephemeralVolume, type Mount } from '../../shared/mesos/mounts.ts'
import { fetchedOf } from '../../shared/mesos/program.ts'
import { toName } from '../../shared/values.ts'
import type { App, Volume } from '../schema/app.ts'
import { mainTaskOf } from './picture.ts'

const noExternalVolumes =
  'Starling has no drivers for external volumes. Use a persistent one, or mount the storage on the nodes.'
const noPartOfArchive =
  'Starling cannot mount a part of a fetched archive. Fetch it as a file, or use it in $MESOS_SANDBOX.'

/** Returns their paths in the sandbox. */
export function persistentOf({ container }: App): string[] {
  return (container?.volumes ?? []).flatMap((each) => (each.persistent ? each.containerPath : []))
}

export function volumesOf(app: App, held: JobSpec | undefined, notes: Notes) {
  const fetched = app.fetch.map(fetchedOf)
  // A native job may mount a volume of Docker, which is shown by its name.
  const ofEngine = (held && mainTaskOf(held).docker?.mounts.map(({ source }) => source)) ?? []
  const volumes = new Map<string, object>()
  const mounts = (app.container?.volumes ?? []).flatMap((each, i): Mount[] => {
    const { containerPath: target, hostPath, persistent, secret, external } = each
    const at = { path: `container.volumes[${i}]`, target, readOnly: each.mode === 'RO' }
    if (external !== undefined) return notes.refuse(`${at.path}.external`, noExternalVolumes) ?? []
    if (persistent) {
      volumes.set(toName(target), keptVolume(toName(target), persistent, at.path, notes))
      return [{ ...at, volume: toName(target) }]
    }
    if (hostPath && persistentOf(app).includes(hostPath))
      return [{ ...at, volume: toName(hostPath) }]
    if (!hostPath || hostPath[0] === '/' || ofEngine.includes(hostPath))
      return [{ ...at, hostPath, secret }]
    const file = posix.normalize(hostPath)
    if (fetched.some(({ name, unpack }) => name === file && !unpack)) return [{ ...at, file }]
    if (fetched.some(({ unpack }) => unpack)) return notes.refuse(at.path, noPartOfArchive) ?? []
    notes.warn(`${at.path}.hostPath`, 'This is an empty directory, which ends with the task.')
    const volume = `sandbox-${toName(file).slice(0, 32)}`
    volumes.set(volume, ephemeralVolume(volume))
    return [{ ...at, volume }]
  })
  return { mounts, volumes: [...volumes.values()] }
}

/** Returns the volume of a job for a persistent one. */
export function keptVolume(
  name: string,
  { size, type, constraints }: NonNullable<Volume['persistent']>,
  path: string,
  notes: Notes,
) {
  if (type !== 'root' || constraints?.length)
    notes.warn(path, 'A volume is a directory on the one disk that its node has for volumes.')
  return { name, size }
}
