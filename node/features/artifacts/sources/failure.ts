/** Why a file cannot be had, in a sentence that says what to do. */
import { RuntimeFailure } from '../../../tasks/runtime/runtime.ts'

export const artifactProblems = [
  /** Nobody has the file, and its source says that there is no such thing. Other nodes would hear the same. */
  'artifact-missing',
  /** The source has another file than the job wants. */
  'artifact-changed',
  /** The source cannot be reached from here. Another node may reach it. */
  'artifact-unreachable',
] as const

export type ArtifactProblem = (typeof artifactProblems)[number]

export class ArtifactFailure extends RuntimeFailure {
  constructor(code: ArtifactProblem, message: string, cause?: unknown) {
    super(code, message, true, cause)
  }

  /** Whether it makes no difference which node asks. */
  get isFinal(): boolean {
    return this.code === 'artifact-missing' || this.code === 'artifact-changed'
  }
}
