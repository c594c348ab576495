/**
 * The engine mounts an anonymous volume at each `VOLUME` of an image, and deletes it with the container. One that is
 * inside a persistent mount takes the data that was meant for that mount. Mounting the volume's own subdirectory there
 * would be an unsafe `subPath`, so it is only reported.
 */
import { opendir } from 'node:fs/promises'
import { posix } from 'node:path'
import type Docker from 'dockerode'

type Mount = Docker.ContainerInspectInfo['Mounts'][number]

export interface HidingVolume {
  /** Its path in the container. */
  readonly target: string
  /** Its directory on the engine's machine. */
  readonly source: string
}

export function hidingVolumes(mounts: readonly Mount[], allocation: string): HidingVolume[] {
  const isPersistent = (mount: Mount): boolean =>
    mount.RW &&
    (mount.Type === 'bind' || mount.Type === 'volume') &&
    !isAnonymous(mount) &&
    !mount.Source.includes(`/volumes/${allocation}.`)
  return mounts
    .filter(isAnonymous)
    .filter((inner) =>
      mounts.some(
        (outer) => isPersistent(outer) && targetOf(inner).startsWith(`${targetOf(outer)}/`),
      ),
    )
    .map((mount) => ({ target: targetOf(mount), source: mount.Source }))
}

/** Returns the targets of those that have files. One that the agent cannot read may have some. */
export async function targetsInUse(volumes: readonly HidingVolume[]): Promise<string[]> {
  const targets: string[] = []
  for (const { source, target } of volumes)
    if (await hasFiles(source).catch(() => true)) targets.push(target)
  return targets.sort()
}

async function hasFiles(directory: string): Promise<boolean> {
  for await (const _ of await opendir(directory)) return true
  return false
}

function isAnonymous({ Type, Name = '' }: Mount): boolean {
  return Type === 'volume' && /^[0-9a-f]{64}$/.test(Name)
}

function targetOf({ Destination }: Mount): string {
  return posix.resolve('/', Destination)
}
