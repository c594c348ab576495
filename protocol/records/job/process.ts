/** A task that is a process of the node itself. */

import { described, list, optional, text } from '../../base/schema.ts'
import { part } from './part.ts'
import { argument } from './placeholder.ts'

export const processSchema = part({
  command: described(
    'The program and its arguments. There is no shell between, unless the program is one, as in `[sh, -c, "a | b"]`.',
    list(argument, 256, 1),
    ['python3', '-m', 'http.server', '{starling.port.http}'],
  ),
  directory: described(
    "The working directory. If it is left out, it is the task's own directory, which is empty at first.",
    optional(text({ min: 1, max: 4096 })),
    '/srv/web',
  ),
  user: described(
    'The user of the node as whom the program runs. A node that isolates processes, as an installed one does, gives ' +
      'each folder a user of its own, and takes only the names of its `--process-users` here. On other nodes the ' +
      'default is the user of the agent. `unprivileged` is for programs that refuse to run as root: it is the user ' +
      'of the folder, or `nobody` in place of root.',
    optional(text({ min: 1, max: 64 })),
    'www-data',
  ),
})
