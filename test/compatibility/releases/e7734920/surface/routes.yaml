# What this release offered to programs. It is recorded, and never edited.

flow: input
DELETE /v1/artifacts/*:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .missing: &missing
        types: [array]
        required: true
        "[]":
          types: [object]
          .node: {types: [string], required: true}
          .reason: {types: [string], required: true}
      .nodes:
        types: [array]
        required: true
        "[]": {types: [string]}
  answer 409: &DELETE-v1-artifacts
    flow: output
    application/problem+json: &DELETE-v1-artifacts-2
      types: [object]
      .cause:
        types: [object]
        .code: {types: [string], required: true}
        .job: {types: [string]}
        .slot: {types: [integer]}
      .code: {types: [string], required: true}
      .copies: {types: [integer]}
      .detail: {types: [string], required: true}
      .errors:
        types: [array]
        "[]":
          types: [object]
          .column: {types: [integer]}
          .line: {types: [integer]}
          .message: {types: [string], required: true}
          .path: {types: [string], required: true}
          .suggestion: {types: [string]}
      .instance: {types: [string], required: true}
      .status: {types: [integer], required: true}
      .title: {types: [string], required: true}
      .type: {types: [string], required: true}
  answer default: *DELETE-v1-artifacts
DELETE /v1/backup-schedule:
  answer 200: &DELETE-v1-backup-schedule
    flow: output
    application/json:
      types: [object]
      .copies: {types: [integer], required: true}
      .id: {types: [string], required: true}
      .readToken: {types: [string]}
      .version: {types: ["null", string], required: true}
      .warnings:
        types: [array]
        "[]": {types: [string]}
  answer 404: *DELETE-v1-artifacts
  answer 409: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
DELETE /v1/conflicts/*: &DELETE-v1-conflicts
  answer 200: *DELETE-v1-backup-schedule
  answer 404: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer 507: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query w: {types: [integer], min: 1, max: 9}
DELETE /v1/isolation/*:
  answer 200: *DELETE-v1-backup-schedule
  answer 404: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer 507: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query w: {types: [integer], min: 1, max: 9}
DELETE /v1/jobs/*:
  answer 200: *DELETE-v1-backup-schedule
  answer 404: *DELETE-v1-artifacts
  answer 409: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  header If-Match: {types: [string]}
  query quorum: {types: [boolean]}
  query w: {types: [integer], min: 1, max: 9}
DELETE /v1/join-tokens/*: *DELETE-v1-conflicts
DELETE /v1/nodes/*/engine-volumes/*:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .name: {types: [string], required: true}
  answer 400: *DELETE-v1-artifacts
  answer 404: *DELETE-v1-artifacts
  answer 502: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
DELETE /v1/quotas/*:
  answer 200: *DELETE-v1-backup-schedule
  answer 404: *DELETE-v1-artifacts
  answer 409: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer 507: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  header If-Match: {types: [string]}
  query quorum: {types: [boolean]}
  query w: {types: [integer], min: 1, max: 9}
DELETE /v1/rebalance:
  answer 200: &DELETE-v1-rebalance
    flow: output
    application/json:
      types: [object]
      .automatic:
        types: ["null", object]
        required: true
        .every: {types: [string]}
        .jobs:
          types: [array]
          "[]": {types: [string]}
        .maxMoves: {types: [integer]}
        .moveVolumes: {types: [boolean]}
        .only:
          types: [array]
          "[]": {types: [string], values: [affinity, load, spread]}
        .parallel: {types: [integer]}
        .stopFirst: {types: [boolean]}
        .tolerance: {types: [integer]}
      .rebalance:
        types: ["null", object]
        required: true
        .begunAt: {types: [integer], required: true}
        .id: {types: [string], required: true}
        .isAutomatic: {types: [boolean], required: true}
        .moves:
          types: [array]
          required: true
          "[]":
            types: [object]
            .aim: {types: [string], values: [affinity, load, spread], required: true}
            .allocation: {types: [string], required: true}
            .from: {types: [string], required: true}
            .job: {types: [string], required: true}
            .reason: {types: [string]}
            .slot: {types: [integer], required: true}
            .state: {types: [string], values: [done, failed, moving, skipped, waiting], required: true}
            .to: {types: [string], required: true}
            .toId: {types: [string], required: true}
        .parallel: {types: [integer], required: true}
        .state: {types: [string], values: [cancelled, cancelling, complete, incomplete, running], required: true}
        .summary: {types: [string], required: true}
  answer 404: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
DELETE /v1/rebalance/automatic:
  answer 200: *DELETE-v1-rebalance
  answer 503: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
DELETE /v1/secrets/*:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .copies: {types: [integer], required: true}
      .id: {types: [string], required: true}
      .jobs:
        types: [array]
        required: true
        "[]": {types: [string]}
      .readToken: {types: [string]}
      .version: {types: ["null", string], required: true}
  answer 400: *DELETE-v1-artifacts
  answer 404: *DELETE-v1-artifacts
  answer 409: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer 507: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  header If-Match: {types: [string]}
  query quorum: {types: [boolean]}
  query w: {types: [integer], min: 1, max: 9}
DELETE /v1/tokens/*: *DELETE-v1-conflicts
DELETE /v1/upgrade:
  answer 200: &DELETE-v1-upgrade
    flow: output
    application/json:
      types: [object]
      .nodes:
        types: [array]
        required: true
        "[]":
          types: [object]
          .arch: {types: [string]}
          .id: {types: [string], required: true}
          .isCanary: {types: [boolean], required: true}
          .name: {types: [string], required: true}
          .reason: {types: [string]}
          .step: {types: [string], values: [done, down, failed, fetching, manual, skipped, trying, waiting]}
          .version: {types: [string], required: true}
      .unreadableJobs:
        types: [array]
        required: true
        "[]": {types: [string]}
      .upgrade:
        types: ["null", object]
        required: true
        .begunAt: {types: [integer], required: true}
        .id: {types: [string], required: true}
        .parallel: {types: [integer], required: true}
        .state: {types: [string], values: [cancelled, complete, expired, failed, running], required: true}
        .summary: {types: [string], required: true}
        .version: {types: [string], required: true}
        .watchMs: {types: [integer], required: true}
  answer 404: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
DELETE /v1/variables/*:
  answer 200: *DELETE-v1-backup-schedule
  answer 400: *DELETE-v1-artifacts
  answer 404: *DELETE-v1-artifacts
  answer 409: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer 507: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  header If-Match: {types: [string]}
  query quorum: {types: [boolean]}
  query w: {types: [integer], min: 1, max: 9}
DELETE /v1/volumes/*:
  answer 200: *DELETE-v1-backup-schedule
  answer 400: *DELETE-v1-artifacts
  answer 404: *DELETE-v1-artifacts
  answer 409: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer 507: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query force: {types: [boolean]}
  query w: {types: [integer], min: 1, max: 9}
GET /healthz:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .peerPort: {types: [integer]}
      .status: {types: [string], values: [ok], required: true}
  answer default: *DELETE-v1-artifacts
GET /metrics:
  answer 200:
    flow: output
    text/plain: {}
  answer default: *DELETE-v1-artifacts
GET /openapi.json: &GET-openapi-json
  answer 200:
    flow: output
    application/json: {}
  answer default: *DELETE-v1-artifacts
GET /readyz:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .conditions: &conditions
        types: [array]
        "[]": &conditions-2
          types: [object]
          .code: {types: [string], required: true}
          .count: {types: [integer]}
          .message: {types: [string], required: true}
          .remedy: {types: [string]}
          .scope: {types: [string]}
          .severity: {types: [string]}
      .status: {types: [string], values: [degraded, ok], required: true}
      .troubles:
        types: [array]
        "[]": {types: [string]}
  answer 503: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
GET /v1/advice:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .items: &items
        types: [array]
        required: true
        "[]":
          types: [object]
          .change:
            types: [object]
            .count: {types: [integer]}
            .cpu: {types: [integer]}
            .memory: {types: [integer]}
            .task: {types: [string]}
          .evidence: {types: [string], required: true}
          .frees:
            types: [object]
            .cpu: {types: [number], required: true}
            .memory: {types: [number], required: true}
          .job: {types: [string]}
          .kind: {types: [string], values: [asks-too-little, asks-too-much, clock-off, flapping-node, hot-node, limited-node, no-check, one-instance, uneven-spread], required: true}
          .node: {types: [string]}
          .say: {types: [string], required: true}
          .todo: {types: [string], required: true}
  answer default: *DELETE-v1-artifacts
GET /v1/allocations:
  answer 200: &GET-v1-allocations
    flow: output
    application/json:
      types: [object]
      .cursor: {types: [string]}
      .items:
        types: [array]
        required: true
        "[]": &items-2
          types: [object]
          .address: {types: [string]}
          .cause: &cause
            types: [object]
            .actual: {types: [string]}
            .allocation: {types: [string]}
            .attribute: {types: [string]}
            .check: {types: [string]}
            .code: {types: [string], required: true}
            .count: {types: [integer]}
            .detail: {types: [string]}
            .error: {types: [string]}
            .job: {types: [string]}
            .limit: {types: [integer]}
            .message: {types: [string], required: true}
            .more: {types: [integer]}
            .node: {types: [string]}
            .operator: {types: [string]}
            .port: {types: [integer]}
            .preemptionFailed: {types: [boolean]}
            .runtime: {types: [string]}
            .secrets:
              types: [array]
              "[]": {types: [string]}
            .setting: {types: [string]}
            .shortages:
              types: [array]
              "[]":
                types: [object]
                .free: {types: [number], required: true}
                .isOffered: {types: [boolean]}
                .needs: {types: [number], required: true}
                .resource: {types: [string], required: true}
            .signal: {types: [string]}
            .slot: {types: [integer]}
            .task: {types: [string]}
            .value: {types: [string]}
            .variables:
              types: [array]
              "[]": {types: [string]}
          .comingUp: {types: [boolean], required: true}
          .createdAt: {types: [integer], required: true}
          .current: {types: [boolean], required: true}
          .failures: {types: [integer], required: true}
          .healthy: {types: [boolean], required: true}
          .host: {types: ["null", string], required: true}
          .id: {types: [string], required: true}
          .job: {types: [string], required: true}
          .meshAddress: {types: [string]}
          .node: {types: [string], required: true}
          .nodeId: {types: [string], required: true}
          .ports:
            types: [object]
            required: true
            .*: {types: [integer]}
          .preemptedFor: {types: [string]}
          .proven: {types: [boolean], required: true}
          .reason: {types: [string]}
          .resources: &resources
            types: [object]
            required: true
            .cpu: {types: [number], required: true}
            .devices:
              types: [object]
              .*: {types: [integer]}
            .disk: {types: [number], required: true}
            .gpu: {types: [number], required: true}
            .memory: {types: [number], required: true}
          .runningSince: {types: [integer]}
          .slot: {types: [integer], required: true}
          .stage: {types: [string]}
          .standby: {types: [boolean]}
          .state: {types: [string], values: [complete, failed, lost, pending, running, starting, stopping], required: true}
          .tasks:
            types: [array]
            required: true
            "[]":
              types: [object]
              .cause: *cause
              .conditions: *conditions
              .containerId: {types: [string]}
              .exitCode: {types: [integer]}
              .failingCheck: {types: [string]}
              .failingCheckCause: *cause
              .image: {types: [string]}
              .name: {types: [string], required: true}
              .pid: {types: [integer]}
              .reason: {types: [string]}
              .restarts: {types: [integer], required: true}
              .role: {types: [string], values: [init, last, main, prepare, sidecar]}
              .startedAt: {types: [integer]}
              .state: {types: [string], values: [backing-off, exited, pending, running, starting], required: true}
          .trouble: {types: [string]}
          .version: {types: [string], required: true}
  answer default: *DELETE-v1-artifacts
  query cursor: {types: [string], minLength: 1, maxLength: 256}
  query folder: {types: [string], minLength: 1, maxLength: 128}
  query job: {types: [string], minLength: 1, maxLength: 256}
  query limit: {types: [integer], min: 1, max: 10000}
  query node: {types: [string], minLength: 1, maxLength: 256}
  query state: {types: [string], values: [complete, failed, lost, pending, running, starting, stopping]}
GET /v1/allocations/*:
  answer 200:
    flow: output
    application/json: *items-2
  answer 404: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
GET /v1/allocations/*/exec:
  answer 101:
    flow: output
    application/octet-stream: {}
  answer 404: *DELETE-v1-artifacts
  answer 426: *DELETE-v1-artifacts
  answer 502: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer 504: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query command:
    types: [array]
    "[]": {types: [string]}
  query task: {types: [string], minLength: 1, maxLength: 256}
  query tty: {types: [boolean]}
GET /v1/allocations/*/files:
  answer 200:
    flow: output
    application/x-tar: {}
  answer 400: *DELETE-v1-artifacts
  answer 403: *DELETE-v1-artifacts
  answer 404: *DELETE-v1-artifacts
  answer 415: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer 502: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer 504: *DELETE-v1-artifacts
  answer 507: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query path: {types: [string], minLength: 1, maxLength: 4096}
  query task: {types: [string], minLength: 1, maxLength: 256}
GET /v1/allocations/*/forward:
  answer 101:
    flow: output
    application/octet-stream: {}
  answer 404: *DELETE-v1-artifacts
  answer 426: *DELETE-v1-artifacts
  answer 502: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer 504: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query port: {types: [string], minLength: 1, maxLength: 256}
GET /v1/allocations/*/logs:
  answer 200: &GET-v1-allocations-logs
    flow: output
    application/x-ndjson:
      types: [object]
      .allocation: {types: [string], required: true}
      .at: {types: [integer, "null"], required: true}
      .node: {types: [string], required: true}
      .position: {types: [string], required: true}
      .run: {types: [string]}
      .slot: {types: [integer], required: true}
      .stream: {types: [string], values: [notice, stderr, stdout], required: true}
      .task: {types: [string], required: true}
      .text: {types: [string], required: true}
    text/plain: {}
  answer 404: *DELETE-v1-artifacts
  answer 502: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer 504: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query follow: {types: [boolean]}
  query format: {types: [string], values: [json, text]}
  query since: {types: [string], minLength: 2, maxLength: 64}
  query stream: {types: [string], values: [both, stderr, stdout]}
  query tail: {types: [integer], min: 0, max: 1000000}
  query task: {types: [string], minLength: 1, maxLength: 256}
  query timestamps: {types: [boolean]}
GET /v1/allocations/*/stats:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .allocation: {types: [string], required: true}
      .samples:
        types: [array]
        "[]":
          types: [object]
          .at: {types: [integer], required: true}
          .cpu: {types: [number], required: true}
          .memory: {types: [number], required: true}
          .task: {types: [string], required: true}
      .tasks:
        types: [array]
        required: true
        "[]":
          types: [object]
          .cpu: {types: [number], required: true}
          .memory: {types: [number], required: true}
          .name: {types: [string], required: true}
  answer 404: *DELETE-v1-artifacts
  answer 502: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer 504: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query since: {types: [string], minLength: 2, maxLength: 64}
GET /v1/artifacts:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .items:
        types: [array]
        required: true
        "[]":
          types: [object]
          .arriving:
            types: [array]
            required: true
            "[]":
              types: [object]
              .bytesPerSecond: {types: [integer], required: true}
              .from: {types: [string], required: true}
              .node: {types: [string], required: true}
              .received: {types: [integer], required: true}
              .size: {types: [integer]}
          .bytes: {types: [integer], required: true}
          .jobs:
            types: [array]
            required: true
            "[]": {types: [string]}
          .name: {types: [string]}
          .nodes:
            types: [array]
            required: true
            "[]": {types: [string]}
          .sha256: {types: [string], required: true}
          .usedAt: {types: [integer], required: true}
      .missing: *missing
      .pulls:
        types: [array]
        "[]":
          types: [object]
          .bytesPerSecond: {types: [integer], required: true}
          .image: {types: [string], required: true}
          .isUnpacking: {types: [boolean], required: true}
          .jobs:
            types: [array]
            required: true
            "[]": {types: [string]}
          .node: {types: [string], required: true}
          .received: {types: [integer], required: true}
          .size: {types: [integer]}
  answer 404: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query job: {types: [string], minLength: 1, maxLength: 256}
GET /v1/audit:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .items:
        types: [array]
        required: true
        "[]":
          types: [object]
          .at: {types: [integer], required: true}
          .from: {types: [string], required: true}
          .id: {types: [string]}
          .method: {types: [string], required: true}
          .names:
            types: [array]
            required: true
            "[]": {types: [string]}
          .node: {types: [string], required: true}
          .path: {types: [string], required: true}
          .status: {types: [integer], required: true}
          .who: {types: [string], required: true}
      .missing: *missing
  answer 404: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query folder: {types: [string], minLength: 1, maxLength: 128}
  query node: {types: [string], minLength: 1, maxLength: 256}
  query since: {types: [string], minLength: 2, maxLength: 64}
  query tail: {types: [integer], min: 1, max: 2000}
  query until: {types: [string], minLength: 2, maxLength: 64}
  query who: {types: [string], minLength: 1, maxLength: 256}
GET /v1/backup:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .at: {types: [integer], required: true}
      .format: {types: [string], values: [starling-backup/1], required: true}
      .items:
        types: [array]
        required: true
        "[]":
          types: [object]
          (kind=document):
            types: [object]
            .body:
              types: [object]
              required: true
              .key: {types: [string]}
              .text: {types: [string], required: true}
            .kind: {types: [string], values: [document], required: true}
            .name: {types: [string], required: true}
          (kind=isolation):
            types: [object]
            .isolation: {required: true}
            .kind: {types: [string], values: [isolation], required: true}
            .name: {types: [string], required: true}
          (kind=job):
            types: [object]
            .document:
              types: [object]
              .key: {types: [string]}
              .text: {types: [string], required: true}
            .isPaused: {types: [boolean], required: true}
            .kind: {types: [string], values: [job], required: true}
            .name: {types: [string], required: true}
            .runsOnce: {types: [boolean], required: true}
            .spec: {required: true}
          (kind=mesh):
            types: [object]
            .cidr: {types: [string], required: true}
            .kind: {types: [string], values: [mesh], required: true}
            .mtu: {types: [integer], required: true}
            .name: {types: [string], values: [cluster], required: true}
            .tunnel: {types: [string], values: [none, wireguard], required: true}
          (kind=networkPolicy):
            types: [object]
            .kind: {types: [string], values: [networkPolicy], required: true}
            .name: {types: [string], required: true}
            .policy: {required: true}
          (kind=preemption): &items-3
            types: [object]
            .kind: {types: [string], values: [preemption], required: true}
            .name: {types: [string], values: [cluster], required: true}
          (kind=quota):
            types: [object]
            .kind: {types: [string], values: [quota], required: true}
            .name: {types: [string], required: true}
            .quota:
              types: [object]
              required: true
              .limit: &limit
                types: [object]
                .cpu: {types: [integer]}
                .disk: {types: [integer]}
                .gpu: {types: [integer]}
                .instances: {types: [integer]}
                .memory: {types: [integer]}
              .maxPriority: {types: [integer]}
              .share:
                types: [object]
                .cpu: {types: [integer]}
                .disk: {types: [integer]}
                .gpu: {types: [integer]}
                .memory: {types: [integer]}
              .weight: {types: [integer]}
          (kind=rebalancePolicy):
            types: [object]
            .kind: {types: [string], values: [rebalancePolicy], required: true}
            .name: {types: [string], values: [cluster], required: true}
            .policy:
              types: [object]
              required: true
              .every: {types: [string]}
              .jobs:
                types: [array]
                "[]": {types: [string]}
              .maxMoves: {types: [integer]}
              .moveVolumes: {types: [boolean]}
              .only:
                types: [array]
                "[]": {types: [string], values: [affinity, load, spread]}
              .parallel: {types: [integer]}
              .stopFirst: {types: [boolean]}
              .tolerance: {types: [integer]}
          (kind=secret):
            types: [object]
            .kind: {types: [string], values: [secret], required: true}
            .name: {types: [string], required: true}
            .sealed:
              types: [object]
              required: true
              .key: {types: [string], required: true}
              .text: {types: [string], required: true}
          (kind=variable):
            types: [object]
            .kind: {types: [string], values: [variable], required: true}
            .name: {types: [string], required: true}
            .value: {types: [string], required: true}
  answer default: *DELETE-v1-artifacts
GET /v1/backup-schedule:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .completeAt: {types: [integer]}
      .last:
        types: [object]
        .bytes: {types: [integer], required: true}
        .endedAt: {types: [integer]}
        .id: {types: [string], required: true}
        .live:
          types: [array]
          required: true
          "[]": {types: [string]}
        .member: {types: [string], required: true}
        .problems:
          types: [array]
          required: true
          "[]": {types: [string]}
        .startedAt: {types: [integer], required: true}
        .state: {types: [string], values: [complete, failed, partial, running], required: true}
      .nextAt: {types: [integer]}
      .schedule:
        types: ["null", object]
        required: true
        .cron: {types: [string], required: true}
        .endpoint: {types: [string]}
        .exclude:
          types: [array]
          required: true
          "[]": {types: [string]}
        .keep: {types: [integer], required: true}
        .region: {types: [string]}
        .timezone: {types: [string], required: true}
        .url: {types: [string], required: true}
  answer default: *DELETE-v1-artifacts
GET /v1/backups:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .items:
        types: [array]
        required: true
        "[]":
          types: [object]
          .at: {types: [integer], required: true}
          .id: {types: [string], required: true}
          .series: {types: [string], required: true}
          .state: {types: [string], values: [complete, partial, unfinished], required: true}
  answer 404: *DELETE-v1-artifacts
  answer 502: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
GET /v1/certificates:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .cursor: {types: [string]}
      .items:
        types: [array]
        required: true
        "[]":
          types: [object]
          .issuedAt: {types: [integer]}
          .issuer: {types: [string]}
          .issuerId: {types: [string]}
          .node: {types: [string], required: true}
          .nodeId: {types: [string], required: true}
          .state: {types: [string], values: [none, revoked, unused, valid], required: true}
  answer default: *DELETE-v1-artifacts
  query cursor: {types: [string], minLength: 1, maxLength: 256}
  query limit: {types: [integer], min: 1, max: 10000}
GET /v1/cluster:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .apartMs: {types: [integer, "null"], required: true}
      .api: {types: [string], required: true}
      .commit: {types: [string]}
      .conditions: *conditions
      .digest: {types: [string], required: true}
      .ingress:
        types: [array]
        "[]": {types: [string]}
      .jobs: {types: [integer], required: true}
      .members:
        types: [object]
        required: true
        .alive: {types: [integer], required: true}
        .down: {types: [integer], required: true}
        .left: {types: [integer], required: true}
        .suspect: {types: [integer], required: true}
      .name: {types: [string], required: true}
      .ready: {types: [boolean], required: true}
      .records: {types: [integer], required: true}
      .rejections:
        types: [object]
        required: true
        .*: {types: [integer]}
      .self: {types: [string], required: true}
      .servicePath: {types: [string], values: [host-ports, nftables, proxy]}
      .servicePathReason: {types: [string]}
      .spread:
        types: [object]
        .changes: {types: [integer], required: true}
        .halfMs: {types: [integer], required: true}
        .mostMs: {types: [integer], required: true}
      .storageFailed: {types: [boolean], required: true}
      .tombstones: {types: [integer], required: true}
      .troubles:
        types: [array]
        required: true
        "[]": {types: [string]}
      .version: {types: [string], required: true}
  answer default: *DELETE-v1-artifacts
GET /v1/cluster/access:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .agents:
        types: [array]
        required: true
        "[]":
          types: [object]
          .host: {types: [string], required: true}
          .node: {types: [string], required: true}
          .port: {types: [integer], required: true}
      .api: {types: [string], required: true}
      .authority: {types: [string], required: true}
      .cluster: {types: [string], required: true}
      .name: {types: [string], required: true}
  answer default: *DELETE-v1-artifacts
GET /v1/cluster/agents:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .cursor: {types: [string]}
      .items:
        types: [array]
        required: true
        "[]":
          types: [object]
          .api: {types: [string], required: true}
          .needsToken: {types: [boolean], required: true}
          .node: {types: [string], required: true}
          .nodeId: {types: [string], required: true}
  answer default: *DELETE-v1-artifacts
GET /v1/conflicts:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .items:
        types: [array]
        required: true
        "[]": &items-4
          types: [object]
          .at: {types: [integer], required: true}
          .change: {types: [string], values: [deleted, set], required: true}
          .id: {types: [string], required: true}
          .job: {types: [string]}
          .kind: {types: [string], values: [count, document, drain, job, labels, pause, quota, secret, variable], required: true}
          .name: {types: [string], required: true}
          .node: {types: [string], required: true}
          .nodeId: {types: [string], required: true}
          .obstacle:
            types: [object]
            .code: {types: [string], values: [key-missing, not-kept, other-conflict, parts-missing, refused], required: true}
            .message: {types: [string], required: true}
          .restorable: {types: [boolean], required: true}
          .value: {}
          .winnerAt: {types: [integer], required: true}
          .winnerChange: {types: [string], values: [deleted, set], required: true}
          .winnerNode: {types: [string], required: true}
          .winnerNodeId: {types: [string], required: true}
  answer default: *DELETE-v1-artifacts
  query job: {types: [string], minLength: 1, maxLength: 256}
GET /v1/conflicts/*:
  answer 200:
    flow: output
    application/json: *items-4
  answer 404: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
GET /v1/deployments:
  answer 200: &GET-v1-deployments
    flow: output
    application/json:
      types: [object]
      .cursor: {types: [string]}
      .items:
        types: [array]
        required: true
        "[]": &items-5
          types: [object]
          .at: {types: [integer], required: true}
          .cause: *cause
          .job: {types: [string], required: true}
          .node: {types: [string], required: true}
          .nodeId: {types: [string], required: true}
          .reason: {types: [string]}
          .runs: {types: [string]}
          .state: {types: [string], values: [awaiting-promotion, failed, lost, paused, replaced, reverted, running, successful], required: true}
          .version: {types: [string], required: true}
  answer default: *DELETE-v1-artifacts
  query cursor: {types: [string], minLength: 1, maxLength: 256}
  query folder: {types: [string], minLength: 1, maxLength: 128}
  query limit: {types: [integer], min: 1, max: 10000}
GET /v1/doctor:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .findings:
        types: [array]
        required: true
        "[]":
          types: [object]
          .cause: {types: [string], required: true}
          .node: {types: [string]}
          .say: {types: [string], required: true}
          .severity: {types: [string], values: [problem, warning], required: true}
          .todo: {types: [string], required: true}
      .scope: {types: [string], required: true}
  answer default: *DELETE-v1-artifacts
GET /v1/doctor/checkup:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .apartMs: {types: [integer, "null"], required: true}
      .conditions: *conditions
      .config:
        types: [object]
        required: true
        .*: {types: [integer]}
      .digest: {types: [string], required: true}
      .dns:
        types: [object]
        .address: {types: [string], required: true}
        .answers: {types: [boolean], required: true}
        .isReached: {types: [boolean], required: true}
        .upstream: {types: [boolean], required: true}
      .hasItsAddress: {types: [boolean], required: true}
      .knocks:
        types: [array]
        required: true
        "[]":
          types: [object]
          .agent: {types: [string], values: [no-route, open, refused, silent], required: true}
          .nodeId: {types: [string], required: true}
          .task: {types: [string], values: [no-route, open, refused, silent], required: true}
          .taskPort: {types: [integer], required: true}
      .namesLack: {types: [string]}
      .outgoingPorts:
        types: [array]
        "[]": {types: [integer]}
      .taskPorts:
        types: [array]
        required: true
        "[]": {types: [integer]}
      .tasks:
        types: [array]
        "[]":
          types: [object]
          .allocation: {types: [string], required: true}
          .conditions:
            types: [array]
            required: true
            "[]": *conditions-2
          .job: {types: [string], required: true}
          .task: {types: [string], required: true}
      .troubles:
        types: [array]
        required: true
        "[]": {types: [string]}
      .upMs: {types: [integer], required: true}
  answer default: *DELETE-v1-artifacts
GET /v1/events:
  answer 200:
    flow: output
    text/event-stream:
      types: [object]
      .at: {types: [integer]}
      .id: {types: [string]}
      .job: {types: [string]}
      .node: {types: [string]}
      .nodeId: {types: [string]}
      .type: {types: [string], required: true}
  answer 503: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query follow: {types: [boolean]}
  query job: {types: [string], minLength: 1, maxLength: 256}
  query node: {types: [string], minLength: 1, maxLength: 256}
  query tail: {types: [integer], min: 0, max: 1024}
  query type: {types: [string], values: [address-changed, allocation-changed, clock-changed, deployment-changed, job-changed, job-conflict, member-changed, mesh-changed, message-rejected, node-address-changed, node-condition, rebalance-changed, secret-changed, slot-waiting, storage-failed, storage-recovered, task-condition, variable-changed, volume-left-behind, volume-replaced, write-lost]}
GET /v1/failures:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .periods: &periods
        types: [array]
        required: true
        "[]":
          types: [object]
          .failures: {types: [integer], required: true}
          .from: {types: [integer], required: true}
          .jobs:
            types: [array]
            required: true
            "[]":
              types: [object]
              .failures: {types: [integer], required: true}
              .job: {types: [string], required: true}
      .since: {types: [integer], required: true}
  answer default: *DELETE-v1-artifacts
  query since: {types: [string], minLength: 2, maxLength: 64}
GET /v1/history:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .gaps:
        types: [array]
        required: true
        "[]":
          types: [object]
          .code: {types: [string], values: [dropped, no-archive, not-recorded, routine-dropped], required: true}
          .from: {types: [integer], required: true}
          .to: {types: [integer], required: true}
      .hasOlder: {types: [boolean], required: true}
      .items:
        types: [array]
        required: true
        "[]":
          types: [object]
          .at: {types: [integer], required: true}
          .id: {types: [string], required: true}
          .job: {types: [string]}
          .lines:
            types: [array]
            "[]": {types: [string]}
          .node: {types: [string]}
          .nodeId: {types: [string]}
          .type: {types: [string], required: true}
  answer 503: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query job: {types: [string], minLength: 1, maxLength: 256}
  query node: {types: [string], minLength: 1, maxLength: 256}
  query problems: {types: [boolean]}
  query since: {types: [string], minLength: 2, maxLength: 64}
  query tail: {types: [integer], min: 0, max: 1024}
  query type: &GET-v1-history {types: [string], values: [address-changed, allocation-changed, clock-changed, deployment-changed, job-changed, job-conflict, member-changed, mesh-changed, message-rejected, node-address-changed, node-condition, rebalance-changed, secret-changed, slot-waiting, storage-failed, storage-recovered, task-condition, task-failed, variable-changed, volume-left-behind, volume-replaced, write-lost]}
  query until: {types: [string], minLength: 2, maxLength: 64}
GET /v1/history/stored:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .dropped:
        types: [object]
        required: true
        .important: {types: [integer], required: true}
        .routine: {types: [integer], required: true}
      .entries:
        types: [array]
        required: true
        "[]":
          types: [object]
          .event:
            types: [object]
            required: true
            .at: {types: [integer], required: true}
            .id: {types: [string], required: true}
            .job: {types: [string]}
            .lines:
              types: [array]
              "[]": {types: [string]}
            .node: {types: [string]}
            .nodeId: {types: [string]}
            .type: {types: [string], required: true}
          .key: {types: [string]}
      .member: {types: [string], required: true}
      .periods: *periods
      .spans:
        types: [array]
        required: true
        "[]":
          types: [object]
          .archives:
            types: [array]
            required: true
            "[]": {types: [string]}
          .from: {types: [integer], required: true}
          .to: {types: [integer], required: true}
  answer 503: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query folder:
    types: [array]
    "[]": {types: [string]}
  query job: {types: [string], minLength: 1, maxLength: 256}
  query node: {types: [string], minLength: 1, maxLength: 256}
  query problems: {types: [boolean]}
  query since: {types: [string], minLength: 2, maxLength: 64}
  query tail: {types: [integer], min: 0, max: 1024}
  query type: *GET-v1-history
  query until: {types: [string], minLength: 2, maxLength: 64}
GET /v1/image-digest:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .digest: {types: ["null", string]}
      .problem: {types: [string]}
  answer 400: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query source: {types: [string], minLength: 1, maxLength: 256}
GET /v1/job-schema.json: *GET-openapi-json
GET /v1/jobs:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .cursor: {types: [string]}
      .items:
        types: [array]
        required: true
        "[]":
          types: [object]
          .autoscale:
            types: [object]
            .max: {types: [integer], required: true}
            .min: {types: [integer], required: true}
          .awaits:
            types: [array]
            "[]": {types: [string]}
          .cause: *cause
          .checked: {types: [boolean], required: true}
          .comingUp: {types: [integer], required: true}
          .complete: {types: [integer], required: true}
          .count: {types: [integer], required: true}
          .deployment: *items-5
          .failed: {types: [integer], required: true}
          .healthy: {types: [integer], required: true}
          .id: {types: [string], required: true}
          .images:
            types: [object]
            .*: {types: [string]}
          .labels:
            types: [object]
            required: true
            .*: {types: [string]}
          .live: {types: [integer], required: true}
          .mixedImages: {types: [string]}
          .priority: {types: [integer], required: true}
          .proven: {types: [integer], required: true}
          .quarantine: &quarantine
            types: [object]
            .nodes:
              types: [array]
              required: true
              "[]": {types: [string]}
            .reason: {types: [string], required: true}
            .retryAt: {types: [integer]}
          .reason: {types: [string]}
          .resources: *resources
          .runOf: {types: [string]}
          .running: {types: [integer], required: true}
          .schedule: &schedule
            types: [object]
            .active: {types: [integer], required: true}
            .after:
              types: [array]
              "[]": {types: [string]}
            .cron: {types: [string]}
            .every: {types: [string]}
            .last: &last
              types: [object]
              .begunAt: {types: [integer], required: true}
              .cause: *cause
              .doubled: {types: [boolean], required: true}
              .endedAt: {types: [integer]}
              .id: {types: [string], required: true}
              .node: {types: [string]}
              .nodeId: {types: [string]}
              .reason: {types: [string]}
              .scheduledAt: {types: [integer]}
              .startedAt: {types: [integer]}
              .state: {types: [string], values: [cancelled, complete, failed, pending, running, skipped], required: true}
            .lastSuccessAt: {types: [integer]}
            .nextAt: {types: [integer]}
            .timezone: {types: [string]}
          .services:
            types: [array]
            required: true
            "[]": {types: [string]}
          .spec:
            types: [object]
            .affinities: &affinities
              types: [array]
              "[]":
                types: [object]
                .attribute: {types: [string], required: true}
                .value: {types: [string], required: true}
                .weight: {types: [integer]}
            .after: &after
              types: [object]
              .jobs:
                types: [array]
                required: true
                "[]": {types: [string]}
              .when: {types: [string], values: [all-succeeded, any-failed, any-succeeded]}
            .autoscale: &autoscale
              types: [object]
              .concurrency: {types: [integer]}
              .cooldown: {types: [string]}
              .cpu: {types: [integer]}
              .max: {types: [integer], required: true}
              .memory: {types: [integer]}
              .min: {types: [integer], required: true}
              .query:
                types: [object]
                .password:
                  types: [object]
                  .secret: {types: [string], required: true}
                .port: {types: [string]}
                .promql: {types: [string], required: true}
                .service: {types: [string]}
                .target: {types: [integer], required: true}
                .url: {types: [string]}
                .user: {types: [string]}
              .queue:
                types: [object]
                .field: {types: [string]}
                .list: {types: [string]}
                .password:
                  types: [object]
                  .secret: {types: [string], required: true}
                .path: {types: [string]}
                .port: {types: [string]}
                .service: {types: [string]}
                .target: {types: [integer], required: true}
                .url: {types: [string]}
                .user: {types: [string]}
              .requests: {types: [integer]}
              .schedules:
                types: [array]
                "[]":
                  types: [object]
                  .cron: {types: [string], required: true}
                  .for: {types: [string], required: true}
                  .max: {types: [integer]}
                  .min: {types: [integer]}
                  .timezone: {types: [string]}
              .upAfter: {types: [string]}
              .wakeTimeout: {types: [string]}
            .batch:
              types: [object]
              .deadline: {types: [string]}
              .keep: {types: [string]}
              .parallelism: {types: [integer]}
            .constraints: &constraints
              types: [array]
              "[]":
                types: [object]
                .attribute: {types: [string], required: true}
                .operator: {types: [string], values: ["!=", =, cluster, group-by, like, max-per, unique, unlike], required: true}
                .value: {types: [string]}
            .count: {types: [integer]}
            .firstStart: {types: [string], values: [slot-0-first, together]}
            .fixedCount: {types: [string]}
            .id: {types: [string], required: true}
            .labels:
              types: [object]
              .*: {types: [string]}
            .lostAfter: {types: [string]}
            .needs:
              types: [array]
              "[]": {types: [string]}
            .network: &network
              types: [object]
              .egress: &egress
                types: [array]
                "[]":
                  types: [object]
                  .peers:
                    types: [array]
                    "[]":
                      types: [object]
                      .cidr: {types: [string]}
                      .except:
                        types: [array]
                        "[]": {types: [string]}
                      .folder: {types: [string]}
                      .folderMatch: &folderMatch
                        types: [array]
                        "[]": &folderMatch-2
                          types: [object]
                          .key: {types: [string], required: true}
                          .operator: {types: [string], values: [absent, exists, in, not-in], required: true}
                          .values:
                            types: [array]
                            "[]": {types: [string]}
                      .labels:
                        types: [object]
                        .*: {types: [string]}
                      .match: *folderMatch
                  .ports:
                    types: [array]
                    "[]":
                      types: [object]
                      .endPort: {types: [integer]}
                      .name: {types: [string]}
                      .port: {types: [integer]}
                      .protocol: {types: [string], values: [tcp, udp]}
              .ingress: *egress
            .onHeal: {types: [string], values: [best-score, keep-original, keep-replacement, longest-running]}
            .parameters: &parameters
              types: [object]
              .optional:
                types: [array]
                "[]": {types: [string]}
              .payload: {types: [string], values: [forbidden, optional, required]}
              .required:
                types: [array]
                "[]": {types: [string]}
            .preempt: {types: [boolean]}
            .priority: {types: [integer]}
            .reservation: &reservation
              types: [object]
              .cpu: {types: [integer]}
              .disk: {types: [integer]}
              .gpu: {types: [integer]}
              .memory: {types: [integer]}
              .ports:
                types: [array]
                "[]": {types: [integer]}
            .reserved: &reserved
              types: [array]
              "[]":
                types: [object]
                .cpu: {types: [integer]}
                .disk: {types: [integer]}
                .gpu: {types: [integer]}
                .job: {types: [string], required: true}
                .memory: {types: [integer]}
            .restart: &restart
              types: [object]
              .attempts: {types: [integer]}
              .delay: {types: [string]}
              .delayMax: {types: [string]}
              .window: {types: [string]}
            .run: &run
              types: [object]
              .job: {types: [string], required: true}
              .parameters:
                types: [object]
                .*: {types: [string]}
              .payload: {types: [string]}
            .schedule: &schedule-2
              types: [object]
              .after:
                types: [array]
                "[]": {types: [string]}
              .catchUp: {types: [string], values: [all, last, none]}
              .concurrency: {types: [string], values: [allow, forbid, replace]}
              .cron: {types: [string]}
              .every: {types: [string]}
              .startDeadline: {types: [string]}
              .timezone: {types: [string]}
              .when: {types: [string], values: [all-succeeded, any-failed, any-succeeded]}
            .services: &services
              types: [array]
              "[]":
                types: [object]
                .aliases:
                  types: [array]
                  "[]": {types: [string]}
                .evenUnhealthy: {types: [boolean]}
                .listen: {types: [integer]}
                .name: {types: [string], required: true}
                .nodePort: {types: [integer]}
                .port: {types: [string], required: true}
                .revisions:
                  types: [array]
                  "[]": {types: [string]}
                .routes:
                  types: [array]
                  "[]": &routes
                    types: [object]
                    .exact: {types: [boolean]}
                    .host: {types: [string]}
                    .maxBody: {types: [integer]}
                    .path: {types: [string]}
                    .port: {types: [integer]}
                    .protocol: {types: [string], values: [http1, http2]}
                    .stripPath: {types: [boolean]}
                    .timeout: {types: [string]}
                    .tls:
                      types: [object]
                      .acme: {types: [boolean]}
                      .allowHttp: {types: [boolean]}
                      .secret: {types: [string]}
                    .weight: {types: [integer]}
                .sessionAffinity: {types: [string], values: [client-ip]}
                .slot: {types: [integer]}
                .slotNames: {types: [string]}
                .tags:
                  types: [array]
                  "[]": {types: [string]}
                .weight: {types: [integer]}
            .singleton: {types: [boolean]}
            .slotAddresses: {types: [boolean]}
            .spread:
              types: [array]
              "[]":
                types: [object]
                .attribute: {types: [string], required: true}
            .tasks: &tasks
              types: [array]
              required: true
              "[]":
                types: [object]
                .afterStart:
                  types: [array]
                  "[]": {types: [string]}
                .artifacts:
                  types: [array]
                  "[]":
                    types: [object]
                    .destination: {types: [string]}
                    .mount:
                      types: [object]
                      .owner: {types: [string]}
                      .subPath: {types: [string]}
                    .sha256: {types: [string], required: true}
                    .source: {types: [string]}
                    .unpack: {types: [boolean]}
                .beforeStop:
                  types: [array]
                  "[]": {types: [string]}
                .checks:
                  types: [array]
                  "[]":
                    types: [object]
                    .body: {types: [string]}
                    .command:
                      types: [array]
                      "[]": {types: [string]}
                    .delay: {types: [string]}
                    .failures: {types: [integer]}
                    .for: {types: [string], values: [liveness, readiness, service, startup]}
                    .grace: {types: [string]}
                    .headers:
                      types: [object]
                      .*: {types: [string]}
                    .interval: {types: [string]}
                    .loopback: {types: [boolean]}
                    .method: {types: [string], values: [GET, HEAD, POST]}
                    .path: {types: [string]}
                    .port: {types: [string]}
                    .service: {types: [string]}
                    .status: {types: [integer, string]}
                    .timeout: {types: [string]}
                    .tls: {types: [boolean]}
                    .type: {types: [string], values: [command, grpc, http, image, tcp], required: true}
                .docker:
                  types: [object]
                  .archive: {types: [string]}
                  .args:
                    types: [array]
                    "[]": {types: [string]}
                  .capabilities:
                    types: [object]
                    .add:
                      types: [array]
                      "[]": {types: [string]}
                    .drop:
                      types: [array]
                      "[]": {types: [string]}
                  .credentials:
                    types: [object]
                    .password:
                      types: [object]
                      required: true
                      .secret: {types: [string], required: true}
                    .user: {types: [string], required: true}
                  .devices:
                    types: [array]
                    "[]":
                      types: [object]
                      .readOnly: {types: [boolean]}
                      .source: {types: [string], required: true}
                      .target: {types: [string]}
                  .directories:
                    types: [array]
                    "[]":
                      types: [object]
                      .files:
                        types: [array]
                        required: true
                        "[]":
                          types: [object]
                          .as: {types: [string]}
                          .key: {types: [string]}
                          .mode: {types: [integer]}
                          .optional: {types: [boolean]}
                          .secret: {types: [string]}
                          .text: {types: [string]}
                          .variable: {types: [string]}
                      .group: {types: [integer]}
                      .subPath: {types: [string]}
                      .target: {types: [string], required: true}
                      .user: {types: [integer]}
                  .directory: {types: [string]}
                  .entrypoint:
                    types: [array]
                    "[]": {types: [string]}
                  .envFrom:
                    types: [array]
                    "[]":
                      types: [object]
                      .as: {types: [string]}
                      .key: {types: [string]}
                      .optional: {types: [boolean]}
                      .prefix: {types: [string]}
                      .secret: {types: [string]}
                      .variable: {types: [string]}
                  .expand: {types: [boolean]}
                  .fresh: {types: [boolean]}
                  .groups:
                    types: [array]
                    "[]": {types: [string]}
                  .hasAddress: {types: [boolean]}
                  .hostname: {types: [string]}
                  .hosts:
                    types: [array]
                    "[]":
                      types: [object]
                      .address: {types: [string], required: true}
                      .name: {types: [string], required: true}
                  .image: {types: [string], required: true}
                  .limits:
                    types: [object]
                    .cpu: {types: [integer]}
                    .memory: {types: [integer]}
                  .logMounts:
                    types: [array]
                    "[]":
                      types: [object]
                      .source: {types: [string], values: [containers, pods], required: true}
                      .target: {types: [string], required: true}
                  .logins:
                    types: [array]
                    "[]": {types: [string]}
                  .logs:
                    types: [object]
                    .driver: {types: [string]}
                    .files: {types: [integer]}
                    .options:
                      types: [object]
                      .*: {types: [string]}
                    .size: {types: [integer]}
                  .loopback:
                    types: [object]
                    .ports:
                      types: [array]
                      "[]": {types: [integer]}
                    .upstreams:
                      types: [array]
                      "[]":
                        types: [object]
                        .port: {types: [integer], required: true}
                        .to: {types: [string], required: true}
                  .mounts:
                    types: [array]
                    "[]":
                      types: [object]
                      .create: {types: [boolean]}
                      .readOnly: {types: [boolean]}
                      .source: {types: [string], required: true}
                      .target: {types: [string], required: true}
                      .volume:
                        types: [object]
                        .driver: {types: [string]}
                        .options:
                          types: [object]
                          .*: {types: [string]}
                  .network: {types: [string], values: [bridge, group, host, none]}
                  .noNewPrivileges: {types: [boolean]}
                  .nonRoot: {types: [boolean]}
                  .privileged: {types: [boolean]}
                  .pull: {types: [string], values: [always, missing, never, possible]}
                  .readOnly: {types: [boolean]}
                  .sharesProcesses: {types: [boolean]}
                  .shmSize: {types: [integer]}
                  .stdin: {types: [string], values: [once, open]}
                  .sysctls:
                    types: [object]
                    .*: {types: [string]}
                  .tmpfs:
                    types: [array]
                    "[]":
                      types: [object]
                      .noExec: {types: [boolean]}
                      .size: {types: [integer]}
                      .target: {types: [string], required: true}
                  .tty: {types: [boolean]}
                  .ulimits:
                    types: [object]
                    .*:
                      types: [integer, object]
                      .hard: {types: [integer], required: true}
                      .soft: {types: [integer], required: true}
                  .user: {types: [string]}
                  .volumes:
                    types: [array]
                    "[]":
                      types: [object]
                      .fromImage: {types: [boolean]}
                      .name: {types: [string], required: true}
                      .readOnly: {types: [boolean]}
                      .subPath: {types: [string]}
                      .target: {types: [string], required: true}
                .env:
                  types: [object]
                  .*:
                    types: [boolean, number, object, string]
                    .secret: {types: [string], required: true}
                .files:
                  types: [array]
                  "[]":
                    types: [object]
                    .env: {types: [boolean]}
                    .executable: {types: [boolean]}
                    .onChange: {types: [string], values: [nothing, restart, signal]}
                    .path: {types: [string], required: true}
                    .signal: {types: [string], values: [SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2]}
                    .template: {types: [boolean]}
                    .text: {types: [string], required: true}
                .limits:
                  types: [object]
                  .cpu: {types: [integer]}
                  .memory: {types: [integer]}
                .mayFinish: {types: [boolean]}
                .name: {types: [string], required: true}
                .ports:
                  types: [array]
                  "[]":
                    types: [object]
                    .bind: {types: [string]}
                    .container: {types: [integer]}
                    .host: {types: [integer]}
                    .name: {types: [string], required: true}
                    .protocol: {types: [string], values: [tcp, udp]}
                    .public: {types: [boolean]}
                    .stable: {types: [boolean]}
                .process:
                  types: [object]
                  .command:
                    types: [array]
                    required: true
                    "[]": {types: [string]}
                  .directory: {types: [string]}
                  .ownAddress: {types: [boolean]}
                  .user: {types: [string]}
                .resources:
                  types: [object]
                  .cores: {types: [integer]}
                  .cpu: {types: [integer]}
                  .devices:
                    types: [object]
                    .*: {types: [integer]}
                  .disk: {types: [integer]}
                  .gpu: {types: [integer]}
                  .gpuShare: {types: [integer]}
                  .latency: {types: [string], values: [sensitive, tolerant]}
                  .memory: {types: [integer]}
                .revision: {types: [string]}
                .role: {types: [string], values: [init, last, main, prepare, sidecar]}
                .startsFirst: {types: [boolean]}
                .stopDelay: {types: [string]}
                .stopGrace: {types: [string]}
                .stopSignal: {types: [string], values: [SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2]}
                .stopSignalTo: {types: [string], values: [all, main]}
                .withoutEnv:
                  types: [array]
                  "[]": {types: [string], values: [own, services, token]}
            .type: {types: [string], values: [batch, service, system]}
            .update: &update
              types: [object]
              .autoPromote: {types: [boolean]}
              .autoRevert: {types: [boolean]}
              .canary: {types: [integer]}
              .healthyDeadline: {types: [string]}
              .keepsTrying: {types: [boolean]}
              .manual: {types: [boolean]}
              .minHealthy: {types: [integer, string]}
              .minHealthyTime: {types: [string]}
              .order: {types: [string], values: [start-first, stop-all-first, stop-first]}
              .parallel: {types: [integer]}
              .partition: {types: [integer]}
              .progressDeadline: {types: [string]}
              .rebalance: {types: [boolean]}
            .volumes: &volumes
              types: [array]
              "[]":
                types: [object]
                .copies: {types: [integer]}
                .directories:
                  types: [array]
                  "[]": {types: [string]}
                .every: {types: [string]}
                .from: {types: [string]}
                .isReserved: {types: [boolean]}
                .keep: {types: [string], values: [memory, node, none, slot]}
                .name: {types: [string], required: true}
                .onLost: {types: [string], values: [copy, new, wait]}
                .path: {types: [string]}
                .sharedAs: {types: [string]}
                .size: {types: [integer], required: true}
                .snapshot:
                  types: [array]
                  "[]": {types: [string]}
          .state: &state {types: [string], values: [cancelled, complete, degraded, failed, paused, pending, ready, running, scheduled, skipped], required: true}
          .trouble: {types: [string]}
          .troubled: {types: [integer], required: true}
          .type: {types: [string], values: [batch, service, system], required: true}
          .version: {types: [string], required: true}
          .waiting: {types: [integer], required: true}
  answer default: *DELETE-v1-artifacts
  query brief: {types: [boolean]}
  query cursor: {types: [string], minLength: 1, maxLength: 256}
  query folder: {types: [string], minLength: 1, maxLength: 128}
  query limit: {types: [integer], min: 1, max: 10000}
  query node: {types: [string], minLength: 1, maxLength: 256}
  query state: {types: [string], values: [cancelled, complete, degraded, failed, paused, pending, ready, running, scheduled, skipped]}
  query type: {types: [string], values: [batch, service, system]}
GET /v1/jobs/*:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .autoscale:
        types: [object]
        .max: {types: [integer], required: true}
        .min: {types: [integer], required: true}
      .awaits:
        types: [array]
        "[]": {types: [string]}
      .cause: *cause
      .checked: {types: [boolean], required: true}
      .comingUp: {types: [integer], required: true}
      .complete: {types: [integer], required: true}
      .count: {types: [integer], required: true}
      .deployment: *items-5
      .failed: {types: [integer], required: true}
      .healthy: {types: [integer], required: true}
      .id: {types: [string], required: true}
      .images:
        types: [object]
        .*: {types: [string]}
      .labels:
        types: [object]
        required: true
        .*: {types: [string]}
      .live: {types: [integer], required: true}
      .mixedImages: {types: [string]}
      .priority: {types: [integer], required: true}
      .proven: {types: [integer], required: true}
      .quarantine: *quarantine
      .reason: {types: [string]}
      .resources: *resources
      .runOf: {types: [string]}
      .running: {types: [integer], required: true}
      .schedule: *schedule
      .services:
        types: [array]
        required: true
        "[]": {types: [string]}
      .spec: &spec
        types: [object]
        required: true
        .affinities: *affinities
        .after: *after
        .autoscale: *autoscale
        .batch:
          types: [object]
          .deadline: {types: [string]}
          .keep: {types: [string]}
          .parallelism: {types: [integer]}
        .constraints: *constraints
        .count: {types: [integer]}
        .firstStart: {types: [string], values: [slot-0-first, together]}
        .fixedCount: {types: [string]}
        .id: {types: [string], required: true}
        .labels:
          types: [object]
          .*: {types: [string]}
        .lostAfter: {types: [string]}
        .needs:
          types: [array]
          "[]": {types: [string]}
        .network: *network
        .onHeal: {types: [string], values: [best-score, keep-original, keep-replacement, longest-running]}
        .parameters: *parameters
        .preempt: {types: [boolean]}
        .priority: {types: [integer]}
        .reservation: *reservation
        .reserved: *reserved
        .restart: *restart
        .run: *run
        .schedule: *schedule-2
        .services: *services
        .singleton: {types: [boolean]}
        .slotAddresses: {types: [boolean]}
        .spread:
          types: [array]
          "[]":
            types: [object]
            .attribute: {types: [string], required: true}
        .tasks: *tasks
        .type: {types: [string], values: [batch, service, system]}
        .update: *update
        .volumes: *volumes
      .state: *state
      .trouble: {types: [string]}
      .troubled: {types: [integer], required: true}
      .type: {types: [string], values: [batch, service, system], required: true}
      .version: {types: [string], required: true}
      .waiting: {types: [integer], required: true}
  answer 404: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query quorum: {types: [boolean]}
GET /v1/jobs/*/allocations:
  answer 200: *GET-v1-allocations
  answer 404: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query cursor: {types: [string], minLength: 1, maxLength: 256}
  query limit: {types: [integer], min: 1, max: 10000}
  query node: {types: [string], minLength: 1, maxLength: 256}
  query state: {types: [string], values: [complete, failed, lost, pending, running, starting, stopping]}
GET /v1/jobs/*/autoscale:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .count: {types: [integer], required: true}
      .job: {types: [string], required: true}
      .last:
        types: [object]
        .at: {types: [integer], required: true}
        .node: {types: [string], required: true}
        .reason: {types: [string], required: true}
      .max: {types: [integer], required: true}
      .min: {types: [integer], required: true}
      .readings:
        types: [array]
        required: true
        "[]":
          types: [object]
          .metric: {types: [string], values: [concurrency, cpu, memory, query, queue, requests], required: true}
          .target: {types: [integer], required: true}
          .text: {types: [string], required: true}
          .trouble: {types: [string]}
          .value: {types: [number]}
      .scheduled: {types: [boolean], required: true}
      .wanted: {types: [integer]}
  answer 404: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
GET /v1/jobs/*/deployments:
  answer 200: *GET-v1-deployments
  answer 404: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
GET /v1/jobs/*/file:
  answer 200:
    flow: output
    application/yaml: {}
  answer 404: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query count: {types: [integer], min: 0, max: 10000}
  query cpu: {types: [integer], min: 1, max: 1000000}
  query memory: {types: [integer], min: 1, max: 16777216}
  query task: {types: [string], minLength: 1, maxLength: 256}
  query version: {types: [string], minLength: 1, maxLength: 256}
GET /v1/jobs/*/history:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .cursor: {types: [string]}
      .items:
        types: [array]
        required: true
        "[]":
          types: [object]
          .at: {types: [integer], required: true}
          .deleted: {types: [boolean], required: true}
          .field: {types: [string], values: [count, spec], required: true}
          .node: {types: [string], required: true}
          .nodeId: {types: [string], required: true}
          .outcome: {types: [string], values: [current, lost, replaced], required: true}
          .value: {required: true}
          .version: {types: [string], required: true}
  answer 404: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
GET /v1/jobs/*/logs:
  answer 200: *GET-v1-allocations-logs
  answer 404: *DELETE-v1-artifacts
  answer 502: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer 504: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query follow: {types: [boolean]}
  query format: {types: [string], values: [json, text]}
  query since: {types: [string], minLength: 2, maxLength: 64}
  query slot: {types: [integer], min: 0, max: 999999999}
  query stream: {types: [string], values: [both, stderr, stdout]}
  query tail: {types: [integer], min: 0, max: 1000000}
  query task: {types: [string], minLength: 1, maxLength: 256}
  query timestamps: {types: [boolean]}
GET /v1/jobs/*/runs:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .cursor: {types: [string]}
      .items:
        types: [array]
        required: true
        "[]": *last
  answer 404: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query cursor: {types: [string], minLength: 1, maxLength: 256}
  query limit: {types: [integer], min: 1, max: 10000}
GET /v1/jobs/*/why:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .cause: *cause
      .isolatedUntil: {types: [integer]}
      .job: {types: [string], required: true}
      .note: {types: [string]}
      .slots:
        types: [array]
        required: true
        "[]":
          types: [object]
          .candidates:
            types: [array]
            required: true
            "[]":
              types: [object]
              .cause: *cause
              .node: {types: [string], required: true}
              .nodeId: {types: [string], required: true}
              .refusal: {types: [string]}
              .score: {types: [number]}
              .trouble: {types: [string]}
          .cause: *cause
          .node: {types: [string]}
          .nodeId: {types: [string]}
          .reason: {types: [string]}
          .slot: {types: [integer], required: true}
          .state: {types: [string], values: [backing-off, complete, failed, placed, placing, queued, waiting], required: true}
          .until: {types: [integer]}
      .steward:
        types: ["null", object]
        required: true
        .node: {types: [string], required: true}
        .nodeId: {types: [string], required: true}
  answer 404: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query slot: {types: [integer], min: 0, max: 10000}
GET /v1/join-tokens:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .cursor: {types: [string]}
      .items:
        types: [array]
        required: true
        "[]":
          types: [object]
          .admitted:
            types: [array]
            required: true
            "[]": {types: [string]}
          .expiresAt: {types: [integer], required: true}
          .id: {types: [string], required: true}
          .state: {types: [string], values: [expired, key-replaced, revoked, used-up, valid], required: true}
          .uses: {types: [integer], required: true}
  answer default: *DELETE-v1-artifacts
  query cursor: {types: [string], minLength: 1, maxLength: 256}
  query limit: {types: [integer], min: 1, max: 10000}
GET /v1/keyring:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .absent:
        types: [array]
        required: true
        "[]": {types: [string]}
      .cluster: {types: [string], required: true}
      .graceUntil: {types: [integer]}
      .isLocked: {types: [boolean], required: true}
      .key: {types: [string], required: true}
      .rotationsLeft: {types: [integer], required: true}
      .unfinished:
        types: [array]
        required: true
        "[]": {types: [string]}
      .unsaved:
        types: [array]
        required: true
        "[]": {types: [string]}
  answer default: *DELETE-v1-artifacts
GET /v1/login:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .issuer: {types: ["null", string], required: true}
  answer default: *DELETE-v1-artifacts
GET /v1/mesh:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .cidr: {types: [string], required: true}
      .instances:
        types: [object]
        required: true
        .mesh: {types: [integer], required: true}
        .outdated: {types: [integer], required: true}
        .plain: {types: [integer], required: true}
        .starting: {types: [integer], required: true}
      .mtu: {types: [integer], required: true}
      .nodes:
        types: [array]
        required: true
        "[]":
          types: [object]
          .address: {types: ["null", string], required: true}
          .awaited: {types: [boolean], required: true}
          .block: {types: ["null", string], required: true}
          .id: {types: [string], required: true}
          .lacks:
            types: [array]
            required: true
            "[]": {types: [string]}
          .name: {types: [string], required: true}
          .state: {types: [string], values: [down, full, off, starting, unable, up], required: true}
          .trouble: {types: ["null", string], required: true}
      .on: {types: [boolean], required: true}
      .outdatedJobs:
        types: [array]
        required: true
        "[]": {types: [string]}
      .state: {types: [string], values: [off, on, rolling, starting, stopping], required: true}
      .tunnel: {types: [string], values: [none, wireguard], required: true}
  answer default: *DELETE-v1-artifacts
GET /v1/mesh/paths:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .paths:
        types: [array]
        required: true
        "[]":
          types: [object]
          .endpoint: {types: [string]}
          .isMtuFaulty: {types: [boolean]}
          .kind: {types: [string], values: [direct, idle, none, relayed], required: true}
          .latencyMs: {types: [number]}
          .node: {types: [string], required: true}
          .via: {types: [string]}
  answer default: *DELETE-v1-artifacts
  query probe: {types: [boolean]}
GET /v1/network:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .answered: {types: [integer], required: true}
      .nodes:
        types: [array]
        required: true
        "[]":
          types: [object]
          .alive: {types: [boolean], required: true}
          .id: {types: [string], required: true}
          .name: {types: [string], required: true}
          .relays:
            types: [array]
            "[]": {types: [string]}
          .site: {types: [string]}
      .paths: &paths
        types: [array]
        required: true
        "[]":
          types: [object]
          .agent:
            types: [object]
            required: true
            .isMtuFaulty: {types: [boolean]}
            .kind: {types: [string], values: [direct, idle, none, relayed], required: true}
            .latencyMs: {types: [number]}
            .via: {types: [string]}
          .from: {types: [string], required: true}
          .to: {types: [string], required: true}
          .tunnel:
            types: [object]
            .isMtuFaulty: {types: [boolean]}
            .kind: {types: [string], values: [direct, idle, none, relayed], required: true}
            .latencyMs: {types: [number]}
            .via: {types: [string]}
      .silent:
        types: [array]
        required: true
        "[]": {types: [string]}
  answer default: *DELETE-v1-artifacts
  query probe: {types: [boolean]}
GET /v1/network-policies:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .enforced: {types: [boolean], required: true}
      .isolated:
        types: [array]
        required: true
        "[]":
          types: [object]
          .allow:
            types: [array]
            required: true
            "[]": {types: [string]}
          .folder: {types: [string], required: true}
      .policies:
        types: [array]
        required: true
        "[]":
          types: [object]
          .folder: {types: [string], required: true}
          .name: {types: [string], required: true}
          .rules:
            types: [object]
            required: true
            .egress: *egress
            .ingress: *egress
            .match:
              types: [array]
              required: true
              "[]": *folderMatch-2
  answer default: *DELETE-v1-artifacts
GET /v1/network/paths:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .items: *paths
  answer default: *DELETE-v1-artifacts
  query probe: {types: [boolean]}
  query to:
    types: [array]
    "[]": {types: [string]}
GET /v1/nodes:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .cursor: {types: [string]}
      .items:
        types: [array]
        required: true
        "[]": &items-6
          types: [object]
          .address: {types: [string], required: true}
          .addresses:
            types: [array]
            required: true
            "[]": {types: [string]}
          .awayUntil: {types: [integer]}
          .bindAddress: {types: [string]}
          .capacity: *resources
          .clockAheadMs: {types: [integer]}
          .commit: {types: [string]}
          .committed: *resources
          .conditions: *conditions
          .cordoned: {types: [boolean], required: true}
          .drainUntil: {types: [integer]}
          .draining: {types: [boolean], required: true}
          .id: {types: [string], required: true}
          .incarnation: {types: [integer], required: true}
          .instances: {types: [integer], required: true}
          .keys:
            types: [array]
            required: true
            "[]": {types: [string]}
          .labels:
            types: [object]
            required: true
            .*: {types: [string]}
          .name: {types: [string], required: true}
          .platform: {types: [string]}
          .policy:
            types: [object]
            .*:
              types: [array]
              "[]": {types: [string]}
          .realCpu: {types: [integer]}
          .relays:
            types: [array]
            "[]": {types: [string]}
          .revoked: {types: [boolean]}
          .runtimes:
            types: [array]
            required: true
            "[]": {types: [string], values: [docker, process]}
          .state: {types: [string], values: [alive, down, left, suspect], required: true}
          .troubles:
            types: [array]
            required: true
            "[]": {types: [string]}
          .used: *resources
          .version: {types: [string], required: true}
          .votes: {types: [boolean]}
  answer default: *DELETE-v1-artifacts
  query cursor: {types: [string], minLength: 1, maxLength: 256}
  query limit: {types: [integer], min: 1, max: 10000}
  query state: {types: [string], values: [alive, down, left, suspect]}
GET /v1/nodes/*:
  answer 200:
    flow: output
    application/json: *items-6
  answer 404: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
GET /v1/nodes/*/metrics:
  answer 200:
    flow: output
    text/plain: {}
  answer 404: *DELETE-v1-artifacts
  answer 502: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
GET /v1/nodes/*/usage:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .samples:
        types: [array]
        required: true
        "[]":
          types: [object]
          .at: {types: [integer], required: true}
          .cpu: {types: [number], required: true}
          .memory: {types: [number], required: true}
      .stepMs: {types: [integer], required: true}
  answer 404: *DELETE-v1-artifacts
  answer 502: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer 504: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query since: {types: [string], minLength: 2, maxLength: 64}
GET /v1/nodes/*/watchers:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .cursor: {types: [string]}
      .items:
        types: [array]
        required: true
        "[]":
          types: [object]
          .deadInMs: {types: [integer]}
          .node: {types: [string], required: true}
          .nodeId: {types: [string], required: true}
          .silentMs: {types: [integer]}
          .state: {types: [string], values: [answers, silent, suspect]}
  answer 404: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
GET /v1/nodes/http_sd: &GET-v1-nodes-http_sd
  answer 200:
    flow: output
    application/json:
      types: [array]
      "[]":
        types: [object]
        .labels:
          types: [object]
          required: true
          .*: {types: [string]}
        .targets:
          types: [array]
          required: true
          "[]": {types: [string]}
  answer default: *DELETE-v1-artifacts
GET /v1/packages:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .cursor: {types: [string]}
      .items:
        types: [array]
        required: true
        "[]":
          types: [object]
          .description: {types: [string], required: true}
          .licence: {types: [string]}
          .options:
            types: [object]
            required: true
            .*:
              types: [object]
              .default: {required: true}
              .description: {types: [string], required: true}
              .fixed: {types: [string]}
              .max: {types: [integer]}
              .min: {types: [integer]}
              .needs: {types: [string]}
              .pattern: {types: [string]}
              .type: {types: [string], values: [boolean, integer, text], required: true}
          .package: {types: [string], required: true}
          .version: {types: [string], required: true}
  answer default: *DELETE-v1-artifacts
  query cursor: {types: [string], minLength: 1, maxLength: 256}
  query limit: {types: [integer], min: 1, max: 10000}
GET /v1/pools:
  answer 200: &GET-v1-pools
    flow: output
    application/json:
      types: [object]
      .dryRun: {types: [boolean], required: true}
      .pools:
        types: [array]
        required: true
        "[]":
          types: [object]
          .empty:
            types: [array]
            required: true
            "[]": {types: [string]}
          .jobs:
            types: [array]
            required: true
            "[]": {types: [string]}
          .max: {types: [integer], required: true}
          .min: {types: [integer], required: true}
          .missing: {types: [integer], required: true}
          .name: {types: [string], required: true}
          .nodes: {types: [integer], required: true}
      .steps:
        types: [array]
        required: true
        "[]":
          types: [object]
          .at: {types: [integer], required: true}
          .failure: {types: [string]}
          .text: {types: [string], required: true}
      .stuck:
        types: [array]
        required: true
        "[]":
          types: [object]
          .job: {types: [string], required: true}
          .reason: {types: [string], required: true}
          .slots: {types: [integer], required: true}
  answer default: *DELETE-v1-artifacts
GET /v1/quotas:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .items:
        types: [array]
        required: true
        "[]": &items-7
          types: [object]
          .borrowing: {types: [boolean], required: true}
          .folder: {types: [string], required: true}
          .limit: *limit
          .maxPriority: {types: [integer]}
          .share: *limit
          .used:
            types: [object]
            required: true
            .cpu: {types: [integer], required: true}
            .disk: {types: [integer], required: true}
            .gpu: {types: [number], required: true}
            .instances: {types: [integer], required: true}
            .memory: {types: [integer], required: true}
          .version: {types: [string], required: true}
          .weight: {types: [integer]}
      .preemption: {types: [boolean], required: true}
  answer default: *DELETE-v1-artifacts
GET /v1/quotas/*:
  answer 200:
    flow: output
    application/json: *items-7
  answer 404: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query quorum: {types: [boolean]}
GET /v1/rebalance:
  answer 200: *DELETE-v1-rebalance
  answer default: *DELETE-v1-artifacts
GET /v1/routes:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .cursor: {types: [string]}
      .items:
        types: [array]
        required: true
        "[]":
          types: [object]
          .certifiedUntil: {types: [integer]}
          .field: {types: [string], required: true}
          .healthy: {types: [integer], required: true}
          .kind: {types: [string], values: [ingress, job], required: true}
          .name: {types: [string], required: true}
          .place: {types: [string]}
          .problems:
            types: [array]
            required: true
            "[]": {types: [string]}
          .route: *routes
          .service: {types: [string]}
          .share: {types: [number], required: true}
  answer default: *DELETE-v1-artifacts
  query cursor: {types: [string], minLength: 1, maxLength: 256}
  query folder: {types: [string], minLength: 1, maxLength: 128}
  query limit: {types: [integer], min: 1, max: 10000}
GET /v1/routes/config:
  answer 200:
    flow: output
    text/plain: {}
  answer default: *DELETE-v1-artifacts
  query certificates: {types: [string]}
  query http: {types: [string]}
  query https: {types: [string]}
  query proxy: {types: [string], values: [caddy, haproxy, nginx, traefik]}
GET /v1/secrets:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .cursor: {types: [string]}
      .items:
        types: [array]
        required: true
        "[]": &items-8
          types: [object]
          .at: {types: [integer], required: true}
          .jobs:
            types: [array]
            required: true
            "[]": {types: [string]}
          .key: {types: [string], required: true}
          .name: {types: [string], required: true}
          .node: {types: [string], required: true}
          .nodeId: {types: [string], required: true}
          .standing: {types: [string], values: [current, former, next, unknown], required: true}
          .version: {types: [string], required: true}
  answer default: *DELETE-v1-artifacts
  query cursor: {types: [string], minLength: 1, maxLength: 256}
  query folder: {types: [string], minLength: 1, maxLength: 128}
  query limit: {types: [integer], min: 1, max: 10000}
GET /v1/secrets/*:
  answer 200:
    flow: output
    application/json: *items-8
  answer 404: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query quorum: {types: [boolean]}
GET /v1/services:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .cursor: {types: [string]}
      .items:
        types: [array]
        required: true
        "[]": &items-9
          types: [object]
          .address: {types: [string]}
          .dnsName: {types: [string]}
          .endpoints:
            types: [array]
            required: true
            "[]":
              types: [object]
              .allocation: {types: [string], required: true}
              .healthy: {types: [boolean], required: true}
              .host: {types: [string], required: true}
              .job: {types: [string], required: true}
              .listen: {types: [integer]}
              .node: {types: [string], required: true}
              .nodeId: {types: [string], required: true}
              .port: {types: [integer], required: true}
              .portName: {types: [string]}
              .protocol: {types: [string], values: [udp]}
              .standby: {types: [boolean]}
              .tags:
                types: [array]
                required: true
                "[]": {types: [string]}
              .weight: {types: [integer]}
          .name: {types: [string], required: true}
          .ports:
            types: [array]
            "[]": {types: [integer]}
          .source: {types: [string], values: [cache, dht, replica], required: true}
          .udpPorts:
            types: [array]
            "[]": {types: [integer]}
  answer default: *DELETE-v1-artifacts
  query cursor: {types: [string], minLength: 1, maxLength: 256}
  query folder: {types: [string], minLength: 1, maxLength: 128}
  query limit: {types: [integer], min: 1, max: 10000}
GET /v1/services/*:
  answer 200:
    flow: output
    application/json: *items-9
    text/event-stream: {}
  answer 404: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query watch: {types: [boolean]}
GET /v1/services/http_sd: *GET-v1-nodes-http_sd
GET /v1/settings:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .items:
        types: [array]
        required: true
        "[]":
          types: [object]
          .help: {types: [string], required: true}
          .name: {types: [string], required: true}
          .value: {types: [string], required: true}
  answer default: *DELETE-v1-artifacts
GET /v1/snapshot: *GET-openapi-json
GET /v1/stopped-jobs:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .cursor: {types: [string]}
      .items:
        types: [array]
        required: true
        "[]":
          types: [object]
          .count: {types: [integer], required: true}
          .id: {types: [string], required: true}
          .node: {types: [string], required: true}
          .nodeId: {types: [string], required: true}
          .stoppedAt: {types: [integer], required: true}
          .type: {types: [string], values: [batch, service, system], required: true}
          .version: {types: [string], required: true}
  answer default: *DELETE-v1-artifacts
  query cursor: {types: [string], minLength: 1, maxLength: 256}
  query limit: {types: [integer], min: 1, max: 10000}
GET /v1/stopped-jobs/*:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .count: {types: [integer], required: true}
      .id: {types: [string], required: true}
      .node: {types: [string], required: true}
      .nodeId: {types: [string], required: true}
      .spec: *spec
      .stoppedAt: {types: [integer], required: true}
      .type: {types: [string], values: [batch, service, system], required: true}
      .version: {types: [string], required: true}
  answer 404: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
GET /v1/tokens:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .cursor: {types: [string]}
      .items:
        types: [array]
        required: true
        "[]":
          types: [object]
          .expiresAt: {types: [integer], required: true}
          .folders:
            types: [array, "null"]
            required: true
            "[]": {types: [string]}
          .groups:
            types: [array]
            "[]": {types: [string]}
          .hostAccess: {types: [boolean], required: true}
          .id: {types: [string], required: true}
          .name: {types: [string], required: true}
          .parent: {types: [string]}
          .role: {types: [string], values: [admin, none, operate, read, submit], required: true}
          .state: {types: [string], values: [expired, revoked, valid], required: true}
          .user: {types: [string]}
  answer default: *DELETE-v1-artifacts
  query cursor: {types: [string], minLength: 1, maxLength: 256}
  query limit: {types: [integer], min: 1, max: 10000}
GET /v1/upgrade:
  answer 200: *DELETE-v1-upgrade
  answer default: *DELETE-v1-artifacts
GET /v1/usage:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .items:
        types: [array]
        required: true
        "[]":
          types: [object]
          .allocation: {types: [string], required: true}
          .asked:
            types: [object]
            required: true
            .cpu: {types: [number], required: true}
            .memory: {types: [number], required: true}
          .cpu: {types: [number], required: true}
          .job: {types: [string], required: true}
          .memory: {types: [number], required: true}
          .most: &most
            types: [object]
            .cpu: {types: [number], required: true}
            .memory: {types: [number], required: true}
            .since: {types: [integer], required: true}
          .node: {types: [string], required: true}
          .nodeId: {types: [string], required: true}
          .slot: {types: [integer], required: true}
          .tasks:
            types: [array]
            "[]":
              types: [object]
              .cpu: {types: [number], required: true}
              .memory: {types: [number], required: true}
              .most: *most
              .name: {types: [string], required: true}
      .missing: *missing
  answer 404: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query folder: {types: [string], minLength: 1, maxLength: 128}
  query job: {types: [string], minLength: 1, maxLength: 256}
  query node: {types: [string], minLength: 1, maxLength: 256}
  query since: {types: [string], minLength: 2, maxLength: 64}
GET /v1/variables:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .cursor: {types: [string]}
      .items:
        types: [array]
        required: true
        "[]": &items-10
          types: [object]
          .at: {types: [integer], required: true}
          .jobs:
            types: [array]
            required: true
            "[]": {types: [string]}
          .name: {types: [string], required: true}
          .node: {types: [string], required: true}
          .nodeId: {types: [string], required: true}
          .value: {types: [string], required: true}
          .version: {types: [string], required: true}
  answer default: *DELETE-v1-artifacts
  query cursor: {types: [string], minLength: 1, maxLength: 256}
  query folder: {types: [string], minLength: 1, maxLength: 128}
  query limit: {types: [integer], min: 1, max: 10000}
GET /v1/variables/*:
  answer 200:
    flow: output
    application/json: *items-10
  answer 404: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query quorum: {types: [boolean]}
GET /v1/volumes:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .cursor: {types: [string]}
      .items:
        types: [array]
        required: true
        "[]":
          types: [object]
          .allocation: {types: ["null", string], required: true}
          .archives:
            types: [array]
            required: true
            "[]": {types: [string]}
          .copiedAt: {types: [integer, "null"], required: true}
          .copyFailure: {types: ["null", string], required: true}
          .follows:
            types: ["null", object]
            required: true
            .at: {types: [integer], required: true}
            .copiedAt: {types: [integer, "null"], required: true}
            .node: {types: [string], required: true}
            .volume: {types: [string], required: true}
          .id: {types: [string], required: true}
          .isNodeHere: {types: [boolean], required: true}
          .isOfNode: {types: [boolean], required: true}
          .job: {types: [string], required: true}
          .moveFailure: {types: ["null", string], required: true}
          .movesTo: {types: ["null", string], required: true}
          .name: {types: [string], required: true}
          .node: {types: [string], required: true}
          .nodeId: {types: [string], required: true}
          .ports:
            types: [object]
            required: true
            .*: {types: [integer]}
          .size: {types: [integer], required: true}
          .slot: {types: [integer], required: true}
          .state: {types: [string], values: [deleted, free, in-use, left-behind, moving], required: true}
          .used: {types: [integer], required: true}
  answer default: *DELETE-v1-artifacts
  query cursor: {types: [string], minLength: 1, maxLength: 256}
  query folder: {types: [string], minLength: 1, maxLength: 128}
  query job: {types: [string], minLength: 1, maxLength: 256}
  query limit: {types: [integer], min: 1, max: 10000}
GET /v1/volumes/*/archive:
  answer 200:
    flow: output
    application/x-tar: {}
  answer 404: *DELETE-v1-artifacts
  answer 409: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer 502: *DELETE-v1-artifacts
  answer 507: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query force: {types: [boolean]}
GET /v1/whoami:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .folders:
        types: [array, "null"]
        required: true
        "[]": {types: [string]}
      .groups:
        types: [array]
        "[]": {types: [string]}
      .hostAccess: {types: [boolean], required: true}
      .id: {types: [string]}
      .name: {types: [string], required: true}
      .role: {types: [string], values: [admin, none, operate, read, submit], required: true}
      .user: {types: [string]}
  answer default: *DELETE-v1-artifacts
POST /v1/allocations/*/stop:
  answer 200: *DELETE-v1-backup-schedule
  answer 404: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query kill: {types: [boolean]}
POST /v1/artifacts/*/fetch:
  answer 200:
    flow: output
    application/octet-stream: {}
  answer 404: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer 502: *DELETE-v1-artifacts
  answer 507: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  request:
    required: true
    application/json: &POST-v1-artifacts-fetch
      types: [object]
      .asker: {types: [string], maxLength: 64}
      .effort: {types: [string], values: [anywhere, kept, source], required: true}
      .source: &source {types: [string], minLength: 1, maxLength: 2048, pattern: "^(https?:\\/\\/[^\\s]+|hdfs:\\/\\/[a-z0-9][a-z0-9.-]*(:8020)?(\\/[^\\s/]+)+|maven:[A-Za-z0-9_][A-Za-z0-9._+-]*(:[A-Za-z0-9_][A-Za-z0-9._+-]*){2,4}|pypi:[A-Za-z0-9_][A-Za-z0-9._+-]*==[A-Za-z0-9_][A-Za-z0-9._+!-]*|npm:(@[A-Za-z0-9_][A-Za-z0-9._+-]*\\/)?[A-Za-z0-9_][A-Za-z0-9._+-]*@[A-Za-z0-9_][A-Za-z0-9._+-]*|conda:[A-Za-z0-9_][A-Za-z0-9._+-]*\\/[A-Za-z0-9_][A-Za-z0-9._+-]*\\/[A-Za-z0-9_][A-Za-z0-9._+-]*)$"}
    application/x-yaml: *POST-v1-artifacts-fetch
    application/yaml: *POST-v1-artifacts-fetch
    text/x-yaml: *POST-v1-artifacts-fetch
    text/yaml: *POST-v1-artifacts-fetch
POST /v1/backups:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .id: {types: [string], required: true}
  answer 404: *DELETE-v1-artifacts
  answer 409: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
POST /v1/conflicts/*/restore:
  answer 200: *DELETE-v1-backup-schedule
  answer 404: *DELETE-v1-artifacts
  answer 409: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer 507: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query w: {types: [integer], min: 1, max: 9}
POST /v1/history/stored:
  answer 200:
    flow: output
    application/json: {types: [object]}
  answer default: *DELETE-v1-artifacts
  request:
    required: true
    application/json: &POST-v1-history-stored
      types: [object]
      .entries:
        types: [array]
        maxItems: 100
        required: true
        "[]":
          types: [object]
          .event:
            types: [object]
            required: true
            .at: {types: [integer], min: 0, max: 8640000000000000, required: true}
            .id: {types: [string], maxLength: 256, required: true}
            .job: {types: [string], maxLength: 256}
            .lines:
              types: [array]
              maxItems: 20
              "[]": {types: [string]}
            .node: {types: [string], maxLength: 256}
            .nodeId: {types: [string], maxLength: 256}
            .type: {types: [string], maxLength: 256, required: true}
          .key: {types: [string], maxLength: 256}
    application/x-yaml: *POST-v1-history-stored
    application/yaml: *POST-v1-history-stored
    text/x-yaml: *POST-v1-history-stored
    text/yaml: *POST-v1-history-stored
POST /v1/jobs:
  answer 200: *DELETE-v1-backup-schedule
  answer 201: *DELETE-v1-backup-schedule
  answer 400: *DELETE-v1-artifacts
  answer 409: *DELETE-v1-artifacts
  answer 413: *DELETE-v1-artifacts
  answer 415: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer 507: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  header If-Match: {types: [string]}
  query quorum: {types: [boolean]}
  query upsert: {types: [boolean]}
  query var:
    types: [array]
    "[]": {types: [string]}
  query w: {types: [integer], min: 1, max: 9}
  request: &POST-v1-jobs
    required: true
    application/json: &POST-v1-jobs-2
      types: [object]
      .affinities: &affinities-2
        types: [array]
        maxItems: 16
        default: "[]"
        "[]":
          types: [object]
          .attribute: {types: [string], minLength: 1, maxLength: 128, required: true}
          .value: {types: [string], maxLength: 256, required: true}
          .weight: {types: [integer], min: -100, max: 100, default: "50"}
      .after: &after-2
        types: [object]
        .jobs:
          types: [array]
          minItems: 1
          maxItems: 32
          required: true
          "[]": {types: [string], minLength: 1, maxLength: 128, pattern: "^[a-z0-9]([a-z0-9./-]*[a-z0-9])?$"}
        .when: {types: [string], values: [all-succeeded, any-failed, any-succeeded], default: '"all-succeeded"'}
      .autoscale: &autoscale-2
        types: [object]
        .concurrency: {types: [integer], min: 1, max: 100000000}
        .cooldown: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$"}
        .cpu: {types: [integer], min: 1, max: 100000}
        .max: {types: [integer], min: 1, max: 10000, required: true}
        .memory: {types: [integer], min: 1, max: 100000}
        .min: {types: [integer], min: 0, max: 10000, required: true}
        .query:
          types: [object]
          .password: &password
            types: [object]
            .secret: {types: [string], minLength: 1, maxLength: 128, pattern: "^[a-z0-9]([a-z0-9./-]*[a-z0-9])?$", required: true}
          .port: {types: [string], minLength: 1, maxLength: 63}
          .promql: {types: [string], minLength: 1, maxLength: 2048, required: true}
          .service: {types: [string], minLength: 1, maxLength: 128, pattern: "^[a-z0-9]([a-z0-9./-]*[a-z0-9])?$"}
          .target: {types: [integer], min: 1, max: 100000000, required: true}
          .url: {types: [string], maxLength: 512, pattern: "^(https?|redis):\\/\\/[^\\s@?#/]+(\\/[^\\s?#]*)?$"}
          .user: {types: [string], minLength: 1, maxLength: 256}
        .queue:
          types: [object]
          .field: {types: [string], minLength: 1, maxLength: 256}
          .list: {types: [string], minLength: 1, maxLength: 256}
          .password: *password
          .path: {types: [string], maxLength: 512, pattern: "^\\/[!-~]*$"}
          .port: {types: [string], minLength: 1, maxLength: 63}
          .service: {types: [string], minLength: 1, maxLength: 128, pattern: "^[a-z0-9]([a-z0-9./-]*[a-z0-9])?$"}
          .target: {types: [integer], min: 1, max: 100000000, required: true}
          .url: {types: [string], maxLength: 512, pattern: "^(https?|redis):\\/\\/[^\\s@?#/]+(\\/[^\\s?#]*)?$"}
          .user: {types: [string], minLength: 1, maxLength: 256}
        .requests: {types: [integer], min: 1, max: 100000000}
        .schedules:
          types: [array]
          maxItems: 16
          "[]":
            types: [object]
            .cron: {types: [string], minLength: 1, maxLength: 256, required: true}
            .for: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$", required: true}
            .max: {types: [integer], min: 1, max: 10000}
            .min: {types: [integer], min: 0, max: 10000}
            .timezone: {types: [string], minLength: 1, maxLength: 64}
        .upAfter: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$"}
        .wakeTimeout: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$"}
      .batch: &batch
        types: [object]
        .deadline: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$"}
        .keep: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$"}
        .parallelism: {types: [integer], min: 1, max: 10000}
      .constraints: &constraints-2
        types: [array]
        maxItems: 32
        default: "[]"
        "[]":
          types: [object]
          .attribute: {types: [string], minLength: 1, maxLength: 128, required: true}
          .operator: {types: [string], values: ["!=", =, cluster, group-by, like, max-per, unique, unlike], required: true}
          .value: {types: [string], maxLength: 256}
      .count: {types: [integer], min: 0, max: 10000, default: "1"}
      .firstStart: {types: [string], values: [slot-0-first, together]}
      .fixedCount: {types: [string], minLength: 1, maxLength: 256}
      .id: {types: [string], minLength: 1, maxLength: 128, pattern: "^[a-z0-9]([a-z0-9./-]*[a-z0-9])?$", required: true}
      .labels:
        types: [object]
        maxItems: 64
        default: "{}"
        .*: {types: [string], maxLength: 256}
      .lostAfter: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$", default: '"0s"'}
      .needs: &needs
        types: [array]
        minItems: 1
        maxItems: 32
        "[]": {types: [string], minLength: 1, maxLength: 128, pattern: "^[a-z0-9]([a-z0-9./-]*[a-z0-9])?$"}
      .network: &network-2
        types: [object]
        .egress: &egress-2
          types: [array]
          maxItems: 64
          "[]":
            types: [object]
            .peers:
              types: [array]
              minItems: 1
              maxItems: 64
              "[]":
                types: [object]
                .cidr: &cidr {types: [string], maxLength: 18, pattern: "^(25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)(\\.(25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)){3}\\/(3[0-2]|[12]?\\d)$"}
                .except:
                  types: [array]
                  maxItems: 32
                  "[]": *cidr
                .folder: {types: [string], minLength: 1, maxLength: 128}
                .folderMatch: &folderMatch-3
                  types: [array]
                  maxItems: 64
                  "[]":
                    types: [object]
                    .key: {types: [string], minLength: 1, maxLength: 317, required: true}
                    .operator: {types: [string], values: [absent, exists, in, not-in], required: true}
                    .values:
                      types: [array]
                      minItems: 1
                      maxItems: 64
                      "[]": {types: [string], maxLength: 256}
                .labels:
                  types: [object]
                  maxItems: 64
                  .*: {types: [string], maxLength: 256}
                .match: *folderMatch-3
            .ports:
              types: [array]
              minItems: 1
              maxItems: 64
              "[]":
                types: [object]
                .endPort: {types: [integer], min: 1, max: 65535}
                .name: {types: [string], minLength: 1, maxLength: 63, pattern: "^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$"}
                .port: {types: [integer], min: 1, max: 65535}
                .protocol: {types: [string], values: [tcp, udp]}
        .ingress: *egress-2
      .onHeal: &onHeal {types: [string], values: [best-score, keep-original, keep-replacement, longest-running], default: '"keep-original"'}
      .parameters: &parameters-2
        types: [object]
        .optional: &optional
          types: [array]
          maxItems: 64
          "[]": {types: [string], minLength: 1, maxLength: 63, pattern: "^[A-Za-z][A-Za-z0-9_-]*$"}
        .payload: {types: [string], values: [forbidden, optional, required]}
        .required: *optional
      .preempt: {types: [boolean]}
      .priority: {types: [integer], min: 0, max: 100, default: "50"}
      .reservation: &reservation-2
        types: [object]
        .cpu: {types: [integer], min: 0, max: 1000000, default: "0"}
        .disk: {types: [integer], min: 0, max: 1073741824, default: "0"}
        .gpu: {types: [integer], min: 0, max: 1024, default: "0"}
        .memory: {types: [integer], min: 0, max: 16777216, default: "0"}
        .ports:
          types: [array]
          maxItems: 1024
          "[]": {types: [integer], min: 1, max: 65535}
      .reserved: &reserved-2
        types: [array]
        maxItems: 32
        "[]":
          types: [object]
          .cpu: {types: [integer], min: 0, max: 1000000, default: "0"}
          .disk: {types: [integer], min: 0, max: 1073741824, default: "0"}
          .gpu: {types: [integer], min: 0, max: 1024, default: "0"}
          .job: {types: [string], minLength: 1, maxLength: 128, pattern: "^[a-z0-9]([a-z0-9./-]*[a-z0-9])?$", required: true}
          .memory: {types: [integer], min: 0, max: 16777216, default: "0"}
      .restart: &restart-2
        types: [object]
        .attempts: {types: [integer], min: 0, max: 1000, default: "3"}
        .delay: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$", default: '"1s"'}
        .delayMax: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$", default: '"1m"'}
        .window: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$", default: '"5m"'}
      .run: &run-2
        types: [object]
        .job: {types: [string], minLength: 1, maxLength: 128, pattern: "^[a-z0-9]([a-z0-9./-]*[a-z0-9])?$", required: true}
        .parameters:
          types: [object]
          maxItems: 128
          .*: {types: [string], maxLength: 4096}
        .payload: {types: [string], maxLength: 21848, pattern: "^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$"}
      .schedule: &schedule-3
        types: [object]
        .after: *needs
        .catchUp: {types: [string], values: [all, last, none]}
        .concurrency: {types: [string], values: [allow, forbid, replace]}
        .cron: {types: [string], minLength: 1, maxLength: 256}
        .every: {types: [string], minLength: 1, maxLength: 128}
        .startDeadline: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$"}
        .timezone: {types: [string], minLength: 1, maxLength: 64}
        .when: {types: [string], values: [all-succeeded, any-failed, any-succeeded]}
      .services: &services-2
        types: [array]
        maxItems: 32
        default: "[]"
        "[]":
          types: [object]
          .aliases:
            types: [array]
            maxItems: 16
            "[]": {types: [string], maxLength: 253, pattern: "^[a-z0-9_-]{1,63}(\\.[a-z0-9_-]{1,63})+$"}
          .evenUnhealthy: {types: [boolean]}
          .listen: {types: [integer], min: 1, max: 65535}
          .name: {types: [string], minLength: 1, maxLength: 63, pattern: "^[a-z0-9]([a-z0-9-]*[a-z0-9])?$", required: true}
          .nodePort: {types: [integer], min: 1024, max: 65535}
          .port: {types: [string], minLength: 1, maxLength: 63, pattern: "^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$", required: true}
          .revisions:
            types: [array]
            maxItems: 16
            "[]": {types: [string], maxLength: 256}
          .routes:
            types: [array]
            maxItems: 16
            "[]":
              types: [object]
              .exact: {types: [boolean]}
              .host: {types: [string], minLength: 1, maxLength: 253, pattern: "^(\\*\\.)?[a-z0-9]+((\\.|-+)[a-z0-9]+)*$"}
              .maxBody: {types: [integer], min: 1, max: 1048576}
              .path: {types: [string], minLength: 1, maxLength: 256, pattern: "^\\/$|^(\\/[\\w.~@:=-]+)+\\/?$"}
              .port: {types: [integer], min: 1024, max: 65535}
              .protocol: {types: [string], values: [http1, http2]}
              .stripPath: {types: [boolean]}
              .timeout: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$"}
              .tls:
                types: [object]
                .acme: {types: [boolean]}
                .allowHttp: {types: [boolean]}
                .secret: {types: [string], minLength: 1, maxLength: 128, pattern: "^[a-z0-9]([a-z0-9./-]*[a-z0-9])?$"}
              .weight: {types: [integer], min: 0, max: 100}
          .sessionAffinity: {types: [string], values: [client-ip]}
          .slot: {types: [integer], min: 0, max: 10000}
          .slotNames: {types: [string], minLength: 1, maxLength: 63, pattern: "^[a-z0-9-]+$"}
          .tags:
            types: [array]
            maxItems: 64
            default: "[]"
            "[]": {types: [string], minLength: 1, maxLength: 512}
          .weight: {types: [integer], min: 1, max: 65535}
      .singleton: {types: [boolean]}
      .slotAddresses: {types: [boolean]}
      .spread: &spread
        types: [array]
        maxItems: 4
        default: "[]"
        "[]":
          types: [object]
          .attribute: {types: [string], minLength: 1, maxLength: 128, required: true}
      .tasks: &tasks-2
        types: [array]
        minItems: 1
        maxItems: 64
        required: true
        "[]":
          types: [object]
          .afterStart:
            types: [array]
            minItems: 1
            maxItems: 64
            "[]": {types: [string], maxLength: 16384}
          .artifacts:
            types: [array]
            maxItems: 256
            "[]": &artifacts
              types: [object]
              .destination: {types: [string], minLength: 1, maxLength: 1024}
              .mount:
                types: [object]
                .owner: {types: [string], maxLength: 21, pattern: "^\\d{1,9}:\\d{1,9}$"}
                .subPath: {types: [string], minLength: 1, maxLength: 1024}
              .sha256: {types: [string], minLength: 64, maxLength: 64, pattern: "^[0-9a-f]{64}$", required: true}
              .source: *source
              .unpack: {types: [boolean]}
          .beforeStop:
            types: [array]
            minItems: 1
            maxItems: 64
            "[]": {types: [string], maxLength: 16384}
          .checks:
            types: [array]
            maxItems: 8
            default: "[]"
            "[]":
              types: [object]
              .body: {types: [string], minLength: 1, maxLength: 1024}
              .command:
                types: [array]
                minItems: 1
                maxItems: 64
                "[]": {types: [string], maxLength: 16384}
              .delay: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$"}
              .failures: {types: [integer], min: 1, max: 100, default: "3"}
              .for: {types: [string], values: [liveness, readiness, service, startup]}
              .grace: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$", default: '"30s"'}
              .headers:
                types: [object]
                maxItems: 32
                .*: {types: [string], maxLength: 1024, pattern: "^[ -~]*$"}
              .interval: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$", default: '"5s"'}
              .loopback: {types: [boolean]}
              .method: {types: [string], values: [GET, HEAD, POST]}
              .path: {types: [string], minLength: 1, maxLength: 2048, default: '"/"'}
              .port: {types: [string], minLength: 1, maxLength: 63, pattern: "^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$"}
              .service: {types: [string], maxLength: 255}
              .status: {types: [integer, string], min: 100, max: 599, maxLength: 7, pattern: "^[1-5][0-9]{2}-[1-5][0-9]{2}$"}
              .timeout: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$", default: '"2s"'}
              .tls: {types: [boolean]}
              .type: {types: [string], values: [command, grpc, http, image, tcp], required: true}
          .docker:
            types: [object]
            .archive: {types: [string], minLength: 64, maxLength: 64, pattern: "^[0-9a-f]{64}$"}
            .args:
              types: [array]
              maxItems: 256
              default: "[]"
              "[]": {types: [string], maxLength: 16384}
            .capabilities:
              types: [object]
              .add:
                types: [array]
                maxItems: 64
                "[]": {types: [string], minLength: 1, maxLength: 32}
              .drop:
                types: [array]
                maxItems: 64
                "[]": {types: [string], minLength: 1, maxLength: 32}
            .credentials:
              types: [object]
              .password:
                types: [object]
                required: true
                .secret: {types: [string], minLength: 1, maxLength: 128, pattern: "^[a-z0-9]([a-z0-9./-]*[a-z0-9])?$", required: true}
              .user: {types: [string], minLength: 1, maxLength: 256, required: true}
            .devices:
              types: [array]
              maxItems: 32
              "[]":
                types: [object]
                .readOnly: {types: [boolean], default: "false"}
                .source: {types: [string], minLength: 1, maxLength: 4096, pattern: ^\/, required: true}
                .target: {types: [string], minLength: 1, maxLength: 4096, pattern: ^\/}
            .directories:
              types: [array]
              maxItems: 32
              "[]":
                types: [object]
                .files:
                  types: [array]
                  maxItems: 64
                  required: true
                  "[]":
                    types: [object]
                    .as: {types: [string], minLength: 1, maxLength: 1024}
                    .key: {types: [string], minLength: 1, maxLength: 253}
                    .mode: {types: [integer], min: 0, max: 511}
                    .optional: {types: [boolean]}
                    .secret: {types: [string], minLength: 1, maxLength: 128, pattern: "^[a-z0-9]([a-z0-9./-]*[a-z0-9])?$"}
                    .text: {types: [string], maxLength: 16384}
                    .variable: {types: [string], minLength: 1, maxLength: 128, pattern: "^[a-z0-9]([a-z0-9./-]*[a-z0-9])?$"}
                .group: {types: [integer], min: 0, max: 2147483647}
                .subPath: {types: [string], minLength: 1, maxLength: 1024}
                .target: {types: [string], minLength: 1, maxLength: 4096, pattern: ^\/, required: true}
                .user: {types: [integer], min: 0, max: 2147483647}
            .directory: {types: [string], minLength: 1, maxLength: 4096, pattern: ^\/}
            .entrypoint:
              types: [array]
              maxItems: 64
              "[]": {types: [string], maxLength: 16384}
            .envFrom:
              types: [array]
              maxItems: 256
              "[]":
                types: [object]
                .as: {types: [string], minLength: 1, maxLength: 256, pattern: "^[A-Za-z_.-][A-Za-z0-9_.-]*$"}
                .key: {types: [string], minLength: 1, maxLength: 253}
                .optional: {types: [boolean]}
                .prefix: {types: [string], minLength: 1, maxLength: 256, pattern: "^[A-Za-z_.-][A-Za-z0-9_.-]*$"}
                .secret: {types: [string], minLength: 1, maxLength: 128, pattern: "^[a-z0-9]([a-z0-9./-]*[a-z0-9])?$"}
                .variable: {types: [string], minLength: 1, maxLength: 128, pattern: "^[a-z0-9]([a-z0-9./-]*[a-z0-9])?$"}
            .expand: {types: [boolean]}
            .fresh: {types: [boolean]}
            .groups:
              types: [array]
              maxItems: 64
              "[]": {types: [string], minLength: 1, maxLength: 64}
            .hasAddress: {types: [boolean]}
            .hostname: {types: [string], maxLength: 512}
            .hosts:
              types: [array]
              maxItems: 64
              "[]":
                types: [object]
                .address: {types: [string], minLength: 1, maxLength: 45, required: true}
                .name: {types: [string], minLength: 1, maxLength: 253, pattern: "^[\\w.-]+$", required: true}
            .image: {types: [string], minLength: 1, maxLength: 512, required: true}
            .limits: &limits
              types: [object]
              .cpu: {types: [integer], min: 0, max: 1000000}
              .memory: {types: [integer], min: 0, max: 16777216}
            .logMounts:
              types: [array]
              minItems: 1
              maxItems: 8
              "[]":
                types: [object]
                .source: {types: [string], values: [containers, pods], required: true}
                .target: {types: [string], minLength: 1, maxLength: 4096, pattern: ^\/, required: true}
            .logins:
              types: [array]
              maxItems: 8
              "[]": {types: [string], minLength: 1, maxLength: 128, pattern: "^[a-z0-9]([a-z0-9./-]*[a-z0-9])?$"}
            .logs:
              types: [object]
              .driver: {types: [string], minLength: 1, maxLength: 256}
              .files: {types: [integer], min: 1, max: 100}
              .options:
                types: [object]
                maxItems: 32
                .*: {types: [string], maxLength: 1024}
              .size: {types: [integer], min: 1, max: 1024}
            .loopback:
              types: [object]
              .ports:
                types: [array]
                maxItems: 32
                "[]": {types: [integer], min: 1, max: 65535}
              .upstreams:
                types: [array]
                maxItems: 64
                "[]":
                  types: [object]
                  .port: {types: [integer], min: 1, max: 65535, required: true}
                  .to: {types: [string], maxLength: 128, required: true}
            .mounts:
              types: [array]
              maxItems: 32
              default: "[]"
              "[]":
                types: [object]
                .create: {types: [boolean]}
                .readOnly: {types: [boolean], default: "false"}
                .source: {types: [string], minLength: 1, maxLength: 4096, required: true}
                .target: {types: [string], minLength: 1, maxLength: 4096, pattern: ^\/, required: true}
                .volume:
                  types: [object]
                  .driver: {types: [string], minLength: 1, maxLength: 256, pattern: "^(?!local:)\\w[\\w./:-]*$"}
                  .options:
                    types: [object]
                    maxItems: 32
                    .*: {types: [string], maxLength: 4096}
            .network: {types: [string], values: [bridge, group, host, none], default: '"bridge"'}
            .noNewPrivileges: {types: [boolean]}
            .nonRoot: {types: [boolean]}
            .privileged: {types: [boolean]}
            .pull: {types: [string], values: [always, missing, never, possible], default: '"missing"'}
            .readOnly: {types: [boolean], default: "false"}
            .sharesProcesses: {types: [boolean]}
            .shmSize: {types: [integer], min: 1, max: 16777216}
            .stdin: {types: [string], values: [once, open]}
            .sysctls:
              types: [object]
              maxItems: 32
              .*: {types: [string], maxLength: 256}
            .tmpfs:
              types: [array]
              maxItems: 32
              "[]":
                types: [object]
                .noExec: {types: [boolean]}
                .size: {types: [integer], min: 1, max: 16777216, default: "64"}
                .target: {types: [string], minLength: 1, maxLength: 4096, pattern: ^\/, required: true}
            .tty: {types: [boolean]}
            .ulimits:
              types: [object]
              maxItems: 15
              .*:
                types: [integer, object]
                min: -1
                .hard: {types: [integer], min: -1, required: true}
                .soft: {types: [integer], min: -1, required: true}
            .user: {types: [string], minLength: 1, maxLength: 64}
            .volumes:
              types: [array]
              maxItems: 32
              "[]":
                types: [object]
                .fromImage: {types: [boolean]}
                .name: {types: [string], minLength: 1, maxLength: 63, pattern: "^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$", required: true}
                .readOnly: {types: [boolean]}
                .subPath: {types: [string], minLength: 1, maxLength: 1024}
                .target: {types: [string], minLength: 1, maxLength: 4096, pattern: ^\/, required: true}
          .env:
            types: [object]
            maxItems: 256
            default: "{}"
            .*:
              types: [boolean, number, object, string]
              maxLength: 16384
              .secret: {types: [string], minLength: 1, maxLength: 128, pattern: "^[a-z0-9]([a-z0-9./-]*[a-z0-9])?$", required: true}
          .files:
            types: [array]
            maxItems: 32
            "[]":
              types: [object]
              .env: {types: [boolean]}
              .executable: {types: [boolean]}
              .onChange: {types: [string], values: [nothing, restart, signal]}
              .path: {types: [string], minLength: 1, maxLength: 1024, required: true}
              .signal: {types: [string], values: [SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2]}
              .template: {types: [boolean]}
              .text: {types: [string], maxLength: 16384, required: true}
          .limits: *limits
          .mayFinish: {types: [boolean]}
          .name: {types: [string], minLength: 1, maxLength: 63, pattern: "^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$", required: true}
          .ports:
            types: [array]
            maxItems: 32
            default: "[]"
            "[]":
              types: [object]
              .bind: {types: [string], maxLength: 128, pattern: "^(\\d{1,3}(\\.\\d{1,3}){3}|[0-9a-f]*:[0-9a-f:]+|\\{starling\\.label\\.[\\w./-]+\\})$"}
              .container: {types: [integer], min: 1, max: 65535}
              .host: {types: [integer], min: 1, max: 65535}
              .name: {types: [string], minLength: 1, maxLength: 63, pattern: "^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$", required: true}
              .protocol: {types: [string], values: [tcp, udp]}
              .public: {types: [boolean]}
              .stable: {types: [boolean]}
          .process:
            types: [object]
            .command:
              types: [array]
              minItems: 1
              maxItems: 256
              required: true
              "[]": {types: [string], maxLength: 16384}
            .directory: {types: [string], minLength: 1, maxLength: 4096}
            .ownAddress: {types: [boolean]}
            .user: {types: [string], minLength: 1, maxLength: 64}
          .resources:
            types: [object]
            .cores: {types: [integer], min: 1, max: 1000}
            .cpu: {types: [integer], min: 0, max: 1000000, default: "100"}
            .devices:
              types: [object]
              maxItems: 32
              .*: {types: [integer], min: 1, max: 1024}
            .disk: {types: [integer], min: 0, max: 1073741824, default: "0"}
            .gpu: {types: [integer], min: 0, max: 1024, default: "0"}
            .gpuShare: {types: [integer], min: 1, max: 999}
            .latency: {types: [string], values: [sensitive, tolerant]}
            .memory: {types: [integer], min: 0, max: 16777216, default: "64"}
          .revision: {types: [string], maxLength: 256}
          .role: {types: [string], values: [init, last, main, prepare, sidecar]}
          .startsFirst: {types: [boolean]}
          .stopDelay: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$"}
          .stopGrace: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$", default: '"10s"'}
          .stopSignal: {types: [string], values: [SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2]}
          .stopSignalTo: {types: [string], values: [all, main]}
          .withoutEnv:
            types: [array]
            maxItems: 3
            "[]": {types: [string], values: [own, services, token]}
      .type: {types: [string], values: [batch, service, system], default: '"service"'}
      .update: &update-2
        types: [object]
        .autoPromote: {types: [boolean]}
        .autoRevert: {types: [boolean]}
        .canary: {types: [integer], min: 0, max: 10000}
        .healthyDeadline: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$", default: '"5m"'}
        .keepsTrying: {types: [boolean]}
        .manual: {types: [boolean]}
        .minHealthy: {types: [integer, string], min: 0, max: 10000, maxLength: 4, pattern: "^(100|[1-9]?[0-9])%$"}
        .minHealthyTime: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$"}
        .order: {types: [string], values: [start-first, stop-all-first, stop-first], default: '"start-first"'}
        .parallel: {types: [integer], min: 1, max: 1000, default: "1"}
        .partition: {types: [integer], min: 0, max: 10000}
        .progressDeadline: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$"}
        .rebalance: {types: [boolean]}
      .volumes: &volumes-2
        types: [array]
        maxItems: 16
        "[]":
          types: [object]
          .copies: {types: [integer], min: 1, max: 2}
          .directories:
            types: [array]
            maxItems: 16
            "[]": {types: [string], minLength: 1, maxLength: 63, pattern: "^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$"}
          .every: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$"}
          .from: {types: [string], minLength: 1, maxLength: 128, pattern: "^[a-z0-9]([a-z0-9./-]*[a-z0-9])?$"}
          .isReserved: {types: [boolean]}
          .keep: {types: [string], values: [memory, node, none, slot]}
          .name: {types: [string], minLength: 1, maxLength: 63, pattern: "^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$", required: true}
          .onLost: {types: [string], values: [copy, new, wait]}
          .path: {types: [string], minLength: 1, maxLength: 4096, pattern: ^\/}
          .sharedAs: {types: [string], minLength: 1, maxLength: 128, pattern: "^[a-z0-9]([a-z0-9./-]*[a-z0-9])?$"}
          .size: {types: [integer], min: 0, max: 1073741824, required: true}
          .snapshot:
            types: [array]
            maxItems: 256
            "[]": {types: [string], minLength: 1, maxLength: 4096}
    application/x-yaml: *POST-v1-jobs-2
    application/yaml: *POST-v1-jobs-2
    text/x-yaml: *POST-v1-jobs-2
    text/yaml: *POST-v1-jobs-2
POST /v1/jobs/*/apply-advice:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .applied: *items
      .copies: {types: [integer], required: true}
      .id: {types: [string], required: true}
      .readToken: {types: [string]}
      .version: {types: ["null", string], required: true}
  answer 404: *DELETE-v1-artifacts
  answer 409: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer 502: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
POST /v1/jobs/*/cancel: &POST-v1-jobs-cancel
  answer 200: *DELETE-v1-backup-schedule
  answer 404: *DELETE-v1-artifacts
  answer 409: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  header If-Match: {types: [string]}
  query quorum: {types: [boolean]}
  query w: {types: [integer], min: 1, max: 9}
POST /v1/jobs/*/dispatch:
  answer 200: *DELETE-v1-backup-schedule
  answer 201: *DELETE-v1-backup-schedule
  answer 400: *DELETE-v1-artifacts
  answer 404: *DELETE-v1-artifacts
  answer 409: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query w: {types: [integer], min: 1, max: 9}
  request:
    required: true
    application/json: &POST-v1-jobs-dispatch
      types: [object]
      .idempotencyToken: {types: [string], minLength: 1, maxLength: 256}
      .parameters:
        types: [object]
        maxItems: 128
        .*: {types: [string], maxLength: 4096}
      .payload: {types: [string], maxLength: 21848, pattern: "^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$"}
    application/x-yaml: *POST-v1-jobs-dispatch
    application/yaml: *POST-v1-jobs-dispatch
    text/x-yaml: *POST-v1-jobs-dispatch
    text/yaml: *POST-v1-jobs-dispatch
POST /v1/jobs/*/pause: *POST-v1-jobs-cancel
POST /v1/jobs/*/plan: &POST-v1-jobs-plan
  answer 200:
    flow: output
    application/json:
      types: [object]
      .allocations:
        types: [object]
        required: true
        .added: {types: [integer], required: true}
        .changed: {types: [integer], required: true}
        .kept: {types: [integer], required: true}
        .removed: {types: [integer], required: true}
        .replaced: {types: [integer], required: true}
        .waiting: {types: [integer], required: true}
      .changes:
        types: [array]
        required: true
        "[]":
          types: [object]
          .from: {}
          .path: {types: [string], required: true}
          .to: {}
      .effect: {types: [string], values: [change, create, none], required: true}
      .endsPause: {types: [boolean], required: true}
      .job: {types: [string], required: true}
      .nextTimes:
        types: [array]
        "[]": {types: [integer]}
      .notes:
        types: [array]
        required: true
        "[]": {types: [string]}
      .replaces: {types: [boolean], required: true}
      .revision: {types: ["null", string], required: true}
      .slots:
        types: [array]
        required: true
        "[]":
          types: [object]
          .action: {types: [string], values: [change, ended, keep, replace, start, stop], required: true}
          .because: {types: [string]}
          .cause: *cause
          .fitsNowhere: {types: [boolean]}
          .node: {types: [string]}
          .nodeId: {types: [string]}
          .preempts:
            types: [array]
            "[]":
              types: [object]
              .allocation: {types: [string]}
              .because: {types: [string], values: [borrowed, priority], required: true}
              .job: {types: [string]}
              .slot: {types: [integer]}
          .slot: {types: [integer], required: true}
          .to: {types: [string]}
          .toId: {types: [string]}
          .waitsFor: {types: [string]}
      .takenBack: {types: [string]}
      .timezone: {types: [string]}
      .type: {types: [string], values: [batch, service, system], required: true}
      .version: {types: ["null", string], required: true}
  answer 400: *DELETE-v1-artifacts
  answer 409: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  header If-Match: {types: [string]}
  query var:
    types: [array]
    "[]": {types: [string]}
  request: *POST-v1-jobs
POST /v1/jobs/*/promote: *POST-v1-jobs-cancel
POST /v1/jobs/*/restart: *POST-v1-jobs-cancel
POST /v1/jobs/*/resume: *POST-v1-jobs-cancel
POST /v1/jobs/*/rollback:
  answer 200: *DELETE-v1-backup-schedule
  answer 400: *DELETE-v1-artifacts
  answer 404: *DELETE-v1-artifacts
  answer 409: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  header If-Match: {types: [string]}
  query quorum: {types: [boolean]}
  query w: {types: [integer], min: 1, max: 9}
  request:
    required: true
    application/json:
      types: [object]
      .version: {types: [string], minLength: 1, maxLength: 32}
    application/x-yaml:
      types: [object]
      .version: {types: [string], minLength: 1, maxLength: 32}
    application/yaml:
      types: [object]
      .version: {types: [string], minLength: 1, maxLength: 32}
    text/x-yaml:
      types: [object]
      .version: {types: [string], minLength: 1, maxLength: 32}
    text/yaml:
      types: [object]
      .version: {types: [string], minLength: 1, maxLength: 32}
POST /v1/jobs/*/scale:
  answer 200: *DELETE-v1-backup-schedule
  answer 400: *DELETE-v1-artifacts
  answer 404: *DELETE-v1-artifacts
  answer 409: *DELETE-v1-artifacts
  answer 413: *DELETE-v1-artifacts
  answer 415: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer 507: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  header If-Match: {types: [string]}
  query quorum: {types: [boolean]}
  query w: {types: [integer], min: 1, max: 9}
  request:
    required: true
    application/json:
      types: [object]
      .count: {types: [integer], min: 0, max: 10000, required: true}
    application/x-yaml:
      types: [object]
      .count: {types: [integer], min: 0, max: 10000, required: true}
    application/yaml:
      types: [object]
      .count: {types: [integer], min: 0, max: 10000, required: true}
    text/x-yaml:
      types: [object]
      .count: {types: [integer], min: 0, max: 10000, required: true}
    text/yaml:
      types: [object]
      .count: {types: [integer], min: 0, max: 10000, required: true}
POST /v1/join-tokens:
  answer 201:
    flow: output
    application/json:
      types: [object]
      .expiresAt: {types: [integer], required: true}
      .id: {types: [string], required: true}
      .isInstalled: {types: [boolean], required: true}
      .join:
        types: [array]
        required: true
        "[]": {types: [string]}
      .token: {types: [string], required: true}
      .uses: {types: [integer], required: true}
  answer 400: *DELETE-v1-artifacts
  answer 415: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer 507: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query w: {types: [integer], min: 1, max: 9}
  request:
    application/json: &POST-v1-join-tokens
      types: [object]
      .ttl: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$", default: '"1h"'}
      .uses: {types: [integer], min: 1, max: 1000, default: "1"}
    application/x-yaml: *POST-v1-join-tokens
    application/yaml: *POST-v1-join-tokens
    text/x-yaml: *POST-v1-join-tokens
    text/yaml: *POST-v1-join-tokens
POST /v1/keyring/rotate:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .certifiedByThem:
        types: [array]
        required: true
        "[]": {types: [string]}
      .revoked:
        types: [array]
        required: true
        "[]": {types: [string]}
      .status:
        types: [object]
        required: true
        .absent:
          types: [array]
          required: true
          "[]": {types: [string]}
        .cluster: {types: [string], required: true}
        .graceUntil: {types: [integer]}
        .isLocked: {types: [boolean], required: true}
        .key: {types: [string], required: true}
        .rotationsLeft: {types: [integer], required: true}
        .unfinished:
          types: [array]
          required: true
          "[]": {types: [string]}
        .unsaved:
          types: [array]
          required: true
          "[]": {types: [string]}
      .tokensOfThem:
        types: [array]
        required: true
        "[]": {types: [string]}
  answer 400: *DELETE-v1-artifacts
  answer 404: *DELETE-v1-artifacts
  answer 409: *DELETE-v1-artifacts
  answer 415: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer 507: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  request:
    application/json: &POST-v1-keyring-rotate
      types: [object]
      .grace: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$"}
      .revoke:
        types: [array]
        maxItems: 64
        "[]": {types: [string], maxLength: 16384}
    application/x-yaml: *POST-v1-keyring-rotate
    application/yaml: *POST-v1-keyring-rotate
    text/x-yaml: *POST-v1-keyring-rotate
    text/yaml: *POST-v1-keyring-rotate
POST /v1/login/browser:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .nonce: {types: [string], required: true}
      .state: {types: [string], required: true}
      .url: {types: [string], required: true}
      .verifier: {types: [string], required: true}
  answer 403: *DELETE-v1-artifacts
  answer 404: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer 429: *DELETE-v1-artifacts
  answer 502: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  request:
    required: true
    application/json:
      types: [object]
      .page: {types: [string], minLength: 1, maxLength: 8192, required: true}
    application/x-yaml:
      types: [object]
      .page: {types: [string], minLength: 1, maxLength: 8192, required: true}
    application/yaml:
      types: [object]
      .page: {types: [string], minLength: 1, maxLength: 8192, required: true}
    text/x-yaml:
      types: [object]
      .page: {types: [string], minLength: 1, maxLength: 8192, required: true}
    text/yaml:
      types: [object]
      .page: {types: [string], minLength: 1, maxLength: 8192, required: true}
POST /v1/login/browser/token:
  answer 200: &POST-v1-login-browser-token
    flow: output
    application/json:
      types: [object]
      .expiresAt: {types: [integer], required: true}
      .folders:
        types: [array, "null"]
        required: true
        "[]": {types: [string]}
      .groups:
        types: [array]
        "[]": {types: [string]}
      .hostAccess: {types: [boolean], required: true}
      .id: {types: [string], required: true}
      .name: {types: [string], required: true}
      .parent: {types: [string]}
      .role: {types: [string], values: [admin, none, operate, read, submit], required: true}
      .state: {types: [string], values: [expired, revoked, valid], required: true}
      .token: {types: [string], required: true}
      .user: {types: [string]}
  answer 403: *DELETE-v1-artifacts
  answer 404: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer 429: *DELETE-v1-artifacts
  answer 502: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  request:
    required: true
    application/json: &POST-v1-login-browser-token-2
      types: [object]
      .nonce: {types: [string], minLength: 1, maxLength: 8192, required: true}
      .role: {types: [string], values: [admin, none, operate, read, submit]}
      .state: {types: [string], minLength: 1, maxLength: 8192, required: true}
      .url: {types: [string], minLength: 1, maxLength: 8192, required: true}
      .verifier: {types: [string], minLength: 1, maxLength: 8192, required: true}
    application/x-yaml: *POST-v1-login-browser-token-2
    application/yaml: *POST-v1-login-browser-token-2
    text/x-yaml: *POST-v1-login-browser-token-2
    text/yaml: *POST-v1-login-browser-token-2
POST /v1/login/device:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .deviceCode: {types: [string], required: true}
      .everyMs: {types: [integer], required: true}
      .url: {types: [string], required: true}
      .userCode: {types: [string], required: true}
  answer 403: *DELETE-v1-artifacts
  answer 404: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer 429: *DELETE-v1-artifacts
  answer 502: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
POST /v1/login/device/token:
  answer 200: *POST-v1-login-browser-token
  answer 202:
    flow: output
    application/json:
      types: [object]
      .waiting: {types: [string], values: [authorization_pending, slow_down], required: true}
  answer 403: *DELETE-v1-artifacts
  answer 404: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer 429: *DELETE-v1-artifacts
  answer 502: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  request:
    required: true
    application/json: &POST-v1-login-device-token
      types: [object]
      .deviceCode: {types: [string], minLength: 1, maxLength: 8192, required: true}
      .hostAccess: {types: [boolean]}
      .role: {types: [string], values: [admin, none, operate, read, submit]}
    application/x-yaml: *POST-v1-login-device-token
    application/yaml: *POST-v1-login-device-token
    text/x-yaml: *POST-v1-login-device-token
    text/yaml: *POST-v1-login-device-token
POST /v1/needed-files:
  answer 200:
    flow: output
    application/json: {types: [object]}
  answer 422: *DELETE-v1-artifacts
  answer 502: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  request:
    required: true
    application/json: &POST-v1-needed-files
      types: [object]
      .artifacts:
        types: [array]
        maxItems: 16384
        required: true
        "[]": *artifacts
    application/x-yaml: *POST-v1-needed-files
    application/yaml: *POST-v1-needed-files
    text/x-yaml: *POST-v1-needed-files
    text/yaml: *POST-v1-needed-files
POST /v1/nodes/*/cordon:
  answer 200: *DELETE-v1-backup-schedule
  answer 404: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query w: {types: [integer], min: 1, max: 9}
  request:
    application/json:
      types: [object]
      .cordoned: {types: [boolean], default: "true"}
    application/x-yaml:
      types: [object]
      .cordoned: {types: [boolean], default: "true"}
    application/yaml:
      types: [object]
      .cordoned: {types: [boolean], default: "true"}
    text/x-yaml:
      types: [object]
      .cordoned: {types: [boolean], default: "true"}
    text/yaml:
      types: [object]
      .cordoned: {types: [boolean], default: "true"}
POST /v1/nodes/*/drain:
  answer 200: *DELETE-v1-backup-schedule
  answer 404: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query w: {types: [integer], min: 1, max: 9}
  request:
    application/json: &POST-v1-nodes-drain
      types: [object]
      .deadline: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$"}
      .draining: {types: [boolean], default: "true"}
      .moveVolumes: {types: [boolean], default: "false"}
    application/x-yaml: *POST-v1-nodes-drain
    application/yaml: *POST-v1-nodes-drain
    text/x-yaml: *POST-v1-nodes-drain
    text/yaml: *POST-v1-nodes-drain
POST /v1/nodes/*/forget:
  answer 200: *DELETE-v1-backup-schedule
  answer 404: *DELETE-v1-artifacts
  answer 409: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query w: {types: [integer], min: 1, max: 9}
POST /v1/nodes/*/images:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .command:
        types: [array]
        required: true
        "[]": {types: [string]}
      .env:
        types: [object]
        required: true
        .*: {types: [string]}
      .hasHealthcheck: {types: [boolean], required: true}
      .id: {types: [string], required: true}
      .isFromRegistry: {types: [boolean], required: true}
      .ports:
        types: [array]
        required: true
        "[]": {types: [string]}
      .volumes:
        types: [array]
        required: true
        "[]": {types: [string]}
  answer 400: *DELETE-v1-artifacts
  answer 404: *DELETE-v1-artifacts
  answer 502: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query image: {types: [string], minLength: 1, maxLength: 256}
  query pull: {types: [boolean]}
POST /v1/nodes/*/labels:
  answer 200: *DELETE-v1-backup-schedule
  answer 404: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query w: {types: [integer], min: 1, max: 9}
  request:
    required: true
    application/json:
      types: [object]
      maxItems: 64
      .*: {types: ["null", string], maxLength: 1024}
    application/x-yaml:
      types: [object]
      maxItems: 64
      .*: {types: ["null", string], maxLength: 1024}
    application/yaml:
      types: [object]
      maxItems: 64
      .*: {types: ["null", string], maxLength: 1024}
    text/x-yaml:
      types: [object]
      maxItems: 64
      .*: {types: ["null", string], maxLength: 1024}
    text/yaml:
      types: [object]
      maxItems: 64
      .*: {types: ["null", string], maxLength: 1024}
POST /v1/packages/*/plan:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .dropped:
        types: [array]
        required: true
        "[]": {types: [string]}
      .jobs:
        types: [array]
        required: true
        "[]": {}
      .ready: {types: [string]}
      .secrets:
        types: [array]
        required: true
        "[]": {types: [string]}
  answer 400: *DELETE-v1-artifacts
  answer 404: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  request:
    application/json: &POST-v1-packages-plan
      types: [object]
      .name: {types: [string], minLength: 1, maxLength: 200}
      .options:
        types: [object]
        maxItems: 64
        default: "{}"
        .*: {}
      .upgrade: {types: [boolean], default: "false"}
    application/x-yaml: *POST-v1-packages-plan
    application/yaml: *POST-v1-packages-plan
    text/x-yaml: *POST-v1-packages-plan
    text/yaml: *POST-v1-packages-plan
POST /v1/plan: *POST-v1-jobs-plan
POST /v1/pools/plan:
  answer 200: *GET-v1-pools
  answer 422: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  request:
    required: true
    application/json: &POST-v1-pools-plan
      types: [object]
      .addAfter: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$", default: '"15s"'}
      .bootTime: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$", default: '"5m"'}
      .dryRun: {types: [boolean], default: "false"}
      .hook:
        types: [array]
        minItems: 1
        maxItems: 32
        "[]": {types: [string], minLength: 1, maxLength: 4096}
      .pools:
        types: [array]
        minItems: 1
        maxItems: 16
        required: true
        "[]":
          types: [object]
          .cpu: {types: [integer], min: 1, max: 1000000, required: true}
          .devices:
            types: [object]
            maxItems: 32
            .*: {types: [integer], min: 0, max: 1024}
          .disk: {types: [integer], min: 0, max: 1073741824, default: "100000"}
          .gpu: {types: [integer], min: 0, max: 1024, default: "0"}
          .labels:
            types: [object]
            maxItems: 64
            default: "{}"
            .*: {types: [string], maxLength: 256}
          .max: {types: [integer], min: 0, max: 1000, required: true}
          .memory: {types: [integer], min: 1, max: 16777216, required: true}
          .min: {types: [integer], min: 0, max: 1000, default: "0"}
          .name: {types: [string], minLength: 1, maxLength: 63, pattern: "^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$", required: true}
          .runtimes:
            types: [array]
            minItems: 1
            maxItems: 2
            default: '["process","docker"]'
            "[]": {types: [string], values: [docker, process]}
      .removeAfter: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$", default: '"10m"'}
    application/x-yaml: *POST-v1-pools-plan
    application/yaml: *POST-v1-pools-plan
    text/x-yaml: *POST-v1-pools-plan
    text/yaml: *POST-v1-pools-plan
POST /v1/rebalance:
  answer 200: *DELETE-v1-rebalance
  answer 404: *DELETE-v1-artifacts
  answer 409: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  request:
    application/json: &POST-v1-rebalance
      types: [object]
      .jobs:
        types: [array]
        minItems: 1
        maxItems: 64
        "[]": {types: [string], minLength: 1, maxLength: 128}
      .maxMoves: {types: [integer], min: 1, max: 2000}
      .moveVolumes: {types: [boolean], default: "false"}
      .moves:
        types: [array]
        minItems: 1
        maxItems: 2000
        "[]":
          types: [object]
          .aim: {types: [string], values: [affinity, load, spread], default: '"load"'}
          .allocation: {types: [string], minLength: 1, maxLength: 144, required: true}
          .to: {types: [string], minLength: 1, maxLength: 256, required: true}
      .only:
        types: [array]
        minItems: 1
        maxItems: 3
        "[]": {types: [string], values: [affinity, load, spread]}
      .parallel: {types: [integer], min: 1, max: 100}
      .stopFirst: {types: [boolean], default: "false"}
      .tolerance: {types: [integer], min: 1, max: 100, default: "5"}
    application/x-yaml: *POST-v1-rebalance
    application/yaml: *POST-v1-rebalance
    text/x-yaml: *POST-v1-rebalance
    text/yaml: *POST-v1-rebalance
POST /v1/rebalance/plan:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .instances: {types: [integer], required: true}
      .isPartial: {types: [boolean], required: true}
      .load: {types: [integer], required: true}
      .moves:
        types: [array]
        required: true
        "[]":
          types: [object]
          .aim: {types: [string], values: [affinity, load, spread], required: true}
          .allocation: {types: [string], required: true}
          .from: {types: [string], required: true}
          .job: {types: [string], required: true}
          .slot: {types: [integer], required: true}
          .to: {types: [string], required: true}
          .toId: {types: [string], required: true}
      .nodes:
        types: [array]
        required: true
        "[]":
          types: [object]
          .after: {types: [integer], required: true}
          .before: {types: [integer], required: true}
          .name: {types: [string], required: true}
      .parallel: {types: [integer], required: true}
      .staying:
        types: [array]
        required: true
        "[]":
          types: [object]
          .instances: {types: [integer], required: true}
          .jobs:
            types: [array]
            required: true
            "[]": {types: [string]}
          .reason: {types: [string], required: true}
  answer 404: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  request:
    application/json: &POST-v1-rebalance-plan
      types: [object]
      .jobs:
        types: [array]
        minItems: 1
        maxItems: 64
        "[]": {types: [string], minLength: 1, maxLength: 128}
      .maxMoves: {types: [integer], min: 1, max: 2000}
      .moveVolumes: {types: [boolean], default: "false"}
      .only:
        types: [array]
        minItems: 1
        maxItems: 3
        "[]": {types: [string], values: [affinity, load, spread]}
      .parallel: {types: [integer], min: 1, max: 100}
      .stopFirst: {types: [boolean], default: "false"}
      .tolerance: {types: [integer], min: 1, max: 100, default: "5"}
    application/x-yaml: *POST-v1-rebalance-plan
    application/yaml: *POST-v1-rebalance-plan
    text/x-yaml: *POST-v1-rebalance-plan
    text/yaml: *POST-v1-rebalance-plan
POST /v1/restore:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .restored: {types: [boolean], required: true}
  answer 400: *DELETE-v1-artifacts
  answer 409: *DELETE-v1-artifacts
  answer 413: *DELETE-v1-artifacts
  answer 415: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer 507: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  request:
    required: true
    application/json: &POST-v1-restore
      types: [object]
      (kind=document):
        types: [object]
        .body:
          types: [object]
          required: true
          .key: {types: [string], minLength: 1, maxLength: 64}
          .text: {types: [string], maxLength: 61440, pattern: "^[ -~]*$", required: true}
        .kind: {types: [string], values: [document], required: true}
        .name: {types: [string], minLength: 1, maxLength: 247, pattern: "^[!-$&-~]+$", required: true}
      (kind=documentValue):
        types: [object]
        .kind: {types: [string], values: [documentValue], required: true}
        .name: {types: [string], minLength: 1, maxLength: 247, pattern: "^[!-$&-~]+$", required: true}
        .value: {types: [string], maxLength: 61440, required: true}
      (kind=isolation):
        types: [object]
        .isolation: {required: true}
        .kind: {types: [string], values: [isolation], required: true}
        .name: {types: [string], maxLength: 16384, required: true}
      (kind=job):
        types: [object]
        .document:
          types: [object]
          .key: {types: [string], minLength: 1, maxLength: 64}
          .text: {types: [string], maxLength: 61440, pattern: "^[ -~]*$", required: true}
        .isPaused: {types: [boolean], required: true}
        .kind: {types: [string], values: [job], required: true}
        .name: {types: [string], maxLength: 16384, required: true}
        .runsOnce: {types: [boolean], required: true}
        .spec: {required: true}
      (kind=mesh):
        types: [object]
        .cidr: {types: [string], maxLength: 16384, required: true}
        .kind: {types: [string], values: [mesh], required: true}
        .mtu: {types: [integer], min: 576, max: 9000, required: true}
        .name: {types: [string], values: [cluster], required: true}
        .tunnel: {types: [string], values: [none, wireguard], required: true}
      (kind=networkPolicy):
        types: [object]
        .kind: {types: [string], values: [networkPolicy], required: true}
        .name: {types: [string], maxLength: 16384, required: true}
        .policy: {required: true}
      (kind=preemption): *items-3
      (kind=quota):
        types: [object]
        .kind: {types: [string], values: [quota], required: true}
        .name: {types: [string], maxLength: 16384, required: true}
        .quota:
          types: [object]
          required: true
          .limit: &limit-2
            types: [object]
            .cpu: {types: [integer], min: 0, max: 1099511627776}
            .disk: {types: [integer], min: 0, max: 1099511627776}
            .gpu: {types: [integer], min: 0, max: 1099511627776}
            .instances: {types: [integer], min: 0, max: 1099511627776}
            .memory: {types: [integer], min: 0, max: 1099511627776}
          .maxPriority: {types: [integer], min: 0, max: 100}
          .share: &share
            types: [object]
            .cpu: {types: [integer], min: 0, max: 1099511627776}
            .disk: {types: [integer], min: 0, max: 1099511627776}
            .gpu: {types: [integer], min: 0, max: 1099511627776}
            .memory: {types: [integer], min: 0, max: 1099511627776}
          .weight: {types: [integer], min: 1, max: 1000}
      (kind=rebalancePolicy):
        types: [object]
        .kind: {types: [string], values: [rebalancePolicy], required: true}
        .name: {types: [string], values: [cluster], required: true}
        .policy:
          types: [object]
          required: true
          .every: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$", default: '"5m"'}
          .jobs:
            types: [array]
            minItems: 1
            maxItems: 64
            "[]": {types: [string], minLength: 1, maxLength: 128}
          .maxMoves: {types: [integer], min: 1, max: 2000, default: "50"}
          .moveVolumes: {types: [boolean], default: "false"}
          .only:
            types: [array]
            minItems: 1
            maxItems: 3
            "[]": {types: [string], values: [affinity, load, spread]}
          .parallel: {types: [integer], min: 1, max: 100}
          .stopFirst: {types: [boolean], default: "false"}
          .tolerance: {types: [integer], min: 1, max: 100, default: "5"}
      (kind=secret):
        types: [object]
        .kind: {types: [string], values: [secret], required: true}
        .name: {types: [string], maxLength: 16384, required: true}
        .sealed:
          types: [object]
          required: true
          .key: {types: [string], minLength: 1, maxLength: 64, required: true}
          .text: {types: [string], minLength: 1, maxLength: 22528, required: true}
      (kind=secretValue):
        types: [object]
        .kind: {types: [string], values: [secretValue], required: true}
        .name: {types: [string], maxLength: 16384, required: true}
        .value: {types: [string], maxLength: 61440, required: true}
      (kind=variable):
        types: [object]
        .kind: {types: [string], values: [variable], required: true}
        .name: {types: [string], maxLength: 16384, required: true}
        .value: {types: [string], maxLength: 16384, required: true}
    application/x-yaml: *POST-v1-restore
    application/yaml: *POST-v1-restore
    text/x-yaml: *POST-v1-restore
    text/yaml: *POST-v1-restore
POST /v1/tokens:
  answer 201: *POST-v1-login-browser-token
  answer 400: *DELETE-v1-artifacts
  answer 403: *DELETE-v1-artifacts
  answer 415: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer 507: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query w: {types: [integer], min: 1, max: 9}
  request:
    required: true
    application/json: &POST-v1-tokens
      types: [object]
      .folders:
        types: [array]
        minItems: 1
        maxItems: 32
        "[]": {types: [string], minLength: 1, maxLength: 126}
      .groups:
        types: [array]
        minItems: 1
        maxItems: 64
        "[]": {types: [string], minLength: 1, maxLength: 128, pattern: "^[ -~]*$"}
      .hostAccess: {types: [boolean], default: "false"}
      .name: {types: [string], minLength: 1, maxLength: 128, pattern: "^[ -~]*$"}
      .role: {types: [string], values: [admin, none, operate, read, submit], required: true}
      .ttl: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$", default: '"720h"'}
    application/x-yaml: *POST-v1-tokens
    application/yaml: *POST-v1-tokens
    text/x-yaml: *POST-v1-tokens
    text/yaml: *POST-v1-tokens
POST /v1/upgrade:
  answer 200: *DELETE-v1-upgrade
  answer 404: *DELETE-v1-artifacts
  answer 409: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  request:
    required: true
    application/json: &POST-v1-upgrade
      types: [object]
      .canary: {types: [string], minLength: 1, maxLength: 256}
      .canaryOnly: {types: [boolean], default: "false"}
      .dryRun: {types: [boolean], default: "false"}
      .files:
        types: [object]
        maxItems: 8
        default: "{}"
        .*:
          types: [object]
          .sha256: {types: [string], minLength: 64, maxLength: 64, pattern: "^[0-9a-f]{64}$", required: true}
          .source: *source
      .from: {types: [string], maxLength: 1024, pattern: ^https?:\/\/\S+$}
      .parallel: {types: [integer], min: 1, max: 100000, default: "1"}
      .timeout: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$", default: '"20s"'}
      .version: {types: [string], maxLength: 64, pattern: "^\\d+\\.\\d+\\.\\d+(-[a-z0-9.]+)?$", required: true}
      .watch: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$", default: '"1m"'}
    application/x-yaml: *POST-v1-upgrade
    application/yaml: *POST-v1-upgrade
    text/x-yaml: *POST-v1-upgrade
    text/yaml: *POST-v1-upgrade
POST /v1/variables:
  answer 200: *DELETE-v1-backup-schedule
  answer 400: *DELETE-v1-artifacts
  answer 404: *DELETE-v1-artifacts
  answer 413: *DELETE-v1-artifacts
  answer 415: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer 507: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query quorum: {types: [boolean]}
  query w: {types: [integer], min: 1, max: 9}
  request:
    required: true
    application/json:
      types: [object]
      maxItems: 256
      .*: {types: ["null", string], maxLength: 16384, pattern: "^[^\\0]*$"}
    application/x-yaml:
      types: [object]
      maxItems: 256
      .*: {types: ["null", string], maxLength: 16384, pattern: "^[^\\0]*$"}
    application/yaml:
      types: [object]
      maxItems: 256
      .*: {types: ["null", string], maxLength: 16384, pattern: "^[^\\0]*$"}
    text/x-yaml:
      types: [object]
      maxItems: 256
      .*: {types: ["null", string], maxLength: 16384, pattern: "^[^\\0]*$"}
    text/yaml:
      types: [object]
      maxItems: 256
      .*: {types: ["null", string], maxLength: 16384, pattern: "^[^\\0]*$"}
POST /v1/volumes:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .id: {types: [string], required: true}
  answer 409: *DELETE-v1-artifacts
  answer 415: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer 502: *DELETE-v1-artifacts
  answer 504: *DELETE-v1-artifacts
  answer 507: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query job: {types: [string], minLength: 1, maxLength: 256}
  query name: {types: [string], minLength: 1, maxLength: 256}
  query node: {types: [string], minLength: 1, maxLength: 256}
  query ofNode: {types: [boolean]}
  query size: {types: [integer], min: 0, max: 1073741824}
  query slot: {types: [integer], min: 0, max: 9999}
  query tag: {types: [string], minLength: 1, maxLength: 256}
  request:
    required: true
    application/x-tar: {}
POST /v1/volumes/*/export:
  answer 200:
    flow: output
    application/x-tar: {}
  answer 404: *DELETE-v1-artifacts
  answer 409: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer 502: *DELETE-v1-artifacts
  answer 507: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
POST /v1/volumes/*/give:
  answer 200: *DELETE-v1-backup-schedule
  answer 404: *DELETE-v1-artifacts
  answer 409: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer 504: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  request:
    required: true
    application/json:
      types: [object]
      .job: {types: [string], maxLength: 16384, required: true}
    application/x-yaml:
      types: [object]
      .job: {types: [string], maxLength: 16384, required: true}
    application/yaml:
      types: [object]
      .job: {types: [string], maxLength: 16384, required: true}
    text/x-yaml:
      types: [object]
      .job: {types: [string], maxLength: 16384, required: true}
    text/yaml:
      types: [object]
      .job: {types: [string], maxLength: 16384, required: true}
POST /v1/volumes/*/move:
  answer 200: *DELETE-v1-backup-schedule
  answer 404: *DELETE-v1-artifacts
  answer 409: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query w: {types: [integer], min: 1, max: 9}
  request:
    required: true
    application/json:
      types: [object]
      .to: {types: [string], maxLength: 16384, required: true}
    application/x-yaml:
      types: [object]
      .to: {types: [string], maxLength: 16384, required: true}
    application/yaml:
      types: [object]
      .to: {types: [string], maxLength: 16384, required: true}
    text/x-yaml:
      types: [object]
      .to: {types: [string], maxLength: 16384, required: true}
    text/yaml:
      types: [object]
      .to: {types: [string], maxLength: 16384, required: true}
POST /v1/volumes/*/recover:
  answer 200: *DELETE-v1-backup-schedule
  answer 404: *DELETE-v1-artifacts
  answer 409: *DELETE-v1-artifacts
  answer 502: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query w: {types: [integer], min: 1, max: 9}
POST /v1/webhooks/*/events:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .settled:
        types: [array]
        required: true
        "[]": {types: [string]}
  answer 404: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  request:
    required: true
    application/json: &POST-v1-webhooks-events
      types: [object]
      .events:
        types: [array]
        maxItems: 100
        required: true
        "[]":
          types: [object]
          .at: {types: [integer], min: 0, required: true}
          .body: {types: [string], maxLength: 16384, required: true}
          .deathOf: {types: [string], maxLength: 256}
          .excusedUntil: {types: [integer], min: 0}
          .first: {types: ["null", string], maxLength: 256, required: true}
          .id: {types: [string], minLength: 1, maxLength: 64, required: true}
      .settled:
        types: [array]
        maxItems: 100
        required: true
        "[]": {types: [string], minLength: 1, maxLength: 64}
    application/x-yaml: *POST-v1-webhooks-events
    application/yaml: *POST-v1-webhooks-events
    text/x-yaml: *POST-v1-webhooks-events
    text/yaml: *POST-v1-webhooks-events
POST /v1/what-if:
  answer 200:
    flow: output
    application/x-ndjson:
      types: [object]
      .problem: *DELETE-v1-artifacts-2
      .progress:
        types: [object]
        .done: {types: [number], required: true}
        .run: {types: [integer], required: true}
        .runs: {types: [integer], required: true}
        .simulatedMs: {types: [integer], required: true}
        .step: {types: [integer], required: true}
        .steps: {types: [integer], required: true}
        .what: {types: [string], required: true}
      .result:
        types: [object]
        .capacity:
          types: [object]
          required: true
          .after: &after-3
            types: [object]
            required: true
            .capacity: *resources
            .committed: *resources
            .nodes: {types: [integer], required: true}
          .before: *after-3
        .losses:
          types: [array, "null"]
          required: true
          "[]":
            types: [object]
            .node: {types: [string], required: true}
            .slots: {types: [integer], required: true}
        .moves: &moves
          types: [array]
          required: true
          "[]":
            types: [object]
            .from: {types: ["null", string], required: true}
            .job: {types: [string], required: true}
            .otherwise:
              types: [array]
              required: true
              "[]":
                types: [object]
                .runs: {types: [integer], required: true}
                .to: {types: ["null", string], required: true}
            .runs: {types: [integer], required: true}
            .slot: {types: [integer], required: true}
            .to: {types: ["null", string], required: true}
        .risks:
          types: [array]
          required: true
          "[]":
            types: [object]
            .kind: {types: [string], values: [copies, loss, short, together, unsettled], required: true}
            .text: {types: [string], required: true}
        .runs: {types: [integer], required: true}
        .seed: {types: [integer], required: true}
        .snapshot:
          types: [object]
          required: true
          .at: {types: [integer], required: true}
          .jobs: {types: [integer], required: true}
          .nodes: {types: [integer], required: true}
        .steps:
          types: [array]
          required: true
          "[]":
            types: [object]
            .convergedMs: {types: [integer, "null"], required: true}
            .convergedMsRange:
              types: [array, "null"]
              required: true
              "[]": {types: [integer]}
            .moves: *moves
            .shortfalls:
              types: [array]
              required: true
              "[]":
                types: [object]
                .belowMs: {types: [integer], required: true}
                .job: {types: [string], required: true}
                .lowest: {types: [integer], required: true}
                .wanted: {types: [integer], required: true}
            .what: {types: [string], required: true}
        .waiting:
          types: [array]
          required: true
          "[]":
            types: [object]
            .because: {types: [string], required: true}
            .job: {types: [string], required: true}
            .slots:
              types: [array]
              required: true
              "[]": {types: [integer]}
        .warnings:
          types: [array]
          "[]": {types: [string]}
  answer 400: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer 507: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  request:
    required: true
    application/json: &POST-v1-what-if
      types: [object]
      .changes:
        types: [array]
        maxItems: 100
        required: true
        "[]":
          types: [object]
          (type=add):
            types: [object]
            .capacity:
              types: [object]
              .cpu: {types: [integer], min: 1, max: 1000000, required: true}
              .disk: {types: [integer], min: 0, max: 1073741824, default: "1000000"}
              .gpu: {types: [integer], min: 0, max: 1024, default: "0"}
              .memory: {types: [integer], min: 1, max: 16777216, required: true}
            .count: {types: [integer], min: 1, max: 10000, required: true}
            .labels:
              types: [object]
              maxItems: 64
              default: "{}"
              .*: {types: [string], maxLength: 1024}
            .like: {types: [string], minLength: 1, maxLength: 256}
            .type: {types: [string], values: [add], required: true}
          (type=deploy):
            types: [object]
            .spec:
              types: [object]
              required: true
              .affinities: *affinities-2
              .after: *after-2
              .autoscale: *autoscale-2
              .batch: *batch
              .constraints: *constraints-2
              .count: {types: [integer], min: 0, max: 10000, default: "1"}
              .firstStart: {types: [string], values: [slot-0-first, together]}
              .fixedCount: {types: [string], minLength: 1, maxLength: 256}
              .id: {types: [string], minLength: 1, maxLength: 128, pattern: "^[a-z0-9]([a-z0-9./-]*[a-z0-9])?$", required: true}
              .labels:
                types: [object]
                maxItems: 64
                default: "{}"
                .*: {types: [string], maxLength: 256}
              .lostAfter: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$", default: '"0s"'}
              .needs: *needs
              .network: *network-2
              .onHeal: *onHeal
              .parameters: *parameters-2
              .preempt: {types: [boolean]}
              .priority: {types: [integer], min: 0, max: 100, default: "50"}
              .reservation: *reservation-2
              .reserved: *reserved-2
              .restart: *restart-2
              .run: *run-2
              .schedule: *schedule-3
              .services: *services-2
              .singleton: {types: [boolean]}
              .slotAddresses: {types: [boolean]}
              .spread: *spread
              .tasks: *tasks-2
              .type: {types: [string], values: [batch, service, system], default: '"service"'}
              .update: *update-2
              .volumes: *volumes-2
            .type: {types: [string], values: [deploy], required: true}
          (type=drain):
            types: [object]
            .nodes: &nodes
              types: [array]
              minItems: 1
              maxItems: 100000
              required: true
              "[]": {types: [string], minLength: 1, maxLength: 256}
            .type: {types: [string], values: [drain], required: true}
          (type=kill):
            types: [object]
            .nodes: *nodes
            .type: {types: [string], values: [kill], required: true}
          (type=power-off):
            types: [object]
            .nodes: *nodes
            .type: {types: [string], values: [power-off], required: true}
          (type=rebalance):
            types: [object]
            .jobs:
              types: [array]
              minItems: 1
              maxItems: 64
              "[]": {types: [string], minLength: 1, maxLength: 128}
            .maxMoves: {types: [integer], min: 1, max: 2000}
            .moveVolumes: {types: [boolean], default: "false"}
            .only:
              types: [array]
              minItems: 1
              maxItems: 3
              "[]": {types: [string], values: [affinity, load, spread]}
            .parallel: {types: [integer], min: 1, max: 100}
            .stopFirst: {types: [boolean], default: "false"}
            .tolerance: {types: [integer], min: 1, max: 100, default: "5"}
            .type: {types: [string], values: [rebalance], required: true}
          (type=scale):
            types: [object]
            .count: {types: [integer], min: 0, max: 10000, required: true}
            .job: {types: [string], minLength: 1, maxLength: 128, required: true}
            .type: {types: [string], values: [scale], required: true}
          (type=stop):
            types: [object]
            .job: {types: [string], minLength: 1, maxLength: 128, required: true}
            .type: {types: [string], values: [stop], required: true}
    application/x-yaml: *POST-v1-what-if
    application/yaml: *POST-v1-what-if
    text/x-yaml: *POST-v1-what-if
    text/yaml: *POST-v1-what-if
PUT /v1/allocations/*/files:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .left:
        types: [array]
        required: true
        "[]": {types: [string]}
      .leftOut: {types: [integer], required: true}
  answer 400: *DELETE-v1-artifacts
  answer 403: *DELETE-v1-artifacts
  answer 404: *DELETE-v1-artifacts
  answer 415: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer 502: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer 504: *DELETE-v1-artifacts
  answer 507: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query as: {types: [string], values: [cp, into]}
  query path: {types: [string], minLength: 1, maxLength: 4096}
  query task: {types: [string], minLength: 1, maxLength: 256}
  request:
    required: true
    application/x-tar: {}
PUT /v1/artifacts/*:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .copies: {types: [integer], required: true}
      .sha256: {types: [string], required: true}
  answer 415: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer 507: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query w: {types: [integer], min: 1, max: 9}
  request:
    required: true
    application/octet-stream: {}
PUT /v1/backup-schedule:
  answer 200: *DELETE-v1-backup-schedule
  answer 400: *DELETE-v1-artifacts
  answer 409: *DELETE-v1-artifacts
  answer 413: *DELETE-v1-artifacts
  answer 415: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  request:
    required: true
    application/json: &PUT-v1-backup-schedule
      types: [object]
      .credentials:
        types: [object]
        .accessKeyId: {types: [string], minLength: 1, maxLength: 4096, pattern: "^[!-~]+$", required: true}
        .secretAccessKey: {types: [string], minLength: 1, maxLength: 4096, pattern: "^[!-~]+$", required: true}
        .sessionToken: {types: [string], minLength: 1, maxLength: 4096, pattern: "^[!-~]+$"}
      .cron: {types: [string], minLength: 1, maxLength: 256}
      .endpoint: {types: [string], maxLength: 512}
      .exclude:
        types: [array]
        maxItems: 64
        "[]": {types: [string], minLength: 1, maxLength: 256}
      .keep: {types: [integer], min: 1, max: 1000}
      .recipient: {types: [string], maxLength: 4096, pattern: "^age1[a-z0-9]+$"}
      .region: {types: [string], maxLength: 64, pattern: "^[\\w-]+$"}
      .timezone: {types: [string], minLength: 1, maxLength: 64}
      .url: {types: [string], maxLength: 512, pattern: "^s3:\\/\\/[a-z0-9][a-z0-9._-]+(\\/[\\w-][\\w.-]*)*\\/?$"}
    application/x-yaml: *PUT-v1-backup-schedule
    application/yaml: *PUT-v1-backup-schedule
    text/x-yaml: *PUT-v1-backup-schedule
    text/yaml: *PUT-v1-backup-schedule
PUT /v1/isolation/*:
  answer 200: *DELETE-v1-backup-schedule
  answer 400: *DELETE-v1-artifacts
  answer 413: *DELETE-v1-artifacts
  answer 415: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer 507: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query w: {types: [integer], min: 1, max: 9}
  request:
    required: true
    application/json: &PUT-v1-isolation
      types: [object]
      .allow:
        types: [array]
        maxItems: 63
        default: "[]"
        "[]": {types: [string], minLength: 1, maxLength: 128}
    application/x-yaml: *PUT-v1-isolation
    application/yaml: *PUT-v1-isolation
    text/x-yaml: *PUT-v1-isolation
    text/yaml: *PUT-v1-isolation
PUT /v1/jobs/*:
  answer 200: *DELETE-v1-backup-schedule
  answer 201: *DELETE-v1-backup-schedule
  answer 400: *DELETE-v1-artifacts
  answer 404: *DELETE-v1-artifacts
  answer 409: *DELETE-v1-artifacts
  answer 413: *DELETE-v1-artifacts
  answer 415: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer 507: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  header If-Match: {types: [string]}
  header If-None-Match: {types: [string]}
  query quorum: {types: [boolean]}
  query var:
    types: [array]
    "[]": {types: [string]}
  query w: {types: [integer], min: 1, max: 9}
  request: *POST-v1-jobs
PUT /v1/keyring/lock:
  answer 200: *DELETE-v1-backup-schedule
  answer 400: *DELETE-v1-artifacts
  answer 409: *DELETE-v1-artifacts
  answer 415: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer 507: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  request:
    required: true
    application/json:
      types: [object]
      .isLocked: {types: [boolean], required: true}
    application/x-yaml:
      types: [object]
      .isLocked: {types: [boolean], required: true}
    application/yaml:
      types: [object]
      .isLocked: {types: [boolean], required: true}
    text/x-yaml:
      types: [object]
      .isLocked: {types: [boolean], required: true}
    text/yaml:
      types: [object]
      .isLocked: {types: [boolean], required: true}
PUT /v1/mesh:
  answer 200: *DELETE-v1-backup-schedule
  answer 400: *DELETE-v1-artifacts
  answer 409: *DELETE-v1-artifacts
  answer 413: *DELETE-v1-artifacts
  answer 415: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer 507: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query w: {types: [integer], min: 1, max: 9}
  request:
    required: true
    application/json: &PUT-v1-mesh
      types: [object]
      .cidr: {types: [string], maxLength: 64}
      .force: {types: [boolean]}
      .mtu: {types: [integer], min: 576, max: 9000}
      .on: {types: [boolean], required: true}
      .tunnel: {types: [string], values: [none, wireguard]}
    application/x-yaml: *PUT-v1-mesh
    application/yaml: *PUT-v1-mesh
    text/x-yaml: *PUT-v1-mesh
    text/yaml: *PUT-v1-mesh
PUT /v1/preemption:
  answer 200: *DELETE-v1-backup-schedule
  answer 400: *DELETE-v1-artifacts
  answer 413: *DELETE-v1-artifacts
  answer 415: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer 507: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  query w: {types: [integer], min: 1, max: 9}
  request:
    required: true
    application/json:
      types: [object]
      .on: {types: [boolean], required: true}
    application/x-yaml:
      types: [object]
      .on: {types: [boolean], required: true}
    application/yaml:
      types: [object]
      .on: {types: [boolean], required: true}
    text/x-yaml:
      types: [object]
      .on: {types: [boolean], required: true}
    text/yaml:
      types: [object]
      .on: {types: [boolean], required: true}
PUT /v1/quotas/*:
  answer 200: *DELETE-v1-backup-schedule
  answer 400: *DELETE-v1-artifacts
  answer 404: *DELETE-v1-artifacts
  answer 409: *DELETE-v1-artifacts
  answer 413: *DELETE-v1-artifacts
  answer 415: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer 507: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  header If-Match: {types: [string]}
  header If-None-Match: {types: [string]}
  query quorum: {types: [boolean]}
  query w: {types: [integer], min: 1, max: 9}
  request:
    required: true
    application/json: &PUT-v1-quotas
      types: [object]
      .limit: *limit-2
      .maxPriority: {types: [integer], min: 0, max: 100}
      .share: *share
      .weight: {types: [integer], min: 1, max: 1000}
    application/x-yaml: *PUT-v1-quotas
    application/yaml: *PUT-v1-quotas
    text/x-yaml: *PUT-v1-quotas
    text/yaml: *PUT-v1-quotas
PUT /v1/rebalance/automatic:
  answer 200: *DELETE-v1-rebalance
  answer 422: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  request:
    application/json: &PUT-v1-rebalance-automatic
      types: [object]
      .every: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$", default: '"5m"'}
      .jobs:
        types: [array]
        minItems: 1
        maxItems: 64
        "[]": {types: [string], minLength: 1, maxLength: 128}
      .maxMoves: {types: [integer], min: 1, max: 2000, default: "50"}
      .moveVolumes: {types: [boolean], default: "false"}
      .only:
        types: [array]
        minItems: 1
        maxItems: 3
        "[]": {types: [string], values: [affinity, load, spread]}
      .parallel: {types: [integer], min: 1, max: 100}
      .stopFirst: {types: [boolean], default: "false"}
      .tolerance: {types: [integer], min: 1, max: 100, default: "5"}
    application/x-yaml: *PUT-v1-rebalance-automatic
    application/yaml: *PUT-v1-rebalance-automatic
    text/x-yaml: *PUT-v1-rebalance-automatic
    text/yaml: *PUT-v1-rebalance-automatic
PUT /v1/secrets/*:
  answer 200: &PUT-v1-secrets
    flow: output
    application/json:
      types: [object]
      .copies: {types: [integer], required: true}
      .id: {types: [string], required: true}
      .outdated:
        types: [array]
        required: true
        "[]": {types: [string]}
      .readToken: {types: [string]}
      .rollOuts:
        types: [array]
        required: true
        "[]": {types: [string]}
      .version: {types: ["null", string], required: true}
  answer 201: *PUT-v1-secrets
  answer 400: *DELETE-v1-artifacts
  answer 404: *DELETE-v1-artifacts
  answer 409: *DELETE-v1-artifacts
  answer 413: *DELETE-v1-artifacts
  answer 415: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer 507: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  header If-Match: {types: [string]}
  header If-None-Match: {types: [string]}
  query quorum: {types: [boolean]}
  query w: {types: [integer], min: 1, max: 9}
  request:
    required: true
    application/json:
      types: [object]
      .value: {types: [string], minLength: 1, maxLength: 16384, required: true}
    application/x-yaml:
      types: [object]
      .value: {types: [string], minLength: 1, maxLength: 16384, required: true}
    application/yaml:
      types: [object]
      .value: {types: [string], minLength: 1, maxLength: 16384, required: true}
    text/x-yaml:
      types: [object]
      .value: {types: [string], minLength: 1, maxLength: 16384, required: true}
    text/yaml:
      types: [object]
      .value: {types: [string], minLength: 1, maxLength: 16384, required: true}
PUT /v1/variables/*:
  answer 200: *DELETE-v1-backup-schedule
  answer 201: *DELETE-v1-backup-schedule
  answer 400: *DELETE-v1-artifacts
  answer 404: *DELETE-v1-artifacts
  answer 409: *DELETE-v1-artifacts
  answer 413: *DELETE-v1-artifacts
  answer 415: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer 503: *DELETE-v1-artifacts
  answer 507: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  header If-Match: {types: [string]}
  header If-None-Match: {types: [string]}
  query quorum: {types: [boolean]}
  query w: {types: [integer], min: 1, max: 9}
  request:
    required: true
    application/json:
      types: [object]
      .value: {types: [string], maxLength: 16384, required: true}
    application/x-yaml:
      types: [object]
      .value: {types: [string], maxLength: 16384, required: true}
    application/yaml:
      types: [object]
      .value: {types: [string], maxLength: 16384, required: true}
    text/x-yaml:
      types: [object]
      .value: {types: [string], maxLength: 16384, required: true}
    text/yaml:
      types: [object]
      .value: {types: [string], maxLength: 16384, required: true}
PUT /v1/volume-copies/*: &PUT-v1-volume-copies
  answer 200:
    flow: output
    application/json:
      types: [object]
      .sha256: {types: [string], required: true}
  answer 404: *DELETE-v1-artifacts
  answer 409: *DELETE-v1-artifacts
  answer 415: *DELETE-v1-artifacts
  answer 422: *DELETE-v1-artifacts
  answer 502: *DELETE-v1-artifacts
  answer 507: *DELETE-v1-artifacts
  answer default: *DELETE-v1-artifacts
  request:
    required: true
    application/x-tar: {}
PUT /v1/volumes/*/archive: *PUT-v1-volume-copies
