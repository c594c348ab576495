/** Agents tell their troubles in words. This table names the cause of each, and adds what to do. */
import { adviceOnJoining } from '../../../cluster/network/join/problem.ts'
import type { Finding } from './facts.ts'
import { problem, warning } from './rule.ts'

type Row = readonly [pattern: RegExp, kind: typeof problem, cause: string, todo: string]

const table: readonly Row[] = [
  [
    /^the Docker engine /,
    problem,
    'engine-dead',
    'Start the engine anew with `systemctl restart docker`. If it answers, see whether the agent may use its socket.',
  ],
  [
    /^the disk (refuses writes|is full)|is not on the disk/,
    problem,
    'disk-full',
    'Make room on the disk of its data directory. If there is room, see whether the disk is read-only or broken.',
  ],
  [
    /^the disk does not answer/,
    problem,
    'disk-hung',
    'See `dmesg`, and whether the volume of its data is frozen or detached. The agent goes on when it answers.',
  ],
  [
    /^its journal was damaged/,
    warning,
    'journal-rebuilt',
    'Its log says what was wrong. If it is the only node, compare its jobs and volumes with your backup.',
  ],
  [
    /hardly an inode left/,
    problem,
    'disk-full',
    'Delete files on that disk. `du --inodes` shows where there are many.',
  ],
  [
    /^the ingress: /,
    problem,
    'ingress',
    'Free the port if another program has it. Otherwise take the node out of your load balancer, and see its log.',
  ],
  [
    /^the outlet /,
    problem,
    'outlet',
    'See whether the receiver runs, and correct its URL or its headers in the file of --exporters.',
  ],
  [
    /^less than 1 GiB is free/,
    problem,
    'disk-low',
    'Make room on the disk of its data directory. `starling volumes` and `starling artifacts` show what is there.',
  ],
  [
    /^cannot get the cluster's new key/,
    problem,
    'key-missing',
    'Let it reach an agent that has the key, or start it with a --join-token of `starling join-command`.',
  ],
  [
    /^cannot join .*certificate/,
    problem,
    'no-certificate',
    'Start it with the --join-token that `starling join-command` prints on a member.',
  ],
  [
    /^an agent from .* is refused/,
    warning,
    'stranger',
    'Run `starling doctor` on that machine. If it is not yours, close the port to it.',
  ],
  [
    /^services have other addresses/,
    problem,
    'service-ranges',
    'Restart the agents that differ with the --service-cidr of the others.',
  ],
  [
    /^services have no addresses/,
    problem,
    'no-service-addresses',
    'Remove that obstacle. If the range is in use on the machine, start all agents with another --service-cidr.',
  ],
  [
    /cannot be opened on this node/,
    problem,
    'secret-closed',
    'See `starling keyring`. If no node has that key any more, set the secret again.',
  ],
  [
    /^the agent has crashed twice over /,
    problem,
    'set-aside',
    'This is a bug in Starling. Please report it, with the log and the newest file in flight/ of its data directory.',
  ],
  [
    /^only a later version can read/,
    problem,
    'unreadable-jobs',
    'Bring it to the version of the others with `starling upgrade`.',
  ],
  [
    /^stored records cannot be read/,
    problem,
    'unreadable-records',
    'If a later release has written them, upgrade this node. Otherwise set or delete what its log names.',
  ],
  [
    /^the cluster mixes formats/,
    problem,
    'mixed-formats',
    'Start this release on each of those nodes, with the same data directory. Their tasks are adopted.',
  ],
  [
    /^the machine's clock is/,
    problem,
    'clock',
    'Switch its time service on, for instance with `timedatectl set-ntp true`.',
  ],
]

/** A trouble that the table does not know, such as one of a later release, is passed on as it is. */
export function judgeTrouble(who: string, trouble: string): Finding {
  const say = `${who} says: ${trouble}.`
  const row = table.find(([pattern]) => pattern.test(trouble))
  if (row !== undefined) return row[1](row[2], say, row[3])
  if (!trouble.startsWith('cannot join '))
    return warning('trouble', say, 'Its log says more. Drain the node if mending takes long.')
  const advice = adviceOnJoining(trouble) ?? 'see what its log says'
  return problem('cannot-join', say, `${advice[0]!.toUpperCase()}${advice.slice(1)}.`)
}
