# What this release offered to programs. It is recorded, and never edited.

flow: output
--version: {exit: 0}
advice --json:
  exit: 0
  types: [object]
  .items:
    types: [array]
    "[]":
      types: [object]
      .evidence: {types: [string]}
      .job: {types: [string]}
      .kind: {types: [string]}
      .say: {types: [string]}
      .todo: {types: [string]}
allow --json:
  exit: 0
  types: [object]
  .items: {types: [array]}
artifacts --json:
  exit: 0
  types: [object]
  .items:
    types: [array]
    "[]":
      types: [object]
      .arriving: {types: [array]}
      .bytes: {types: [number]}
      .jobs: {types: [array]}
      .nodes:
        types: [array]
        "[]": {types: [string]}
      .sha256: {types: [string]}
      .usedAt: {types: [number]}
  .missing: {types: [array]}
  .pulls: {types: [array]}
audit --json:
  exit: 0
  types: [object]
  .items:
    types: [array]
    "[]":
      types: [object]
      .at: {types: [number]}
      .from: {types: [string]}
      .method: {types: [string]}
      .names:
        types: [array]
        "[]": {types: [string]}
      .node: {types: [string]}
      .path: {types: [string]}
      .status: {types: [number]}
      .who: {types: [string]}
  .missing: {types: [array]}
autoscale front --min 1 --max 2 --cpu 80 --json:
  exit: 0
  types: [object]
  .count: {types: [number]}
  .job: {types: [string]}
  .max: {types: [number]}
  .min: {types: [number]}
  .readings: {types: [array]}
  .scheduled: {types: [boolean]}
backups --json:
  exit: 0
  types: [object]
  .schedule: {}
completion bash: {exit: 0}
conflicts --json: {exit: 0, types: [array]}
context --json: {exit: 0, types: [array]}
deployments web --json:
  exit: 0
  types: [object]
  .items: &items
    types: [array]
    "[]": &items-2
      types: [object]
      .at: {types: [number]}
      .job: {types: [string]}
      .node: {types: [string]}
      .nodeId: {types: [string]}
      .state: {types: [string]}
      .version: {types: [string]}
describe zookeeper --json:
  exit: 0
  types: [object]
  .description: {types: [string]}
  .licence: {types: [string]}
  .options:
    types: [object]
    .disk: &disk
      types: [object]
      .default: {types: [number]}
      .description: {types: [string]}
      .min: {types: [number]}
      .type: {types: [string]}
    .heap: *disk
    .java:
      types: [object]
      .default: {types: [string]}
      .description: {types: [string]}
      .type: {types: [string]}
    .servers: &servers
      types: [object]
      .default: {types: [number]}
      .description: {types: [string]}
      .fixed: {types: [string]}
      .max: {types: [number]}
      .min: {types: [number]}
      .type: {types: [string]}
  .package: {types: [string]}
  .version: {types: [string]}
dispatch resize --param width=1 --payload text --wait --json: &dispatch-resize-param-width-1-payload-text-wait-json
  exit: 0
  types: [object]
  .copies: {types: [number]}
  .id: {types: [string]}
  .readToken: {types: [string]}
  .version: {types: [string]}
dispatch yearly --wait: {exit: 0}
doctor --json:
  types: [object]
  .findings: {types: [array]}
  .scope: {types: [string]}
events --type allocation-changed --json:
  exit: 0
  types: [object]
  .allocation: {types: [string]}
  .at: {types: [number]}
  .cause:
    types: [object]
    .code: {types: [string]}
    .message: {types: [string]}
    .task: {types: [string]}
  .healthy: {types: [boolean]}
  .id: {types: [string]}
  .job: {types: [string]}
  .node: {types: [string]}
  .nodeId: {types: [string]}
  .reason: {types: [string]}
  .state: {types: [string]}
  .type: {types: [string]}
events --type deployment-changed --json:
  exit: 0
  types: [object]
  .at: {types: [number]}
  .id: {types: [string]}
  .job: {types: [string]}
  .reason: {}
  .state: {types: [string]}
  .type: {types: [string]}
  .version: {types: [string]}
events --type job-changed --json:
  exit: 0
  types: [object]
  .at: {types: [number]}
  .change: {types: [string]}
  .id: {types: [string]}
  .job: {types: [string]}
  .node: {types: [string]}
  .nodeId: {types: [string]}
  .type: {types: [string]}
export web --json:
  exit: 0
  types: [object]
  .affinities: {types: [array]}
  .constraints: {types: [array]}
  .count: {types: [number]}
  .id: {types: [string]}
  .labels: {types: [object]}
  .lostAfter: {types: [string]}
  .onHeal: {types: [string]}
  .priority: {types: [number]}
  .restart: &restart
    types: [object]
    .attempts: {types: [number]}
    .delay: {types: [string]}
    .delayMax: {types: [string]}
    .window: {types: [string]}
  .services: &services
    types: [array]
    "[]":
      types: [object]
      .name: {types: [string]}
      .port: {types: [string]}
      .tags:
        types: [array]
        "[]": {types: [string]}
  .spread: {types: [array]}
  .tasks: &tasks
    types: [array]
    "[]":
      types: [object]
      .checks: &checks
        types: [array]
        "[]":
          types: [object]
          .command:
            types: [array]
            "[]": {types: [string]}
          .failures: {types: [number]}
          .grace: {types: [string]}
          .interval: {types: [string]}
          .path: {types: [string]}
          .timeout: {types: [string]}
          .type: {types: [string]}
      .env:
        types: [object]
        .COLOUR: {types: [string]}
      .name: {types: [string]}
      .ports:
        types: [array]
        "[]":
          types: [object]
          .name: {types: [string]}
      .process:
        types: [object]
        .command:
          types: [array]
          "[]": {types: [string]}
      .resources: &resources
        types: [object]
        .cpu: {types: [number]}
        .disk: {types: [number]}
        .gpu: {types: [number]}
        .memory: {types: [number]}
      .stopGrace: {types: [string]}
  .type: {types: [string]}
  .update: &update
    types: [object]
    .healthyDeadline: {types: [string]}
    .order: {types: [string]}
    .parallel: {types: [number]}
failures --json:
  exit: 0
  types: [object]
  .periods:
    types: [array]
    "[]":
      types: [object]
      .failures: {types: [number]}
      .from: {types: [number]}
      .jobs:
        types: [array]
        "[]":
          types: [object]
          .failures: {types: [number]}
          .job: {types: [string]}
  .since: {types: [number]}
graph --json:
  exit: 0
  types: [object]
  .edges:
    types: [array]
    "[]":
      types: [object]
      .from: {types: [string]}
      .to: {types: [string]}
      .why: {types: [string]}
history web --json:
  exit: 0
  types: [object]
  .items:
    types: [array]
    "[]":
      types: [object]
      .at: {types: [number]}
      .deleted: {types: [boolean]}
      .field: {types: [string]}
      .node: {types: [string]}
      .nodeId: {types: [string]}
      .outcome: {types: [string]}
      .value: &value
        types: [object]
        .affinities: {types: [array]}
        .constraints: {types: [array]}
        .count: {types: [number]}
        .id: {types: [string]}
        .labels: {types: [object]}
        .lostAfter: {types: [string]}
        .onHeal: {types: [string]}
        .priority: {types: [number]}
        .restart: *restart
        .services: *services
        .spread: {types: [array]}
        .tasks: *tasks
        .type: {types: [string]}
        .update: *update
      .version: {types: [string]}
init other.key: {exit: 0}
init other.key --nothing: {exit: 2}
isolate --json:
  exit: 0
  types: [object]
  .enforced: {types: [boolean]}
  .isolated: {types: [array]}
  .policies: {types: [array]}
jobs --json:
  exit: 0
  types: [object]
  .items:
    types: [array]
    "[]":
      types: [object]
      .awaits:
        types: [array]
        "[]": {types: [string]}
      .checked: {types: [boolean]}
      .comingUp: {types: [number]}
      .complete: {types: [number]}
      .count: {types: [number]}
      .deployment: *items-2
      .failed: {types: [number]}
      .healthy: {types: [number]}
      .id: {types: [string]}
      .labels: {types: [object]}
      .live: {types: [number]}
      .priority: {types: [number]}
      .proven: {types: [number]}
      .resources: *resources
      .runOf: {types: [string]}
      .running: {types: [number]}
      .schedule:
        types: [object]
        .active: {types: [number]}
        .cron: {types: [string]}
        .nextAt: {types: [number]}
      .services:
        types: [array]
        "[]": {types: [string]}
      .spec:
        types: [object]
        .affinities: {types: [array]}
        .constraints: {types: [array]}
        .count: {types: [number]}
        .id: {types: [string]}
        .labels: {types: [object]}
        .lostAfter: {types: [string]}
        .needs:
          types: [array]
          "[]": {types: [string]}
        .onHeal: {types: [string]}
        .parameters:
          types: [object]
          .payload: {types: [string]}
          .required:
            types: [array]
            "[]": {types: [string]}
        .priority: {types: [number]}
        .restart: *restart
        .run:
          types: [object]
          .job: {types: [string]}
          .parameters:
            types: [object]
            .width: {types: [string]}
          .payload: {types: [string]}
        .schedule:
          types: [object]
          .cron: {types: [string]}
        .services:
          types: [array]
          "[]":
            types: [object]
            .name: {types: [string]}
            .port: {types: [string]}
            .routes:
              types: [array]
              "[]":
                types: [object]
                .host: {types: [string]}
            .tags:
              types: [array]
              "[]": {types: [string]}
        .spread: {types: [array]}
        .tasks:
          types: [array]
          "[]":
            types: [object]
            .checks: *checks
            .env:
              types: [object]
              .COLOUR: {types: [string]}
              .PASSWORD:
                types: [object]
                .secret: {types: [string]}
              .STARLING_PARAMETER_WIDTH: {types: [string]}
              .STARLING_SCHEDULED_TIME: {types: [string]}
            .name: {types: [string]}
            .ports:
              types: [array]
              "[]":
                types: [object]
                .name: {types: [string]}
            .process:
              types: [object]
              .command:
                types: [array]
                "[]": {types: [string]}
            .resources: *resources
            .stopGrace: {types: [string]}
        .type: {types: [string]}
        .update:
          types: [object]
          .healthyDeadline: {types: [string]}
          .minHealthyTime: {types: [string]}
          .order: {types: [string]}
          .parallel: {types: [number]}
        .volumes:
          types: [array]
          "[]":
            types: [object]
            .name: {types: [string]}
            .size: {types: [number]}
      .state: {types: [string]}
      .troubled: {types: [number]}
      .type: {types: [string]}
      .version: {types: [string]}
      .waiting: {types: [number]}
join-command --json:
  exit: 0
  types: [object]
  .command: {types: [string]}
  .expiresAt: {types: [number]}
  .id: {types: [string]}
  .isInstalled: {types: [boolean]}
  .join:
    types: [array]
    "[]": {types: [string]}
  .token: {types: [string]}
  .uses: {types: [number]}
join-tokens --json:
  exit: 0
  types: [object]
  .items:
    types: [array]
    "[]":
      types: [object]
      .admitted: {types: [array]}
      .expiresAt: {types: [number]}
      .id: {types: [string]}
      .state: {types: [string]}
      .uses: {types: [number]}
keyring --json:
  exit: 0
  types: [object]
  .absent: {types: [array]}
  .cluster: {types: [string]}
  .isLocked: {types: [boolean]}
  .key: {types: [string]}
  .rotationsLeft: {types: [number]}
  .unfinished: {types: [array]}
  .unsaved: {types: [array]}
logs web --json:
  exit: 0
  types: [object]
  .allocation: {types: [string]}
  .at: {types: [number]}
  .node: {types: [string]}
  .position: {types: [string]}
  .slot: {types: [number]}
  .stream: {types: [string]}
  .task: {types: [string]}
  .text: {types: [string]}
mesh --json:
  exit: 0
  types: [object]
  .cidr: {types: [string]}
  .instances:
    types: [object]
    .mesh: {types: [number]}
    .outdated: {types: [number]}
    .plain: {types: [number]}
    .starting: {types: [number]}
  .mtu: {types: [number]}
  .nodes:
    types: [array]
    "[]":
      types: [object]
      .address: {}
      .awaited: {types: [boolean]}
      .block: {}
      .id: {types: [string]}
      .lacks: {types: [array]}
      .name: {types: [string]}
      .state: {types: [string]}
      .trouble: {}
  .on: {types: [boolean]}
  .outdatedJobs: {types: [array]}
  .state: {types: [string]}
  .tunnel: {types: [string]}
mesh off --json:
  exit: 0
  types: [object]
  .copies: {types: [number]}
  .id: {types: [string]}
  .version: {}
mesh paths --json:
  exit: 0
  types: [object]
  .answered: {types: [number]}
  .nodes:
    types: [array]
    "[]":
      types: [object]
      .alive: {types: [boolean]}
      .id: {types: [string]}
      .name: {types: [string]}
  .paths: {types: [array]}
  .silent: {types: [array]}
nodes --json:
  exit: 0
  types: [object]
  .items:
    types: [array]
    "[]":
      types: [object]
      .address: {types: [string]}
      .addresses:
        types: [array]
        "[]": {types: [string]}
      .capacity: *resources
      .committed: *resources
      .cordoned: {types: [boolean]}
      .draining: {types: [boolean]}
      .id: {types: [string]}
      .incarnation: {types: [number]}
      .instances: {types: [number]}
      .keys:
        types: [array]
        "[]": {types: [string]}
      .labels:
        types: [object]
        .zone: {types: [string]}
      .name: {types: [string]}
      .platform: {types: [string]}
      .policy:
        types: [object]
        .unisolated:
          types: [array]
          "[]": {types: [string]}
      .runtimes:
        types: [array]
        "[]": {types: [string]}
      .state: {types: [string]}
      .troubles: {types: [array]}
      .used: *resources
      .version: {types: [string]}
nothing: {exit: 2}
packages --json:
  exit: 0
  types: [object]
  .items:
    types: [array]
    "[]":
      types: [object]
      .description: {types: [string]}
      .installedAs: {types: [array]}
      .jobs:
        types: [array]
        "[]":
          types: [object]
          .constraints:
            types: [array]
            "[]":
              types: [object]
              .attribute: {types: [string]}
              .if: {types: [string]}
              .operator: {types: [string]}
          .count: {types: [number, string]}
          .firstStart: {types: [string]}
          .fixedCount: {types: [string]}
          .id: {types: [string]}
          .if: {types: [string]}
          .needs:
            types: [array]
            "[]":
              types: [object, string]
              .if: {types: [string]}
              .then: {types: [string]}
          .schedule:
            types: [object]
            .concurrency: {types: [string]}
            .cron: {types: [string]}
          .services:
            types: [array]
            "[]":
              types: [object]
              .listen: {types: [number]}
              .name: {types: [string]}
              .port: {types: [string]}
          .singleton: {types: [boolean, string]}
          .tasks:
            types: [array]
            "[]":
              types: [object]
              .artifacts:
                types: [array]
                "[]":
                  types: [object]
                  .destination: {types: [string]}
                  .if: {types: [string]}
                  .sha256: {types: [string]}
                  .source: {types: [string]}
              .checks:
                types: [array]
                "[]":
                  types: [object]
                  .command:
                    types: [array]
                    "[]": {types: [string]}
                  .failures: {types: [number]}
                  .for: {types: [string]}
                  .grace: {types: [string]}
                  .if: {types: [string]}
                  .interval: {types: [string]}
                  .path: {types: [string]}
                  .port: {types: [string]}
                  .timeout: {types: [string]}
                  .type: {types: [string]}
              .env:
                types: [object]
                .ALERTMANAGER: {types: [string]}
                .BACKUP_TO: {types: [string]}
                .CHECKPOINTS: {types: [string]}
                .CLIENT: {types: [string]}
                .CONTAINER: {types: [string]}
                .COPIES: {types: [string]}
                .CORES: {types: [string]}
                .DAYS: {types: [string]}
                .DEVICE: {types: [string]}
                .DISK: {types: [string]}
                .DRIVER: {types: [string]}
                .FLINK: {types: [string]}
                .HDFS: {types: [string]}
                .HEAP: {types: [string]}
                .JAVA_TOOL_OPTIONS: {types: [string]}
                .MANAGER: {types: [string]}
                .MEMORY: {types: [string]}
                .MOUNT: {types: [string]}
                .PASSWORD:
                  types: [object]
                  .secret: {types: [string]}
                .PYTHONPATH: {types: [string]}
                .REPLICATION:
                  types: [object]
                  .secret: {types: [string]}
                .SERVERS: {types: [string]}
                .SLOTS: {types: [string]}
                .YARN: {types: [string]}
              .files:
                types: [array]
                "[]":
                  types: [object]
                  .if: {types: [string]}
                  .onChange: {types: [string]}
                  .path: {types: [string]}
                  .text: {types: [string]}
              .name: {types: [string]}
              .ports:
                types: [array]
                "[]":
                  types: [object]
                  .if: {types: [string]}
                  .name: {types: [string]}
                  .stable: {types: [boolean]}
              .process:
                types: [object]
                .command:
                  types: [array]
                  "[]": {types: [string]}
                .user: {types: [string]}
              .resources:
                types: [object]
                .cpu: {types: [number, string]}
                .memory: {types: [number, string]}
              .stopGrace: {types: [string]}
              .stopSignal: {types: [string]}
          .type: {types: [string]}
          .update:
            types: [object]
            .healthyDeadline: {types: [string]}
            .minHealthyTime: {types: [string]}
            .order: {types: [string]}
            .progressDeadline: {types: [string]}
          .volumes:
            types: [array]
            "[]":
              types: [object]
              .name: {types: [string]}
              .size: {types: [string]}
              .snapshot:
                types: [array]
                "[]": {types: [string]}
      .licence: {types: [string]}
      .options:
        types: [object]
        .alertmanager: &alertmanager
          types: [object]
          .default: {types: [string]}
          .description: {types: [string]}
          .pattern: {types: [string]}
          .type: {types: [string]}
        .backup:
          types: [object]
          .default: {types: [string]}
          .description: {types: [string]}
          .type: {types: [string]}
        .backupDays: &backupDays
          types: [object]
          .default: {types: [number]}
          .description: {types: [string]}
          .max: {types: [number]}
          .min: {types: [number]}
          .type: {types: [string]}
        .backupTo:
          types: [object]
          .default: {types: [string]}
          .description: {types: [string]}
          .type: {types: [string]}
        .brokers: *backupDays
        .checkpoints: *disk
        .client: *disk
        .connections: *backupDays
        .container: *disk
        .copies: *backupDays
        .cores: *backupDays
        .days: *backupDays
        .disk: *disk
        .driver: *disk
        .hdfs:
          types: [object]
          .default: {types: [string]}
          .description: {types: [string]}
          .type: {types: [string]}
        .heap: *disk
        .index: *disk
        .java:
          types: [object]
          .default: {types: [string]}
          .description: {types: [string]}
          .type: {types: [string]}
        .manager: *disk
        .memory: *disk
        .mount: *alertmanager
        .nodes: *backupDays
        .repair:
          types: [object]
          .default: {types: [string]}
          .description: {types: [string]}
          .type: {types: [string]}
        .replicas: *servers
        .servers: *servers
        .slots: *backupDays
        .workers: *backupDays
        .zookeeper:
          types: [object]
          .default: {types: [string]}
          .description: {types: [string]}
          .needs: {types: [string]}
          .type: {types: [string]}
      .package: {types: [string]}
      .ready: {types: [string]}
      .secrets:
        types: [array]
        "[]": {types: [string]}
      .values:
        types: [object]
        .alerts:
          types: [object]
          .text: {types: [string]}
        .backups:
          types: [object]
          .text: {types: [string]}
        .clientMemory:
          types: [object]
          .sum:
            types: [array]
            "[]": {types: [number, string]}
        .clientSettings:
          types: [object]
          .text: {types: [string]}
        .cluster:
          types: [object]
          .id: {types: [string]}
        .containerMemory:
          types: [object]
          .least:
            types: [array]
            "[]": {types: [string]}
        .copies:
          types: [object]
          .least:
            types: [array]
            "[]": {types: [number, string]}
        .cql:
          types: [object]
          .text: {types: [string]}
        .dataNode:
          types: [object]
          .text: {types: [string]}
        .dfs:
          types: [object]
          .text: {types: [string]}
        .driverSettings:
          types: [object]
          .text: {types: [string]}
        .enough:
          types: [object]
          .most:
            types: [array]
            "[]":
              types: [number, object]
              .sum:
                types: [array]
                "[]": {types: [number, string]}
        .failover:
          types: [object]
          .text: {types: [string]}
        .flink:
          types: [object]
          .text: {types: [string]}
        .hadoop:
          types: [object]
          .text: {types: [string]}
        .history:
          types: [object]
          .text: {types: [string]}
        .historyMemory:
          types: [object]
          .sum:
            types: [array]
            "[]": {types: [number, string]}
        .instances:
          types: [object]
          .sum:
            types: [array]
            "[]":
              types: [number, object]
              .least:
                types: [array]
                "[]":
                  types: [number, object]
                  .sum:
                    types: [array]
                    "[]": {types: [string]}
        .jobManager:
          types: [object]
          .text: {types: [string]}
        .join:
          types: [object]
          .text: {types: [string]}
        .journal:
          types: [object]
          .text: {types: [string]}
        .leave:
          types: [object]
          .text: {types: [string]}
        .limit:
          types: [object]
          .sum:
            types: [array]
            "[]": {types: [number, string]}
        .load:
          types: [object]
          .text: {types: [string]}
        .manager:
          types: [object]
          .text: {types: [string]}
        .managerMemory:
          types: [object]
          .sum:
            types: [array]
            "[]": {types: [number, string]}
        .memory:
          types: [object]
          .sum:
            types: [array]
            "[]": {types: [number, string]}
        .mounting:
          types: [object]
          .text: {types: [string]}
        .nameNode:
          types: [object]
          .text: {types: [string]}
        .names:
          types: [object]
          .text: {types: [string]}
        .node:
          types: [object]
          .text: {types: [string]}
        .nodeCpu:
          types: [object]
          .sum:
            types: [array]
            "[]":
              types: [number, object]
              .product:
                types: [array]
                "[]": {types: [number, string]}
        .nodeMemory:
          types: [object]
          .sum:
            types: [array]
            "[]": {types: [number, string]}
        .page:
          types: [object]
          .text: {types: [string]}
        .panels:
          types: [object]
          .text: {types: [string]}
        .replicated:
          types: [object]
          .whether: {types: [string]}
        .settings:
          types: [object]
          .text: {types: [string]}
        .snapshots:
          types: [object]
          .text: {types: [string]}
        .sql:
          types: [object]
          .text: {types: [string]}
        .start:
          types: [object]
          .text: {types: [string]}
        .submit:
          types: [object]
          .text: {types: [string]}
        .wordCount:
          types: [object]
          .text: {types: [string]}
        .worker:
          types: [object]
          .text: {types: [string]}
        .workerCpu:
          types: [object]
          .product:
            types: [array]
            "[]": {types: [number, string]}
        .workerMemory:
          types: [object]
          .sum:
            types: [array]
            "[]": {types: [number, string]}
        .zookeeper:
          types: [object]
          .text: {types: [string]}
      .version: {types: [string]}
plan changed.json --json:
  exit: 0
  types: [object]
  .allocations: &allocations
    types: [object]
    .added: {types: [number]}
    .changed: {types: [number]}
    .kept: {types: [number]}
    .removed: {types: [number]}
    .replaced: {types: [number]}
    .waiting: {types: [number]}
  .changes:
    types: [array]
    "[]":
      types: [object]
      .from: {types: [string]}
      .path: {types: [string]}
      .to: {types: [string]}
  .effect: {types: [string]}
  .endsPause: {types: [boolean]}
  .job: {types: [string]}
  .notes:
    types: [array]
    "[]": {types: [string]}
  .replaces: {types: [boolean]}
  .revision: {types: [string]}
  .slots:
    types: [array]
    "[]":
      types: [object]
      .action: {types: [string]}
      .node: {types: [string]}
      .nodeId: {types: [string]}
      .slot: {types: [number]}
      .to: {types: [string]}
      .toId: {types: [string]}
  .type: {types: [string]}
  .version: {types: [string]}
pools --json:
  exit: 0
  types: [object]
  .dryRun: {types: [boolean]}
  .pools: {types: [array]}
  .steps: {types: [array]}
  .stuck: {types: [array]}
preemption --json:
  exit: 0
  types: [object]
  .on: {types: [boolean]}
preemption off --json: &preemption-off-json
  exit: 0
  types: [object]
  .copies: {types: [number]}
  .id: {types: [string]}
  .readToken: {types: [string]}
  .version: {}
ps --all --json:
  exit: 0
  types: [object]
  .items:
    types: [array]
    "[]":
      types: [object]
      .cause:
        types: [object]
        .code: {types: [string]}
        .message: {types: [string]}
        .task: {types: [string]}
      .comingUp: {types: [boolean]}
      .createdAt: {types: [number]}
      .current: {types: [boolean]}
      .failures: {types: [number]}
      .healthy: {types: [boolean]}
      .host: {types: [string]}
      .id: {types: [string]}
      .job: {types: [string]}
      .node: {types: [string]}
      .nodeId: {types: [string]}
      .ports:
        types: [object]
        .http: {types: [number]}
      .proven: {types: [boolean]}
      .reason: {types: [string]}
      .resources: *resources
      .runningSince: {types: [number]}
      .slot: {types: [number]}
      .state: {types: [string]}
      .tasks:
        types: [array]
        "[]":
          types: [object]
          .cause:
            types: [object]
            .code: {types: [string]}
            .message: {types: [string]}
          .exitCode: {types: [number]}
          .name: {types: [string]}
          .pid: {types: [number]}
          .reason: {types: [string]}
          .restarts: {types: [number]}
          .startedAt: {types: [number]}
          .state: {types: [string]}
      .version: {types: [string]}
ps --json:
  exit: 0
  types: [object]
  .items: &items-3
    types: [array]
    "[]":
      types: [object]
      .comingUp: {types: [boolean]}
      .createdAt: {types: [number]}
      .current: {types: [boolean]}
      .failures: {types: [number]}
      .healthy: {types: [boolean]}
      .host: {types: [string]}
      .id: {types: [string]}
      .job: {types: [string]}
      .node: {types: [string]}
      .nodeId: {types: [string]}
      .ports:
        types: [object]
        .http: {types: [number]}
      .proven: {types: [boolean]}
      .resources: *resources
      .runningSince: {types: [number]}
      .slot: {types: [number]}
      .state: {types: [string]}
      .tasks:
        types: [array]
        "[]":
          types: [object]
          .name: {types: [string]}
          .pid: {types: [number]}
          .restarts: {types: [number]}
          .startedAt: {types: [number]}
          .state: {types: [string]}
      .version: {types: [string]}
push text --copies 1 --json:
  exit: 0
  types: [object]
  .copies: {types: [number]}
  .sha256: {types: [string]}
quotas --json:
  exit: 0
  types: [object]
  .items:
    types: [array]
    "[]":
      types: [object]
      .borrowing: {types: [boolean]}
      .folder: {types: [string]}
      .limit:
        types: [object]
        .cpu: {types: [number]}
      .used:
        types: [object]
        .cpu: {types: [number]}
        .disk: {types: [number]}
        .gpu: {types: [number]}
        .instances: {types: [number]}
        .memory: {types: [number]}
      .version: {types: [string]}
  .preemption: {types: [boolean]}
quotas set shop --limit cpu=1000 --json: *preemption-off-json
rebalance --plan --json:
  exit: 0
  types: [object]
  .instances: {types: [number]}
  .isPartial: {types: [boolean]}
  .load: {types: [number]}
  .moves: {types: [array]}
  .nodes:
    types: [array]
    "[]":
      types: [object]
      .after: {types: [number]}
      .before: {types: [number]}
      .name: {types: [string]}
  .parallel: {types: [number]}
  .staying:
    types: [array]
    "[]":
      types: [object]
      .instances: {types: [number]}
      .jobs:
        types: [array]
        "[]": {types: [string]}
      .reason: {types: [string]}
rebalance --status --json:
  exit: 0
  types: [object]
  .automatic: {}
  .rebalance: {}
replay: {exit: 2}
replay --json agent.record:
  exit: 0
  types: [object]
  .compared: {types: [number]}
  .end: {types: [string]}
  .fromMs: {types: [number]}
  .lives: {types: [number]}
  .name: {types: [string]}
  .outcome:
    types: [object]
    .type: {types: [string]}
  .self: {types: [string]}
  .skipped: {types: [number]}
  .steps: {types: [number]}
  .untilMs: {types: [number]}
replay nothing.record: {exit: 1}
routes --json:
  exit: 0
  types: [object]
  .items:
    types: [array]
    "[]":
      types: [object]
      .field: {types: [string]}
      .healthy: {types: [number]}
      .kind: {types: [string]}
      .name: {types: [string]}
      .place: {types: [string]}
      .problems: {types: [array]}
      .route:
        types: [object]
        .host: {types: [string]}
      .service: {types: [string]}
      .share: {types: [number]}
run failing.json --wait --timeout 20s: {exit: 3}
run front.json: {exit: 0}
run huge.json --json: *dispatch-resize-param-width-1-payload-text-wait-json
run once.json --json: *dispatch-resize-param-width-1-payload-text-wait-json
run resize.json: {exit: 0}
run store.json: {exit: 0}
run web.json --json: *dispatch-resize-param-width-1-payload-text-wait-json
run wrong.json: {exit: 1}
run yearly.json: {exit: 0}
runs resize --json:
  exit: 0
  types: [object]
  .items:
    types: [array]
    "[]":
      types: [object]
      .begunAt: {types: [number]}
      .doubled: {types: [boolean]}
      .endedAt: {types: [number]}
      .id: {types: [string]}
      .node: {types: [string]}
      .nodeId: {types: [string]}
      .startedAt: {types: [number]}
      .state: {types: [string]}
scale nothing 1: {exit: 1}
scale web many: {exit: 2}
secret set password --file text --json:
  exit: 0
  types: [object]
  .copies: {types: [number]}
  .id: {types: [string]}
  .outdated: {types: [array]}
  .readToken: {types: [string]}
  .rollOuts: {types: [array]}
  .version: {types: [string]}
secrets --json:
  exit: 0
  types: [object]
  .items:
    types: [array]
    "[]":
      types: [object]
      .at: {types: [number]}
      .jobs:
        types: [array]
        "[]": {types: [string]}
      .key: {types: [string]}
      .name: {types: [string]}
      .node: {types: [string]}
      .nodeId: {types: [string]}
      .standing: {types: [string]}
      .version: {types: [string]}
services --json:
  exit: 0
  types: [object]
  .items:
    types: [array]
    "[]":
      types: [object]
      .address: {types: [string]}
      .dnsName: {types: [string]}
      .endpoints: &endpoints
        types: [array]
        "[]":
          types: [object]
          .allocation: {types: [string]}
          .healthy: {types: [boolean]}
          .host: {types: [string]}
          .job: {types: [string]}
          .listen: {types: [number]}
          .node: {types: [string]}
          .nodeId: {types: [string]}
          .port: {types: [number]}
          .portName: {types: [string]}
          .tags:
            types: [array]
            "[]": {types: [string]}
          .weight: {types: [number]}
      .name: {types: [string]}
      .ports:
        types: [array]
        "[]": {types: [number]}
      .source: {types: [string]}
services web --json:
  exit: 0
  types: [object]
  .address: {types: [string]}
  .dnsName: {types: [string]}
  .endpoints: *endpoints
  .name: {types: [string]}
  .ports:
    types: [array]
    "[]": {types: [number]}
  .source: {types: [string]}
sim --from now.json --scale web=2 --seeds 1 --json:
  exit: 0
  types: [object]
  .capacity:
    types: [object]
    .after: &after
      types: [object]
      .capacity: *resources
      .committed: *resources
      .nodes: {types: [number]}
    .before: *after
  .losses: {types: [array]}
  .moves: &moves
    types: [array]
    "[]":
      types: [object]
      .from: {}
      .job: {types: [string]}
      .otherwise: {types: [array]}
      .runs: {types: [number]}
      .slot: {types: [number]}
      .to: {types: [string]}
  .risks:
    types: [array]
    "[]":
      types: [object]
      .kind: {types: [string]}
      .text: {types: [string]}
  .runs: {types: [number]}
  .seed: {types: [number]}
  .snapshot:
    types: [object]
    .at: {types: [number]}
    .jobs: {types: [number]}
    .nodes: {types: [number]}
  .steps:
    types: [array]
    "[]":
      types: [object]
      .convergedMs: {types: [number]}
      .convergedMsRange:
        types: [array]
        "[]": {types: [number]}
      .moves: *moves
      .shortfalls:
        types: [array]
        "[]":
          types: [object]
          .belowMs: {types: [number]}
          .job: {types: [string]}
          .lowest: {types: [number]}
          .wanted: {types: [number]}
      .what: {types: [string]}
  .waiting:
    types: [array]
    "[]":
      types: [object]
      .because: {types: [string]}
      .job: {types: [string]}
      .slots:
        types: [array]
        "[]": {types: [number]}
sim --nothing: {exit: 2}
sim --scenario nothing.yaml: {exit: 2}
sim --scenario small.yaml --report report --json:
  exit: 0
  types: [object]
  .command: {types: [string]}
  .credit: {}
  .deaths: {types: [array]}
  .events: {types: [number]}
  .expectations: {types: [array]}
  .faults: {types: [array]}
  .format: {types: [number]}
  .histograms:
    types: [object]
    .delivery:
      types: [array]
      "[]":
        types: [array]
        "[]": {types: [number]}
    .detection: {types: [array]}
    .placement:
      types: [array]
      "[]":
        types: [array]
        "[]": {types: [number]}
  .idle: {types: [array]}
  .map:
    types: [object]
    .conditions:
      types: [array]
      "[]": {types: [string]}
    .marks:
      types: [array]
      "[]":
        types: [array]
        "[]": {types: [number]}
    .racks:
      types: [array]
      "[]":
        types: [object]
        .hosts:
          types: [array]
          "[]": {types: [number]}
        .name: {types: [string]}
        .region: {types: [string]}
  .measured:
    types: [object]
    .acknowledged: {types: [number]}
    .agent.cpu: {}
    .agent.wait: {}
    .boot: {types: [number]}
    .bytes: {types: [number]}
    .converged: {types: [number]}
    .copies: {types: [number]}
    .deaths: {types: [number]}
    .delivery.max: {types: [number]}
    .delivery.p50: {types: [number]}
    .delivery.p99: {types: [number]}
    .detection.max: {}
    .detection.p50: {}
    .detection.p99: {}
    .falseDeaths: {types: [number]}
    .framework.disorder: {}
    .framework.failovers: {}
    .framework.finished: {}
    .framework.lost: {}
    .framework.repeats: {}
    .framework.tasks: {}
    .framework.updates: {}
    .machines.added: {}
    .machines.removed: {}
    .messages: {types: [number]}
    .moves: {types: [number]}
    .placement.p50: {types: [number]}
    .placement.p99: {types: [number]}
    .placement.rate: {}
    .preemptions: {}
    .rebalance.below: {}
    .rebalance.made: {}
    .rebalance.others: {}
    .rebalance.planned: {}
    .refused: {types: [number]}
    .requests: {}
    .requests.failed: {}
    .requests.wait: {}
    .running: {types: [number]}
    .running.least: {types: [number]}
    .scaling.flaps: {}
    .scaling.follow: {}
    .starts: {types: [number]}
    .urgent.p99: {}
    .utilisation.cpu: {types: [number]}
    .utilisation.gpu: {types: [number]}
    .utilisation.memory: {types: [number]}
  .network:
    types: [object]
    .bytes: {types: [number]}
    .cut: {types: [number]}
    .gossip IHAVE: {types: [number]}
    .gossip IWANT: {types: [number]}
    .gossip copies: {types: [number]}
    .gossip delivered: {types: [number]}
    .gossip published: {types: [number]}
    .lagged: {types: [number]}
    .late: {types: [number]}
    .lost: {types: [number]}
    .lostByFault: {types: [number]}
    .queueFull: {types: [number]}
    .queued: {types: [number]}
    .sent: {types: [number]}
  .phases:
    types: [object]
    .bootUs: {types: [number]}
    .healedUs: {types: [number]}
  .promises:
    types: [array]
    "[]":
      types: [object]
      .findings: {types: [array]}
      .name: {types: [string]}
      .state: {types: [string]}
  .scenario:
    types: [object]
    .about: {types: [string]}
    .clocks:
      types: [object]
      .driftPpm: {types: [number]}
      .skew: {types: [string]}
    .durations:
      types: [object]
      .boot: {types: [string]}
      .bootSpread: {types: [string]}
      .liveness: {types: [string]}
      .safety: {types: [string]}
    .encode: {types: [boolean]}
    .expect: {types: [array]}
    .faults: {types: [array]}
    .idleKnobs: {types: [string]}
    .links:
      types: [object]
      .sameRack:
        types: [object]
        .duplication: {types: [string]}
        .jitter: {types: [string]}
        .latency: {types: [string]}
        .loss: {types: [string]}
    .members:
      types: [object]
      .classes:
        types: [array]
        "[]":
          types: [object]
          .cpu: {types: [number]}
          .disk: {types: [number]}
          .gpu: {types: [number]}
          .labels: {types: [object]}
          .memory: {types: [number]}
          .name: {types: [string]}
          .weight: {types: [number]}
      .count: {types: [number]}
      .regions:
        types: [array]
        "[]":
          types: [object]
          .name: {types: [string]}
          .weight: {types: [number]}
    .name: {types: [string]}
    .promises:
      types: [array]
      "[]": {types: [string]}
    .seed: {types: [number]}
    .start: {types: [string]}
    .workload:
      types: [array]
      "[]":
        types: [object]
        .at: {types: [string]}
        .constraints: {types: [array]}
        .count: {types: [number]}
        .cpu: {types: [number]}
        .jobs: {types: [number]}
        .lifetimes: {types: [string]}
        .load: {types: [string]}
        .memory: {types: [number]}
        .ports: {types: [string]}
        .sizes: {types: [string]}
        .type: {types: [string]}
        .within: {types: [string]}
  .series:
    types: [object]
    .binUs: {types: [number]}
    .values:
      types: [object]
      .agreed:
        types: [array]
        "[]": {types: [number]}
      .bytes:
        types: [array]
        "[]": {types: [number]}
      .cpu:
        types: [array]
        "[]": {types: [number]}
      .events:
        types: [array]
        "[]": {types: [number]}
      .gpu:
        types: [array]
        "[]": {types: [number]}
      .memory:
        types: [array]
        "[]": {types: [number]}
      .messages:
        types: [array]
        "[]": {types: [number]}
      .running:
        types: [array]
        "[]": {types: [number]}
      .sighted:
        types: [array]
        "[]": {types: [number]}
      .tasks:
        types: [array]
        "[]": {types: [number]}
      .up:
        types: [array]
        "[]": {types: [number]}
  .simulatedUs: {types: [number]}
  .traceHash: {types: [string]}
  .verdict: {types: [string]}
  .wallMs: {types: [number]}
sim compare report report --json:
  exit: 0
  types: [array]
  "[]":
    types: [object]
    .a: {types: [string]}
    .about: {types: [string]}
    .b: {types: [string]}
    .change: {types: [string]}
    .measure: {types: [string]}
    .verdict: {types: [string]}
sim list --json:
  exit: 0
  types: [array]
  "[]":
    types: [object]
    .about: {types: [string]}
    .clocks: {types: [object]}
    .cpuCost: {types: [boolean]}
    .durations: {types: [object]}
    .encode: {types: [boolean]}
    .expect: {types: [array]}
    .faults: {types: [array]}
    .idleKnobs: {types: [string]}
    .links: {types: [object]}
    .members: {types: [object]}
    .name: {types: [string]}
    .preemption: {types: [boolean]}
    .promises: {types: [array]}
    .quotas: {types: [object]}
    .start: {types: [string]}
    .workload: {types: [array]}
sim show rack-loss: {exit: 0}
snapshot:
  exit: 0
  types: [object]
  .allocations: {types: [array]}
  .at: {types: [number]}
  .config: {types: [object]}
  .counts: {types: [object]}
  .digest: {types: [string]}
  .format: {types: [string]}
  .jobs: {types: [array]}
  .nodes: {types: [array]}
  .records: {types: [array]}
  .self: {types: [string]}
  .version: {types: [string]}
snapshot -o now.json: {exit: 0}
start --json:
  exit: 0
  types: [object]
  .items:
    types: [array]
    "[]":
      types: [object]
      .count: {types: [number]}
      .id: {types: [string]}
      .node: {types: [string]}
      .nodeId: {types: [string]}
      .stoppedAt: {types: [number]}
      .type: {types: [string]}
      .version: {types: [string]}
start once --json: *dispatch-resize-param-width-1-payload-text-wait-json
status --json:
  exit: 0
  types: [object]
  .apartMs: {types: [number]}
  .api: {types: [string]}
  .conflicts: {types: [array]}
  .digest: {types: [string]}
  .jobs: {types: [number]}
  .members:
    types: [object]
    .alive: {types: [number]}
    .down: {types: [number]}
    .left: {types: [number]}
    .suspect: {types: [number]}
  .name: {types: [string]}
  .ready: {types: [boolean]}
  .records: {types: [number]}
  .rejections: {types: [object]}
  .self: {types: [string]}
  .servicePath: {types: [string]}
  .servicePathReason: {types: [string]}
  .storageFailed: {types: [boolean]}
  .tombstones: {types: [number]}
  .troubles: {types: [array]}
  .version: {types: [string]}
status web --json:
  exit: 0
  types: [object]
  .allocations: *items-3
  .conflicts: {types: [array]}
  .deployments: *items
  .job:
    types: [object]
    .checked: {types: [boolean]}
    .comingUp: {types: [number]}
    .complete: {types: [number]}
    .count: {types: [number]}
    .deployment: *items-2
    .failed: {types: [number]}
    .healthy: {types: [number]}
    .id: {types: [string]}
    .labels: {types: [object]}
    .live: {types: [number]}
    .priority: {types: [number]}
    .proven: {types: [number]}
    .resources: *resources
    .running: {types: [number]}
    .services:
      types: [array]
      "[]": {types: [string]}
    .spec: *value
    .state: {types: [string]}
    .troubled: {types: [number]}
    .type: {types: [string]}
    .version: {types: [string]}
    .waiting: {types: [number]}
  .outputs: {types: [array]}
  .runs: {types: [array]}
  .volumes: {types: [array]}
  .why:
    types: [object]
    .job: {types: [string]}
    .slots: &slots
      types: [array]
      "[]":
        types: [object]
        .candidates:
          types: [array]
          "[]":
            types: [object]
            .node: {types: [string]}
            .nodeId: {types: [string]}
            .score: {types: [number]}
        .node: {types: [string]}
        .nodeId: {types: [string]}
        .slot: {types: [number]}
        .state: {types: [string]}
    .steward:
      types: [object]
      .node: {types: [string]}
      .nodeId: {types: [string]}
stop once: {exit: 0}
token --key cluster.key --json:
  exit: 0
  types: [object]
  .token: {types: [string]}
token --role read --name ci --json:
  exit: 0
  types: [object]
  .expiresAt: {types: [number]}
  .folders: {}
  .hostAccess: {types: [boolean]}
  .id: {types: [string]}
  .name: {types: [string]}
  .role: {types: [string]}
  .state: {types: [string]}
  .token: {types: [string]}
  .user: {types: [string]}
tokens --json:
  exit: 0
  types: [object]
  .items:
    types: [array]
    "[]":
      types: [object]
      .expiresAt: {types: [number]}
      .folders: {}
      .hostAccess: {types: [boolean]}
      .id: {types: [string]}
      .name: {types: [string]}
      .role: {types: [string]}
      .state: {types: [string]}
      .user: {types: [string]}
top --json:
  exit: 0
  types: [object]
  .allocations:
    types: [array]
    "[]":
      types: [object]
      .allocation: {types: [string]}
      .asked:
        types: [object]
        .cpu: {types: [number]}
        .memory: {types: [number]}
      .cpu: {types: [number]}
      .job: {types: [string]}
      .memory: {types: [number]}
      .node: {types: [string]}
      .nodeId: {types: [string]}
      .slot: {types: [number]}
      .tasks:
        types: [array]
        "[]":
          types: [object]
          .cpu: {types: [number]}
          .memory: {types: [number]}
          .name: {types: [string]}
  .jobs:
    types: [array]
    "[]":
      types: [object]
      .asked:
        types: [object]
        .cpu: {types: [number]}
        .memory: {types: [number]}
      .cpu: {types: [number]}
      .instances: {types: [number]}
      .job: {types: [string]}
      .memory: {types: [number]}
  .missing: {types: [array]}
  .nodes:
    types: [array]
    "[]":
      types: [object]
      .capacity: *resources
      .cpu: {types: [number]}
      .memory: {types: [number]}
      .node: {types: [string]}
up --dry-run --json:
  exit: 0
  types: [object]
  .allocations: *allocations
  .changes: {types: [array]}
  .effect: {types: [string]}
  .endsPause: {types: [boolean]}
  .job: {types: [string]}
  .notes: {types: [array]}
  .replaces: {types: [boolean]}
  .revision: {}
  .slots:
    types: [array]
    "[]":
      types: [object]
      .action: {types: [string]}
      .cause:
        types: [object]
        .code: {types: [string]}
        .message: {types: [string]}
      .fitsNowhere: {types: [boolean]}
      .slot: {types: [number]}
      .waitsFor: {types: [string]}
  .type: {types: [string]}
  .version: {}
upgrade --json:
  exit: 0
  types: [object]
  .nodes:
    types: [array]
    "[]":
      types: [object]
      .id: {types: [string]}
      .isCanary: {types: [boolean]}
      .name: {types: [string]}
      .version: {types: [string]}
  .unreadableJobs: {types: [array]}
  .upgrade: {}
validate changed.json --json:
  exit: 0
  types: [object]
  .items:
    types: [array]
    "[]":
      types: [object]
      .count: {types: [number]}
      .id: {types: [string]}
      .services: *services
      .tasks:
        types: [array]
        "[]":
          types: [object]
          .checks:
            types: [array]
            "[]":
              types: [object]
              .command:
                types: [array]
                "[]": {types: [string]}
              .interval: {types: [string]}
              .type: {types: [string]}
          .env:
            types: [object]
            .COLOUR: {types: [string]}
          .name: {types: [string]}
          .ports:
            types: [array]
            "[]":
              types: [object]
              .name: {types: [string]}
          .process:
            types: [object]
            .command:
              types: [array]
              "[]": {types: [string]}
          .resources:
            types: [object]
            .cpu: {types: [number]}
            .memory: {types: [number]}
          .stopGrace: {types: [string]}
vars --json:
  exit: 0
  types: [object]
  .items:
    types: [array]
    "[]":
      types: [object]
      .at: {types: [number]}
      .jobs: {types: [array]}
      .name: {types: [string]}
      .node: {types: [string]}
      .nodeId: {types: [string]}
      .value: {types: [string]}
      .version: {types: [string]}
vars get shop/limit --json:
  exit: 0
  types: [object]
  .at: {types: [number]}
  .jobs: {types: [array]}
  .name: {types: [string]}
  .node: {types: [string]}
  .nodeId: {types: [string]}
  .value: {types: [string]}
  .version: {types: [string]}
vars rm shop/limit --json: *preemption-off-json
vars set shop/limit=1 --json: *dispatch-resize-param-width-1-payload-text-wait-json
version --json:
  exit: 0
  types: [object]
  .version: {types: [string]}
volumes --json:
  exit: 0
  types: [object]
  .items:
    types: [array]
    "[]":
      types: [object]
      .allocation: {types: [string]}
      .archives: {types: [array]}
      .copiedAt: {}
      .copyFailure: {}
      .follows: {}
      .id: {types: [string]}
      .isNodeHere: {types: [boolean]}
      .isOfNode: {types: [boolean]}
      .job: {types: [string]}
      .moveFailure: {}
      .movesTo: {}
      .name: {types: [string]}
      .node: {types: [string]}
      .nodeId: {types: [string]}
      .ports: {types: [object]}
      .size: {types: [number]}
      .slot: {types: [number]}
      .state: {types: [string]}
      .used: {types: [number]}
watchers n1 --json:
  exit: 0
  types: [object]
  .items: {types: [array]}
whoami --json:
  exit: 0
  types: [object]
  .folders: {}
  .hostAccess: {types: [boolean]}
  .name: {types: [string]}
  .role: {types: [string]}
why huge --json:
  exit: 0
  types: [object]
  .job: {types: [string]}
  .slots:
    types: [array]
    "[]":
      types: [object]
      .candidates:
        types: [array]
        "[]":
          types: [object]
          .cause:
            types: [object]
            .code: {types: [string]}
            .message: {types: [string]}
            .shortages:
              types: [array]
              "[]":
                types: [object]
                .free: {types: [number]}
                .needs: {types: [number]}
                .resource: {types: [string]}
          .node: {types: [string]}
          .nodeId: {types: [string]}
          .refusal: {types: [string]}
      .slot: {types: [number]}
      .state: {types: [string]}
  .steward:
    types: [object]
    .node: {types: [string]}
    .nodeId: {types: [string]}
why web --json:
  exit: 0
  types: [object]
  .job: {types: [string]}
  .slots: *slots
  .steward:
    types: [object]
    .node: {types: [string]}
    .nodeId: {types: [string]}
