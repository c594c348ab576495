# What this release offered to programs. It is recorded, and never edited.

flow: input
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
