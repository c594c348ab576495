/** The DC/OS APIs: Marathon, Metronome, Chronos, Cosmos and Mesos-DNS. */
import type { Feature } from '../../api/feature.ts'
import type { Agent } from '../shared/agent.ts'
import { dcosDoor } from './mount.ts'

export function dcosFeature(agent: Agent): Feature {
  return { plugins: [dcosDoor(agent)] }
}
