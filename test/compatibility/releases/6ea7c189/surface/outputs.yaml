# What this release offered to programs. It is recorded, and never edited.

flow: output
--version: {exit: 0}
completion bash: {exit: 0}
doctor --json: {}
events --type allocation-changed --json:
  exit: 0
  types: [object]
  .allocation: {types: [string]}
  .at: {types: [number]}
  .healthy: {types: [boolean]}
  .id: {types: [string]}
  .job: {types: [string]}
  .node: {types: [string]}
  .nodeId: {types: [string]}
  .reason: {types: [string]}
  .state: {types: [string]}
  .type: {types: [string]}
events --type deployment-changed --json: {exit: 0}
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
        .restart:
          types: [object]
          .attempts: {types: [number]}
          .delay: {types: [string]}
          .delayMax: {types: [string]}
          .window: {types: [string]}
        .services:
          types: [array]
          "[]":
            types: [object]
            .name: {types: [string]}
            .port: {types: [string]}
            .tags:
              types: [array]
              "[]": {types: [string]}
        .spread: {types: [array]}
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
        .update:
          types: [object]
          .healthyDeadline: {types: [string]}
          .order: {types: [string]}
          .parallel: {types: [number]}
      .version: {types: [string]}
init other.key: {exit: 0}
init other.key --nothing: {exit: 2}
jobs --json:
  exit: 0
  types: [object]
  .items:
    types: [array]
    "[]":
      types: [object]
      .complete: {types: [number]}
      .count: {types: [number]}
      .healthy: {types: [number]}
      .id: {types: [string]}
      .live: {types: [number]}
      .running: {types: [number]}
      .spec: *value
      .state: {types: [string]}
      .type: {types: [string]}
      .version: {types: [string]}
      .waiting: {types: [number]}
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
      .draining: {types: [boolean]}
      .id: {types: [string]}
      .incarnation: {types: [number]}
      .labels:
        types: [object]
        .zone: {types: [string]}
      .name: {types: [string]}
      .runtimes:
        types: [array]
        "[]": {types: [string]}
      .state: {types: [string]}
      .troubles: {types: [array]}
      .used: *resources
      .version: {types: [string]}
nothing: {exit: 2}
plan changed.json --json:
  exit: 0
  types: [object]
  .allocations:
    types: [object]
    .added: {types: [number]}
    .kept: {types: [number]}
    .removed: {types: [number]}
    .replaced: {types: [number]}
  .changes:
    types: [array]
    "[]":
      types: [object]
      .from: {types: [string]}
      .path: {types: [string]}
      .to: {types: [string]}
  .effect: {types: [string]}
  .job: {types: [string]}
  .replaces: {types: [boolean]}
  .version: {types: [string]}
ps --all --json:
  exit: 0
  types: [object]
  .items:
    types: [array]
    "[]":
      types: [object]
      .createdAt: {types: [number]}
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
      .reason: {types: [string]}
      .resources: *resources
      .runningSince: {types: [number]}
      .slot: {types: [number]}
      .state: {types: [string]}
      .tasks:
        types: [array]
        "[]":
          types: [object]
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
  .items:
    types: [array]
    "[]":
      types: [object]
      .createdAt: {types: [number]}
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
run huge.json --json:
  exit: 0
  types: [object]
  .copies: {types: [number]}
  .id: {types: [string]}
  .version: {types: [string]}
run once.json --json:
  exit: 0
  types: [object]
  .copies: {types: [number]}
  .id: {types: [string]}
  .version: {types: [string]}
run web.json --json:
  exit: 0
  types: [object]
  .copies: {types: [number]}
  .id: {types: [string]}
  .version: {types: [string]}
run wrong.json: {exit: 1}
scale nothing 1: {exit: 1}
scale web many: {exit: 2}
services --json:
  exit: 0
  types: [object]
  .items:
    types: [array]
    "[]":
      types: [object]
      .endpoints: &endpoints
        types: [array]
        "[]":
          types: [object]
          .allocation: {types: [string]}
          .healthy: {types: [boolean]}
          .host: {types: [string]}
          .job: {types: [string]}
          .node: {types: [string]}
          .nodeId: {types: [string]}
          .port: {types: [number]}
          .tags:
            types: [array]
            "[]": {types: [string]}
      .name: {types: [string]}
      .source: {types: [string]}
services web --json:
  exit: 0
  types: [object]
  .endpoints: *endpoints
  .name: {types: [string]}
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
    .messages: {types: [number]}
    .moves: {types: [number]}
    .placement.p50: {types: [number]}
    .placement.p99: {types: [number]}
    .refused: {types: [number]}
    .running: {types: [number]}
    .running.least: {types: [number]}
    .starts: {types: [number]}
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
    .durations: {types: [object]}
    .encode: {types: [boolean]}
    .expect: {types: [array]}
    .faults: {types: [array]}
    .idleKnobs: {types: [string]}
    .links: {types: [object]}
    .members: {types: [object]}
    .name: {types: [string]}
    .promises: {types: [array]}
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
stop once: {exit: 0}
token --key cluster.key --json:
  exit: 0
  types: [object]
  .token: {types: [string]}
version --json:
  exit: 0
  types: [object]
  .version: {types: [string]}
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
  .slots:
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
