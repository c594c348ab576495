/** Creates the volumes of tasks, and removes those that end with their allocation. */
import type { TaskVolume } from '../../../protocol/contract/effect.ts'
import type { TaskHooks } from '../../tasks/task-hooks.ts'
import type { VolumeDirectories } from './directories.ts'

export function volumeHooks(directories: VolumeDirectories): TaskHooks {
  return {
    values({ allocation, task, volumes = [] }) {
      const pathOf = (volume: TaskVolume): string =>
        task.docker
          ? (task.docker.volumes?.find(({ name }) => name === volume.name)?.target ?? volume.path)
          : directories.pathOf(volume, allocation)
      return { volumePaths: Object.fromEntries(volumes.map((each) => [each.name, pathOf(each)])) }
    },
    prestart: ({ files, volumes = [] }, _placed, effect) => ({
      volumes: directories
        .prepare(effect)
        .then(async (own) => [
          ...own,
          ...(await directories.mountsOfArtifacts(effect, files)),
          ...(await volumes),
        ]),
    }),
    destroy: (allocation) => directories.removeOf(allocation),
  }
}
