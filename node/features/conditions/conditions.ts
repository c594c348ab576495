/** The conditions of the machine's kernel and of Docker's network. */
import type { ConditionKind } from '../../../protocol/records/condition.ts'

const restartDocker = 'Restart the engine with `systemctl restart docker`'

export const conditions = {
  engineRulesMissing: {
    code: 'engine-rules-missing',
    severity: 'problem',
    meaning:
      "Docker's firewall rules were flushed. Detecting this needs root, and `nft` or `iptables`.",
    remedy: `${restartDocker}, and keep the firewall from flushing its rules (docs/operations/firewalls.md).`,
  },
  engineBridgeMissing: {
    code: 'engine-bridge-missing',
    severity: 'problem',
    meaning: "Docker's bridge was deleted while the agent ran.",
    remedy: `${restartDocker}, which creates the bridge again.`,
  },
  forwardingOff: {
    code: 'forwarding-off',
    severity: 'problem',
    meaning: '`net.ipv4.ip_forward` is 0, and Docker needs it.',
    remedy:
      'Run `sysctl -w net.ipv4.ip_forward=1` there, and check which file in /etc/sysctl.d switches it off.',
  },
  forwardingBlocked: {
    code: 'forwarding-blocked',
    severity: 'problem',
    meaning:
      "Docker uses its nftables backend, and iptables drops the forwarded packets of Docker's bridge.",
    remedy: 'Allow them, as the `ufw route` rules in docs/operations/firewalls.md do.',
  },
  agentFileLimit: {
    code: 'agent-file-limit',
    severity: 'problem',
    meaning: 'The agent is at 95% of its open file limit.',
    remedy: 'Raise LimitNOFILE of its service, or its `ulimit -n`, and restart the agent.',
  },
  machineFileLimit: {
    code: 'machine-file-limit',
    severity: 'problem',
    meaning: 'The host is at 95% of its open file limit.',
    remedy: 'Find the program that holds the files with `lsof`, or raise the sysctl fs.file-max.',
  },
  conntrackFull: {
    code: 'conntrack-full',
    severity: 'problem',
    meaning: 'The connection tracking table is 95% full.',
    remedy: 'Raise the sysctl net.netfilter.nf_conntrack_max.',
  },
} as const satisfies { readonly [name: string]: ConditionKind }
