/** How often a task that ends or fails is started again. */
import { described, integer, object, withDefault } from '../../base/schema.ts'
import { duration } from './duration.ts'

export const restartSchema = object({
  attempts: described(
    'For a service, the restarts allowed within `window` before the instance moves to another node. For a batch ' +
      'job, the retries per instance across all nodes; with 0, its work never starts twice. System jobs restart ' +
      'indefinitely.',
    withDefault(integer(0, 1000), 3),
  ),
  window: described('The period in which restarts are counted.', withDefault(duration, '5m')),
  delay: described(
    'The initial restart backoff. It doubles with each failure.',
    withDefault(duration, '1s'),
  ),
  delayMax: described('The maximum restart backoff.', withDefault(duration, '1m')),
})
