/** How a batch is worked off. All fields came later, so none has a default in the schema (see update.ts). */
import { limits } from '../../base/limits.ts'
import { boolean, described, integer, join, object, optional, refine } from '../../base/schema.ts'
import { duration, durationMs } from './duration.ts'

/** Whoever waits for the end of a job has to see it. */
const keepMinMs = 60_000

export const batchSchema = refine(
  object({
    parallelism: described(
      'How many instances run at once, lowest index first. Default: all that fit.',
      optional(integer(1, limits.slotsPerJob)),
      10,
    ),
    deadline: described(
      'The time limit from submission, after which the job is stopped and fails. Default: none.',
      optional(duration),
      '2h',
    ),
    keep: described(
      'How long a finished job is kept, with its results and logs. Default: `24h`. Only the newest finished jobs ' +
        'are kept, up to 10,000 instances in total.',
      optional(duration),
      '72h',
    ),
    failFast: described(
      'Whether a main task that has failed for good stops the other main tasks of its instance. Default: true.',
      optional(boolean()),
      false,
    ),
    waitForImage: described(
      'Retries a failed image pull on the same node, with up to 5 minutes between tries. It costs no attempt.',
      optional(boolean()),
      true,
    ),
  }),
  ({ keep }, path, complain) => {
    if (keep !== undefined && durationMs(keep) < keepMinMs)
      complain(join(path, 'keep'), 'must be at least 1m')
  },
)

export const keepDefault = '24h'
