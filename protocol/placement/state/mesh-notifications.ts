/** Reports that the mesh was switched on or off, or has become ready. */
import { type Millis, millisOf } from '../../base/id.ts'
import type { Notification } from '../../contract/effect.ts'
import type { PlacementContext } from './context.ts'
import { type MeshRecords, meshKey, meshReadyKey } from './mesh.ts'

export class MeshNotifications {
  /** Several members may record the same start. */
  #readySince: number | undefined

  /** Returns what there is to report after the records of these keys have changed. */
  of(
    keys: readonly string[],
    { setting, isReady }: Pick<MeshRecords, 'setting' | 'isReady'>,
    { read }: Pick<PlacementContext, 'read'>,
    since: Millis,
  ): Notification[] {
    if (setting === undefined) return []
    const told = (key: string, state: 'on' | 'off' | 'ready'): Notification[] => {
      const written = keys.includes(key) ? read(key) : undefined
      if (written === undefined || millisOf(written.stamp) < since) return []
      return [{ type: 'mesh-changed', state, member: written.author }]
    }
    const isStart = isReady && this.#readySince !== setting.since
    if (isStart) this.#readySince = setting.since
    return [
      ...told(meshKey, setting.isOn ? 'on' : 'off'),
      ...(isStart ? told(meshReadyKey, 'ready') : []),
    ]
  }
}
