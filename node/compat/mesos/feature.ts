/** The scheduler, executor and operator APIs of Mesos. */
import type { Feature } from '../../api/feature.ts'
import type { Agent } from '../shared/agent.ts'
import { mesosDoor } from './mount.ts'

export function mesosFeature(agent: Agent): Feature {
  return { plugins: [mesosDoor(agent)] }
}
