/** All that the fuzzer tries. A new decoder or parser belongs into one of these lists. */
import { agentTargets } from './agent-targets.ts'
import { answerTargets } from './answer-targets.ts'
import { backupTargets } from './backup-targets.ts'
import { dcosTargets } from './dcos-targets.ts'
import { dockerTargets } from './docker-targets.ts'
import { doorTargets } from './door-targets.ts'
import { fileTargets } from './file-targets.ts'
import { memberTargets } from './member-targets.ts'
import { noteTargets } from './note-targets.ts'
import { operatorTargets } from './operator-targets.ts'
import { simTargets } from './sim-targets.ts'
import type { Target } from './target.ts'
import { textTargets } from './text-targets.ts'
import { wireTargets } from './wire-targets.ts'
import { yamlTargets } from './yaml-targets.ts'

export const targets: readonly Target[] = [
  ...[wireTargets, fileTargets, dockerTargets, textTargets],
  ...[agentTargets, simTargets, doorTargets, dcosTargets],
  ...[answerTargets, noteTargets, memberTargets, yamlTargets],
  backupTargets,
  operatorTargets,
].flat()

/** A pattern that needs the square of its input's length shows at this size, and YAML stays below 100 ms. */
export const usualBytesMax = 16 * 1024
