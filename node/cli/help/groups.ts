/** The groups of the help, and an example of each command. A test checks that no command is missing. */

export interface CommandGroup {
  readonly title: string
  /** The group also lists `sim` and `replay`. */
  readonly hasSimulator?: boolean
  /** An example without the leading `starling`, by the name of the command. */
  readonly examples: { readonly [command: string]: string }
}

/** The short help describes the commands of the first group, and only names the others. */
export const commandGroups: readonly CommandGroup[] = [
  {
    title: 'Daily use',
    examples: {
      run: 'run web.yaml --wait',
      plan: 'plan web.yaml',
      validate: 'validate jobs/ --var tag=v2',
      status: 'status web',
      jobs: 'jobs shop/',
      ps: 'ps web --all',
      logs: 'logs web --follow --tail 20',
      exec: 'exec web -- ls -l',
      scale: 'scale web 5 --wait',
      stop: 'stop web --wait',
      why: 'why web',
      nodes: 'nodes',
      doctor: 'doctor',
      agent: 'agent --listen 0.0.0.0:4601 --join 10.0.0.1:4601 --join-token TOKEN',
    },
  },
  {
    title: 'Jobs',
    examples: {
      start: 'start web',
      history: 'history web',
      ended: 'ended web --search timeout',
      export: 'export web',
      graph: 'graph shop/ --mermaid',
      autoscale: 'autoscale web --min 2 --max 10 --cpu 60',
    },
  },
  {
    title: 'Rolling updates',
    examples: {
      deployments: 'deployments web',
      promote: 'promote web --wait',
      pause: 'pause web',
      resume: 'resume web',
      restart: 'restart web --wait',
      rollback: 'rollback web --wait',
    },
  },
  {
    title: 'Batch jobs',
    examples: {
      dispatch: 'dispatch report --param month=2026-01 --wait',
      runs: 'runs report',
      cancel: 'cancel report',
    },
  },
  {
    title: 'Debugging',
    examples: {
      top: 'top shop/',
      events: 'events --job web --follow',
      alerts: 'alerts',
      failures: 'failures',
      conflicts: 'conflicts',
      deletions: 'deletions',
      advice: 'advice web',
      cp: 'cp web:/var/log ./logs',
      forward: 'port-forward web 8000:http',
    },
  },
  {
    title: 'Networking',
    examples: {
      services: 'services web',
      routes: 'routes shop/',
    },
  },
  {
    title: 'Configuration',
    examples: {
      vars: 'vars set shop/limits requests=100',
      secrets: 'secrets shop/',
      secret: 'secret set shop/db --file password.txt',
    },
  },
  {
    title: 'Storage',
    examples: {
      volumes: 'volumes db',
      volume: 'volume archive db db.tar.gz',
      push: 'push app.tar.gz',
      artifacts: 'artifacts web',
      artifact: 'artifact delete 3fa9c2d1e07b',
      lock: 'lock web.yaml',
    },
  },
  {
    title: 'Packages',
    examples: {
      packages: 'packages',
      describe: 'describe postgres',
      install: 'install postgres --as db',
      uninstall: 'uninstall db',
      package: 'package run kafka topics --list',
    },
  },
  {
    title: 'Compatibility',
    examples: {
      up: 'up --file compose.yaml',
      down: 'down',
      convert: 'convert deployment.yaml',
      kubeconfig: 'kubeconfig --direct',
    },
  },
  {
    title: 'Nodes',
    examples: {
      'join-command': 'join-command --ttl 1h --uses 3',
      'join-tokens': 'join-tokens ls',
      drain: 'drain node1 --wait',
      cordon: 'cordon node1',
      uncordon: 'uncordon node1',
      label: 'label node1 disk=ssd old-label-',
      watchers: 'watchers node1',
      pools: 'pools',
      mesh: 'mesh on --wait',
    },
  },
  {
    title: 'Cluster',
    examples: {
      rebalance: 'rebalance --plan',
      quotas: 'quotas set shop --limit cpu=8000',
      preemption: 'preemption on',
      shards: 'shards --holders 3',
      isolate: 'isolate shop --allow monitoring',
      upgrade: 'upgrade 0.3.0 --from ./release --dry-run',
      backup: 'backup cluster.backup',
      backups: 'backups set s3://acme/prod --key backup.key',
      restore: 'restore cluster.backup shop/',
    },
  },
  {
    title: 'Security',
    examples: {
      init: 'init cluster.key',
      allow: 'allow /srv/shop /etc/ssl/certs:ro',
      keyring: 'keyring rotate',
      token: 'token --role submit --folder shop --name ci',
      tokens: 'tokens ls',
      login: 'login',
      context: 'context set prod --api 10.0.0.1:4600,10.0.0.2:4600 --ca prod.pem',
      whoami: 'whoami',
      audit: 'audit --since 2h',
      authority: 'authority',
    },
  },
  {
    title: 'Simulation',
    hasSimulator: true,
    examples: {
      size: 'size jobs/ --machine cpu=4cores,memory=8Gi',
      'what-if': 'what-if --kill node1,node2',
      snapshot: 'snapshot now.json',
    },
  },
  {
    title: 'Other',
    examples: {
      completion: 'completion bash',
      version: 'version --json',
    },
  },
]
