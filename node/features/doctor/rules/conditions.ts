/** What to do about the conditions of nodes and tasks. The code of a condition is the cause of its finding. */
import type { Condition } from '../../../../protocol/records/condition.ts'
import type { Finding } from './facts.ts'
import { problem, warning } from './rule.ts'

const restartDocker = 'Restart the engine with `systemctl restart docker`'

const nodeRemedies = new Map([
  [
    'address-gone',
    'Give the machine that address again, or restart its agent with another --listen or --advertise.',
  ],
  [
    'address-family',
    "Start its agent with --listen '[::]:4601', or give the machine an IPv4 address.",
  ],
  [
    'engine-rules-missing',
    `${restartDocker}, and keep the firewall from flushing its rules (docs/operations/firewalls.md).`,
  ],
  ['engine-bridge-missing', `${restartDocker}, which creates the bridge again.`],
  [
    'forwarding-off',
    'Run `sysctl -w net.ipv4.ip_forward=1` there, and see which file in /etc/sysctl.d switches it off.',
  ],
  [
    'agent-file-limit',
    'Raise LimitNOFILE of its service, or its `ulimit -n`, and restart the agent.',
  ],
  [
    'machine-file-limit',
    'Find the program that holds the files with `lsof`, or raise the sysctl fs.file-max.',
  ],
  ['conntrack-full', 'Raise the sysctl net.netfilter.nf_conntrack_max.'],
])

const taskRemedies = new Map([
  [
    'address-gone',
    'A service is restarted at the new address by itself. Run a batch again if others have to reach it.',
  ],
  ['paused', 'Resume it with `docker unpause` or `kill -CONT`, or restart its job.'],
  ['oom-kill', 'Give the task more memory in `resources`, or let it use less.'],
  ['process-limit', 'See whether it leaks processes or threads, and restart its job.'],
  [
    'file-limit',
    'See whether it leaks files or connections. If it needs that many, raise its limit of open files.',
  ],
])

/** For a code of a later release. */
const seeLog = 'The log of its agent says more.'

export function judgeCondition(who: string, { code, message }: Condition): Finding {
  return problem(code, `${who} says: ${message}.`, nodeRemedies.get(code) ?? seeLog)
}

/** What has happened and has a count may be over, so it is only a warning. */
export function judgeTaskCondition(
  { allocation, task }: { readonly allocation: string; readonly task: string },
  node: string,
  { code, message, count }: Condition,
): Finding {
  const kind = count === undefined ? problem : warning
  const say = `Task ${task} of ${allocation} on ${node}: ${message}.`
  return kind(`task-${code}`, say, taskRemedies.get(code) ?? seeLog)
}
