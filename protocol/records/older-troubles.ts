/** Gives codes to the sentences in which released agents report the conditions of their nodes. */
import { type Condition, type ConditionKind, raise } from './condition.ts'
import { nodeConditions } from './node-conditions.ts'

const olderTroubles: readonly (readonly [RegExp, ConditionKind])[] = [
  [/^the Docker engine /, nodeConditions.engineDead],
  [/^the disk (refuses writes|is full|of its data has hardly an inode)/, nodeConditions.diskFull],
  [/^the disk does not answer/, nodeConditions.diskHung],
  [/^less than 1 GiB is free/, nodeConditions.diskLow],
  [/^the data directory was deleted/, nodeConditions.dataLost],
  [/^its journal was damaged/, nodeConditions.journalRebuilt],
  [/^the agent has crashed twice over /, nodeConditions.setAside],
  [/^stored records cannot be read/, nodeConditions.unreadableRecords],
  [/^only a later version can read/, nodeConditions.unreadableJobs],
  [/^the cluster mixes formats/, nodeConditions.mixedFormats],
  [/^the machine's clock is/, nodeConditions.clock],
  [/^it hears other nodes but does not get/, nodeConditions.behind],
  [/^cannot join \S+ (the node has|this agent knows) no certificate/, nodeConditions.noCertificate],
  [/^cannot join /, nodeConditions.cannotJoin],
  [/^an agent from \S+ (and others )?is refused/, nodeConditions.stranger],
  [/^cannot get the cluster's new key/, nodeConditions.keyMissing],
  [/^the cluster's key or the list of revoked nodes is not/, nodeConditions.keyUnsaved],
  [/^secret \S+ (and \d+ more )?cannot be opened on this node/, nodeConditions.secretClosed],
  [/^services have no addresses/, nodeConditions.noServiceAddresses],
  [/^services have other addresses/, nodeConditions.serviceRanges],
  [/^the ingress: /, nodeConditions.ingress],
  [/^the outlet /, nodeConditions.exporter],
]

export function conditionOfOlderTrouble(trouble: string): Condition {
  const kind = olderTroubles.find(([pattern]) => pattern.test(trouble))?.[1]
  return raise(kind ?? nodeConditions.unknown, trouble)
}
