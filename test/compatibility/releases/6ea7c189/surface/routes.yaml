# What this release offered to programs. It is recorded, and never edited.

flow: input
DELETE /v1/jobs/*:
  answer 200: &DELETE-v1-jobs
    flow: output
    application/json:
      types: [object]
      .copies: {types: [integer], required: true}
      .id: {types: [string], required: true}
      .version: {types: ["null", string], required: true}
  answer 404: &DELETE-v1-jobs-2
    flow: output
    application/problem+json:
      types: [object]
      .code: {types: [string], required: true}
      .copies: {types: [integer]}
      .detail: {types: [string], required: true}
      .errors:
        types: [array]
        "[]":
          types: [object]
          .message: {types: [string], required: true}
          .path: {types: [string], required: true}
      .instance: {types: [string], required: true}
      .status: {types: [integer], required: true}
      .title: {types: [string], required: true}
      .type: {types: [string], required: true}
  answer 409: *DELETE-v1-jobs-2
  answer default: *DELETE-v1-jobs-2
  header If-Match: {types: [string]}
  query w: {types: [integer], min: 1, max: 9}
GET /healthz:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .status: {types: [string], values: [ok], required: true}
  answer default: *DELETE-v1-jobs-2
GET /metrics:
  answer 200:
    flow: output
    text/plain: {}
  answer default: *DELETE-v1-jobs-2
GET /openapi.json: &GET-openapi-json
  answer 200:
    flow: output
    application/json: {}
  answer default: *DELETE-v1-jobs-2
GET /readyz:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .status: {types: [string], values: [degraded, ok], required: true}
      .troubles:
        types: [array]
        "[]": {types: [string]}
  answer 503: *DELETE-v1-jobs-2
  answer default: *DELETE-v1-jobs-2
GET /v1/allocations:
  answer 200: &GET-v1-allocations
    flow: output
    application/json:
      types: [object]
      .cursor: {types: [string]}
      .items:
        types: [array]
        required: true
        "[]": &items
          types: [object]
          .createdAt: {types: [integer], required: true}
          .failures: {types: [integer], required: true}
          .healthy: {types: [boolean], required: true}
          .host: {types: ["null", string], required: true}
          .id: {types: [string], required: true}
          .job: {types: [string], required: true}
          .node: {types: [string], required: true}
          .nodeId: {types: [string], required: true}
          .ports:
            types: [object]
            required: true
            .*: {types: [integer]}
          .reason: {types: [string]}
          .resources: &resources
            types: [object]
            required: true
            .cpu: {types: [number], required: true}
            .disk: {types: [number], required: true}
            .gpu: {types: [number], required: true}
            .memory: {types: [number], required: true}
          .runningSince: {types: [integer]}
          .slot: {types: [integer], required: true}
          .state: {types: [string], values: [complete, failed, lost, pending, running, starting, stopping], required: true}
          .tasks:
            types: [array]
            required: true
            "[]":
              types: [object]
              .containerId: {types: [string]}
              .exitCode: {types: [integer]}
              .name: {types: [string], required: true}
              .pid: {types: [integer]}
              .reason: {types: [string]}
              .restarts: {types: [integer], required: true}
              .startedAt: {types: [integer]}
              .state: {types: [string], values: [backing-off, exited, pending, running, starting], required: true}
          .version: {types: [string], required: true}
  answer default: *DELETE-v1-jobs-2
  query cursor: {types: [string], minLength: 1, maxLength: 256}
  query job: {types: [string], minLength: 1, maxLength: 256}
  query limit: {types: [integer], min: 1, max: 10000}
  query node: {types: [string], minLength: 1, maxLength: 256}
  query state: {types: [string], values: [complete, failed, lost, pending, running, starting, stopping]}
GET /v1/allocations/*:
  answer 200:
    flow: output
    application/json: *items
  answer 404: *DELETE-v1-jobs-2
  answer default: *DELETE-v1-jobs-2
GET /v1/allocations/*/logs:
  answer 200:
    flow: output
    text/plain: {}
  answer 404: *DELETE-v1-jobs-2
  answer 502: *DELETE-v1-jobs-2
  answer 503: *DELETE-v1-jobs-2
  answer 504: *DELETE-v1-jobs-2
  answer default: *DELETE-v1-jobs-2
  query follow: {types: [boolean]}
  query stream: {types: [string], values: [both, stderr, stdout]}
  query tail: {types: [integer], min: 0, max: 1000000}
  query task: {types: [string], minLength: 1, maxLength: 256}
GET /v1/allocations/*/stats:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .allocation: {types: [string], required: true}
      .tasks:
        types: [array]
        required: true
        "[]":
          types: [object]
          .cpu: {types: [number], required: true}
          .memory: {types: [number], required: true}
          .name: {types: [string], required: true}
  answer 404: *DELETE-v1-jobs-2
  answer 502: *DELETE-v1-jobs-2
  answer 503: *DELETE-v1-jobs-2
  answer 504: *DELETE-v1-jobs-2
  answer default: *DELETE-v1-jobs-2
GET /v1/cluster:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .digest: {types: [string], required: true}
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
      .storageFailed: {types: [boolean], required: true}
      .tombstones: {types: [integer], required: true}
      .version: {types: [string], required: true}
  answer default: *DELETE-v1-jobs-2
GET /v1/events:
  answer 200:
    flow: output
    text/event-stream: {}
  answer 503: *DELETE-v1-jobs-2
  answer default: *DELETE-v1-jobs-2
  query follow: {types: [boolean]}
  query job: {types: [string], minLength: 1, maxLength: 256}
  query node: {types: [string], minLength: 1, maxLength: 256}
  query tail: {types: [integer], min: 0, max: 1024}
  query type: {types: [string], minLength: 1, maxLength: 256}
GET /v1/jobs:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .cursor: {types: [string]}
      .items:
        types: [array]
        required: true
        "[]": &items-2
          types: [object]
          .complete: {types: [integer], required: true}
          .count: {types: [integer], required: true}
          .healthy: {types: [integer], required: true}
          .id: {types: [string], required: true}
          .live: {types: [integer], required: true}
          .running: {types: [integer], required: true}
          .spec:
            types: [object]
            required: true
            .affinities:
              types: [array]
              "[]":
                types: [object]
                .attribute: {types: [string], required: true}
                .value: {types: [string], required: true}
                .weight: {types: [integer]}
            .constraints:
              types: [array]
              "[]":
                types: [object]
                .attribute: {types: [string], required: true}
                .operator: {types: [string], values: ["!=", =, cluster, group-by, like, max-per, unique, unlike], required: true}
                .value: {types: [string]}
            .count: {types: [integer]}
            .id: {types: [string], required: true}
            .labels:
              types: [object]
              .*: {types: [string]}
            .lostAfter: {types: [string]}
            .onHeal: {types: [string], values: [best-score, keep-original, keep-replacement, longest-running]}
            .priority: {types: [integer]}
            .restart:
              types: [object]
              .attempts: {types: [integer]}
              .delay: {types: [string]}
              .delayMax: {types: [string]}
              .window: {types: [string]}
            .services:
              types: [array]
              "[]":
                types: [object]
                .name: {types: [string], required: true}
                .port: {types: [string], required: true}
                .tags:
                  types: [array]
                  "[]": {types: [string]}
            .spread:
              types: [array]
              "[]":
                types: [object]
                .attribute: {types: [string], required: true}
            .tasks:
              types: [array]
              required: true
              "[]":
                types: [object]
                .checks:
                  types: [array]
                  "[]":
                    types: [object]
                    .command:
                      types: [array]
                      "[]": {types: [string]}
                    .failures: {types: [integer]}
                    .grace: {types: [string]}
                    .interval: {types: [string]}
                    .path: {types: [string]}
                    .port: {types: [string]}
                    .timeout: {types: [string]}
                    .type: {types: [string], values: [command, http, tcp], required: true}
                .docker:
                  types: [object]
                  .args:
                    types: [array]
                    "[]": {types: [string]}
                  .directory: {types: [string]}
                  .entrypoint:
                    types: [array]
                    "[]": {types: [string]}
                  .image: {types: [string], required: true}
                  .mounts:
                    types: [array]
                    "[]":
                      types: [object]
                      .readOnly: {types: [boolean]}
                      .source: {types: [string], required: true}
                      .target: {types: [string], required: true}
                  .network: {types: [string], values: [bridge, host, none]}
                  .pull: {types: [string], values: [always, missing, never]}
                  .readOnly: {types: [boolean]}
                  .user: {types: [string]}
                .env:
                  types: [object]
                  .*: {types: [string]}
                .name: {types: [string], required: true}
                .ports:
                  types: [array]
                  "[]":
                    types: [object]
                    .container: {types: [integer]}
                    .host: {types: [integer]}
                    .name: {types: [string], required: true}
                .process:
                  types: [object]
                  .command:
                    types: [array]
                    required: true
                    "[]": {types: [string]}
                  .directory: {types: [string]}
                  .user: {types: [string]}
                .resources:
                  types: [object]
                  .cpu: {types: [integer]}
                  .disk: {types: [integer]}
                  .gpu: {types: [integer]}
                  .memory: {types: [integer]}
                .stopGrace: {types: [string]}
                .stopSignal: {types: [string], values: [SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2]}
            .type: {types: [string], values: [batch, service, system]}
            .update:
              types: [object]
              .healthyDeadline: {types: [string]}
              .order: {types: [string], values: [start-first, stop-first]}
              .parallel: {types: [integer]}
          .state: {types: [string], values: [complete, degraded, pending, running], required: true}
          .type: {types: [string], values: [batch, service, system], required: true}
          .version: {types: [string], required: true}
          .waiting: {types: [integer], required: true}
  answer default: *DELETE-v1-jobs-2
  query cursor: {types: [string], minLength: 1, maxLength: 256}
  query limit: {types: [integer], min: 1, max: 10000}
  query node: {types: [string], minLength: 1, maxLength: 256}
  query state: {types: [string], values: [complete, degraded, pending, running]}
  query type: {types: [string], values: [batch, service, system]}
GET /v1/jobs/*:
  answer 200:
    flow: output
    application/json: *items-2
  answer 404: *DELETE-v1-jobs-2
  answer default: *DELETE-v1-jobs-2
GET /v1/jobs/*/allocations:
  answer 200: *GET-v1-allocations
  answer 404: *DELETE-v1-jobs-2
  answer default: *DELETE-v1-jobs-2
  query cursor: {types: [string], minLength: 1, maxLength: 256}
  query limit: {types: [integer], min: 1, max: 10000}
  query node: {types: [string], minLength: 1, maxLength: 256}
  query state: {types: [string], values: [complete, failed, lost, pending, running, starting, stopping]}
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
  answer 404: *DELETE-v1-jobs-2
  answer default: *DELETE-v1-jobs-2
GET /v1/jobs/*/why:
  answer 200:
    flow: output
    application/json:
      types: [object]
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
              .node: {types: [string], required: true}
              .nodeId: {types: [string], required: true}
              .refusal: {types: [string]}
              .score: {types: [number]}
          .node: {types: [string]}
          .nodeId: {types: [string]}
          .reason: {types: [string]}
          .slot: {types: [integer], required: true}
          .state: {types: [string], values: [backing-off, complete, placed, placing, waiting], required: true}
          .until: {types: [integer]}
      .steward:
        types: ["null", object]
        required: true
        .node: {types: [string], required: true}
        .nodeId: {types: [string], required: true}
  answer 404: *DELETE-v1-jobs-2
  answer default: *DELETE-v1-jobs-2
GET /v1/nodes:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .cursor: {types: [string]}
      .items:
        types: [array]
        required: true
        "[]": &items-3
          types: [object]
          .address: {types: [string], required: true}
          .addresses:
            types: [array]
            required: true
            "[]": {types: [string]}
          .awayUntil: {types: [integer]}
          .capacity: *resources
          .committed: *resources
          .draining: {types: [boolean], required: true}
          .id: {types: [string], required: true}
          .incarnation: {types: [integer], required: true}
          .labels:
            types: [object]
            required: true
            .*: {types: [string]}
          .name: {types: [string], required: true}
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
  answer default: *DELETE-v1-jobs-2
  query cursor: {types: [string], minLength: 1, maxLength: 256}
  query limit: {types: [integer], min: 1, max: 10000}
  query state: {types: [string], values: [alive, down, left, suspect]}
GET /v1/nodes/*:
  answer 200:
    flow: output
    application/json: *items-3
  answer 404: *DELETE-v1-jobs-2
  answer default: *DELETE-v1-jobs-2
GET /v1/services:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .cursor: {types: [string]}
      .items:
        types: [array]
        required: true
        "[]": &items-4
          types: [object]
          .endpoints:
            types: [array]
            required: true
            "[]":
              types: [object]
              .allocation: {types: [string], required: true}
              .healthy: {types: [boolean], required: true}
              .host: {types: [string], required: true}
              .job: {types: [string], required: true}
              .node: {types: [string], required: true}
              .nodeId: {types: [string], required: true}
              .port: {types: [integer], required: true}
              .tags:
                types: [array]
                required: true
                "[]": {types: [string]}
          .name: {types: [string], required: true}
          .source: {types: [string], values: [dht, replica], required: true}
  answer default: *DELETE-v1-jobs-2
  query cursor: {types: [string], minLength: 1, maxLength: 256}
  query limit: {types: [integer], min: 1, max: 10000}
GET /v1/services/*:
  answer 200:
    flow: output
    application/json: *items-4
  answer 404: *DELETE-v1-jobs-2
  answer default: *DELETE-v1-jobs-2
GET /v1/snapshot: *GET-openapi-json
POST /v1/allocations/*/stop:
  answer 200: *DELETE-v1-jobs
  answer 404: *DELETE-v1-jobs-2
  answer default: *DELETE-v1-jobs-2
POST /v1/jobs:
  answer 200: *DELETE-v1-jobs
  answer 201: *DELETE-v1-jobs
  answer 400: *DELETE-v1-jobs-2
  answer 409: *DELETE-v1-jobs-2
  answer 413: *DELETE-v1-jobs-2
  answer 415: *DELETE-v1-jobs-2
  answer 422: *DELETE-v1-jobs-2
  answer 503: *DELETE-v1-jobs-2
  answer 507: *DELETE-v1-jobs-2
  answer default: *DELETE-v1-jobs-2
  header If-Match: {types: [string]}
  query upsert: {types: [boolean]}
  query w: {types: [integer], min: 1, max: 9}
  request: &POST-v1-jobs
    required: true
    application/json: &POST-v1-jobs-2
      types: [object]
      .affinities:
        types: [array]
        maxItems: 16
        default: "[]"
        "[]":
          types: [object]
          .attribute: {types: [string], minLength: 1, maxLength: 128, required: true}
          .value: {types: [string], maxLength: 256, required: true}
          .weight: {types: [integer], min: -100, max: 100, default: "50"}
      .constraints:
        types: [array]
        maxItems: 32
        default: "[]"
        "[]":
          types: [object]
          .attribute: {types: [string], minLength: 1, maxLength: 128, required: true}
          .operator: {types: [string], values: ["!=", =, cluster, group-by, like, max-per, unique, unlike], required: true}
          .value: {types: [string], maxLength: 256}
      .count: {types: [integer], min: 0, max: 10000, default: "1"}
      .id: {types: [string], minLength: 1, maxLength: 128, pattern: "^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$", required: true}
      .labels:
        types: [object]
        maxItems: 64
        default: "{}"
        .*: {types: [string], maxLength: 256}
      .lostAfter: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$", default: '"0s"'}
      .onHeal: {types: [string], values: [best-score, keep-original, keep-replacement, longest-running], default: '"keep-original"'}
      .priority: {types: [integer], min: 0, max: 100, default: "50"}
      .restart:
        types: [object]
        .attempts: {types: [integer], min: 0, max: 1000, default: "3"}
        .delay: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$", default: '"1s"'}
        .delayMax: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$", default: '"1m"'}
        .window: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$", default: '"5m"'}
      .services:
        types: [array]
        maxItems: 32
        default: "[]"
        "[]":
          types: [object]
          .name: {types: [string], minLength: 1, maxLength: 63, pattern: "^[a-z0-9]([a-z0-9-]*[a-z0-9])?$", required: true}
          .port: {types: [string], minLength: 1, maxLength: 63, pattern: "^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$", required: true}
          .tags:
            types: [array]
            maxItems: 16
            default: "[]"
            "[]": {types: [string], minLength: 1, maxLength: 63}
      .spread:
        types: [array]
        maxItems: 4
        default: "[]"
        "[]":
          types: [object]
          .attribute: {types: [string], minLength: 1, maxLength: 128, required: true}
      .tasks:
        types: [array]
        minItems: 1
        maxItems: 64
        required: true
        "[]":
          types: [object]
          .checks:
            types: [array]
            maxItems: 8
            default: "[]"
            "[]":
              types: [object]
              .command:
                types: [array]
                minItems: 1
                maxItems: 64
                "[]": {types: [string], maxLength: 16384}
              .failures: {types: [integer], min: 1, max: 100, default: "3"}
              .grace: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$", default: '"30s"'}
              .interval: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$", default: '"5s"'}
              .path: {types: [string], minLength: 1, maxLength: 2048, default: '"/"'}
              .port: {types: [string], minLength: 1, maxLength: 63, pattern: "^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$"}
              .timeout: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$", default: '"2s"'}
              .type: {types: [string], values: [command, http, tcp], required: true}
          .docker:
            types: [object]
            .args:
              types: [array]
              maxItems: 256
              default: "[]"
              "[]": {types: [string], maxLength: 16384}
            .directory: {types: [string], minLength: 1, maxLength: 4096, pattern: ^\/}
            .entrypoint:
              types: [array]
              maxItems: 64
              "[]": {types: [string], maxLength: 16384}
            .image: {types: [string], minLength: 1, maxLength: 512, required: true}
            .mounts:
              types: [array]
              maxItems: 32
              default: "[]"
              "[]":
                types: [object]
                .readOnly: {types: [boolean], default: "false"}
                .source: {types: [string], minLength: 1, maxLength: 4096, required: true}
                .target: {types: [string], minLength: 1, maxLength: 4096, pattern: ^\/, required: true}
            .network: {types: [string], values: [bridge, host, none], default: '"bridge"'}
            .pull: {types: [string], values: [always, missing, never], default: '"missing"'}
            .readOnly: {types: [boolean], default: "false"}
            .user: {types: [string], minLength: 1, maxLength: 64}
          .env:
            types: [object]
            maxItems: 256
            default: "{}"
            .*: {types: [string], maxLength: 16384}
          .name: {types: [string], minLength: 1, maxLength: 63, pattern: "^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$", required: true}
          .ports:
            types: [array]
            maxItems: 32
            default: "[]"
            "[]":
              types: [object]
              .container: {types: [integer], min: 1, max: 65535}
              .host: {types: [integer], min: 1, max: 65535}
              .name: {types: [string], minLength: 1, maxLength: 63, pattern: "^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$", required: true}
          .process:
            types: [object]
            .command:
              types: [array]
              minItems: 1
              maxItems: 256
              required: true
              "[]": {types: [string], maxLength: 16384}
            .directory: {types: [string], minLength: 1, maxLength: 4096}
            .user: {types: [string], minLength: 1, maxLength: 64}
          .resources:
            types: [object]
            .cpu: {types: [integer], min: 0, max: 1000000, default: "100"}
            .disk: {types: [integer], min: 0, max: 1073741824, default: "0"}
            .gpu: {types: [integer], min: 0, max: 1024, default: "0"}
            .memory: {types: [integer], min: 0, max: 16777216, default: "64"}
          .stopGrace: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$", default: '"10s"'}
          .stopSignal: {types: [string], values: [SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2]}
      .type: {types: [string], values: [batch, service, system], default: '"service"'}
      .update:
        types: [object]
        .healthyDeadline: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$", default: '"5m"'}
        .order: {types: [string], values: [start-first, stop-first], default: '"start-first"'}
        .parallel: {types: [integer], min: 1, max: 1000, default: "1"}
    application/x-yaml: *POST-v1-jobs-2
    application/yaml: *POST-v1-jobs-2
    text/x-yaml: *POST-v1-jobs-2
    text/yaml: *POST-v1-jobs-2
POST /v1/jobs/*/plan:
  answer 200:
    flow: output
    application/json:
      types: [object]
      .allocations:
        types: [object]
        required: true
        .added: {types: [integer], required: true}
        .kept: {types: [integer], required: true}
        .removed: {types: [integer], required: true}
        .replaced: {types: [integer], required: true}
      .changes:
        types: [array]
        required: true
        "[]":
          types: [object]
          .from: {}
          .path: {types: [string], required: true}
          .to: {}
      .effect: {types: [string], values: [change, create, none], required: true}
      .job: {types: [string], required: true}
      .replaces: {types: [boolean], required: true}
      .version: {types: ["null", string], required: true}
  answer 400: *DELETE-v1-jobs-2
  answer 422: *DELETE-v1-jobs-2
  answer default: *DELETE-v1-jobs-2
  request: *POST-v1-jobs
POST /v1/jobs/*/scale:
  answer 200: *DELETE-v1-jobs
  answer 400: *DELETE-v1-jobs-2
  answer 404: *DELETE-v1-jobs-2
  answer 409: *DELETE-v1-jobs-2
  answer 413: *DELETE-v1-jobs-2
  answer 415: *DELETE-v1-jobs-2
  answer 422: *DELETE-v1-jobs-2
  answer 503: *DELETE-v1-jobs-2
  answer 507: *DELETE-v1-jobs-2
  answer default: *DELETE-v1-jobs-2
  header If-Match: {types: [string]}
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
POST /v1/nodes/*/drain:
  answer 200: *DELETE-v1-jobs
  answer 404: *DELETE-v1-jobs-2
  answer default: *DELETE-v1-jobs-2
  query w: {types: [integer], min: 1, max: 9}
  request:
    application/json:
      types: [object]
      .draining: {types: [boolean], default: "true"}
    application/x-yaml:
      types: [object]
      .draining: {types: [boolean], default: "true"}
    application/yaml:
      types: [object]
      .draining: {types: [boolean], default: "true"}
    text/x-yaml:
      types: [object]
      .draining: {types: [boolean], default: "true"}
    text/yaml:
      types: [object]
      .draining: {types: [boolean], default: "true"}
PUT /v1/jobs/*:
  answer 200: *DELETE-v1-jobs
  answer 201: *DELETE-v1-jobs
  answer 400: *DELETE-v1-jobs-2
  answer 404: *DELETE-v1-jobs-2
  answer 409: *DELETE-v1-jobs-2
  answer 413: *DELETE-v1-jobs-2
  answer 415: *DELETE-v1-jobs-2
  answer 422: *DELETE-v1-jobs-2
  answer 503: *DELETE-v1-jobs-2
  answer 507: *DELETE-v1-jobs-2
  answer default: *DELETE-v1-jobs-2
  header If-Match: {types: [string]}
  header If-None-Match: {types: [string]}
  query w: {types: [integer], min: 1, max: 9}
  request: *POST-v1-jobs
