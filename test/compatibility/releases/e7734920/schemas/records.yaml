# What this release offered to programs. It is recorded, and never edited.

flow: input
access-token/…:
  types: [object]
  .digest: {types: [string], minLength: 64, maxLength: 64, required: true}
  .expiresAt: {types: [integer], min: 0, required: true}
  .folders:
    types: [array, "null"]
    minItems: 1
    maxItems: 32
    required: true
    "[]": {types: [string], minLength: 1, maxLength: 128, pattern: "^[a-z0-9]([a-z0-9./-]*[a-z0-9])?$"}
  .groups:
    types: [array]
    maxItems: 64
    "[]": {types: [string], minLength: 1, maxLength: 128, pattern: "^[ -~]*$"}
  .hostAccess: {types: [boolean], required: true}
  .isRevoked: {types: [boolean], required: true}
  .name: {types: [string], maxLength: 128, required: true}
  .parent: {types: [string], minLength: 1, maxLength: 64}
  .role: {types: [string], values: [admin, none, operate, read, submit], required: true}
  .user: {types: [string], minLength: 1, maxLength: 512, pattern: "^[ -~]*$"}
admission/…:
  types: [object]
  .name: {types: [string], maxLength: 256, required: true}
alloc/…:
  types: [object]
  .address: {types: [string], minLength: 7, maxLength: 15, pattern: "^\\d{1,3}(\\.\\d{1,3}){3}$"}
  .cause: &cause
    types: [object]
    .actual: {types: [string], maxLength: 512}
    .allocation: {types: [string], maxLength: 512}
    .attribute: {types: [string], maxLength: 512}
    .check: {types: [string], maxLength: 512}
    .checksum: {types: [integer], min: 0, required: true}
    .code: {types: [string], minLength: 1, maxLength: 64, required: true}
    .count: {types: [integer], min: 0}
    .detail: {types: [string], maxLength: 1024}
    .error: {types: [string], maxLength: 512}
    .job: {types: [string], maxLength: 512}
    .limit: {types: [integer], min: 0}
    .more: {types: [integer], min: 0}
    .node: {types: [string], maxLength: 512}
    .operator: {types: [string], maxLength: 512}
    .port: {types: [integer], min: 0}
    .preemptionFailed: {types: [boolean]}
    .runtime: {types: [string], maxLength: 512}
    .secrets:
      types: [array]
      maxItems: 64
      "[]": {types: [string], maxLength: 512}
    .setting: {types: [string], maxLength: 512}
    .shortages:
      types: [array]
      maxItems: 64
      "[]":
        types: [object]
        .free: {types: [number], required: true}
        .isOffered: {types: [boolean]}
        .needs: {types: [number], required: true}
        .resource: {types: [string], maxLength: 512, required: true}
    .signal: {types: [string], maxLength: 512}
    .slot: {types: [integer], min: 0}
    .task: {types: [string], maxLength: 512}
    .value: {types: [string], maxLength: 512}
    .variables:
      types: [array]
      maxItems: 64
      "[]": {types: [string], maxLength: 512}
  .createdStamp: {types: [integer], min: 0, required: true}
  .failures: {types: [integer], min: 0, required: true}
  .healthy: {types: [boolean], required: true}
  .host: {types: [string], minLength: 7, maxLength: 15, pattern: "^\\d{1,3}(\\.\\d{1,3}){3}$"}
  .id: {types: [string], minLength: 1, maxLength: 144, required: true}
  .images:
    types: [object]
    maxItems: 64
    .*: {types: [string], maxLength: 71, pattern: "^sha256:[0-9a-f]{64}$"}
  .isStandby: {types: [boolean]}
  .isStrict: {types: [boolean]}
  .job: {types: [string], minLength: 1, maxLength: 128, required: true}
  .nodeLosses:
    types: [array]
    maxItems: 8
    "[]": {types: [integer], min: 0}
  .ports:
    types: [object]
    maxItems: 2048
    required: true
    .*: {types: [integer], min: 0, max: 65535}
  .preemptedFor:
    types: [object]
    .job: {types: [string], maxLength: 128, required: true}
    .slot: {types: [integer], min: 0, required: true}
  .proven: {types: [boolean]}
  .reason: {types: ["null", string], maxLength: 4096, required: true}
  .reservation: &reservation
    types: [object]
    .cpu: {types: [integer], min: 0, max: 1000000, default: "0"}
    .disk: {types: [integer], min: 0, max: 1073741824, default: "0"}
    .gpu: {types: [integer], min: 0, max: 1024, default: "0"}
    .memory: {types: [integer], min: 0, max: 16777216, default: "0"}
    .ports:
      types: [array]
      maxItems: 1024
      "[]": {types: [integer], min: 1, max: 65535}
  .reserved: &reserved
    types: [array]
    maxItems: 32
    "[]":
      types: [object]
      .cpu: {types: [integer], min: 0, max: 1000000, default: "0"}
      .disk: {types: [integer], min: 0, max: 1073741824, default: "0"}
      .gpu: {types: [integer], min: 0, max: 1024, default: "0"}
      .job: {types: [string], minLength: 1, maxLength: 128, pattern: "^[a-z0-9]([a-z0-9./-]*[a-z0-9])?$", required: true}
      .memory: {types: [integer], min: 0, max: 16777216, default: "0"}
  .resources:
    types: [object]
    required: true
    .cpu: {types: [integer], min: 0, max: 1000000, default: "100"}
    .devices:
      types: [object]
      maxItems: 34
      .*: {types: [integer], min: 1, max: 1024}
    .disk: {types: [integer], min: 0, max: 1073741824, default: "0"}
    .gpu: {types: [integer], min: 0, max: 1024, default: "0"}
    .memory: {types: [integer], min: 0, max: 16777216, default: "64"}
  .revision: {types: [string], maxLength: 256}
  .runningSince: {types: [integer, "null"], min: 0, required: true}
  .slot: {types: [integer], min: 0, max: 9999, required: true}
  .specHash: {types: [string], maxLength: 32, required: true}
  .state: {types: [string], values: [complete, failed, pending, running, starting, stopping], required: true}
  .succeeds:
    types: [object]
    .allocation: {types: [string], minLength: 1, maxLength: 144, required: true}
    .rebalance: {types: [string], minLength: 1, maxLength: 32, required: true}
  .tasks:
    types: [array]
    maxItems: 64
    required: true
    "[]":
      types: [object]
      .cause: *cause
      .conditions: &conditions
        types: [array]
        maxItems: 8
        "[]":
          types: [object]
          .code: {types: [string], maxLength: 64, required: true}
          .count: {types: [integer], min: 0}
          .message: {types: [string], maxLength: 1024, required: true}
          .remedy: {types: [string], maxLength: 1024}
          .scope: {types: [string], maxLength: 64}
          .severity: {types: [string], maxLength: 64}
      .containerId: {types: ["null", string], maxLength: 256, required: true}
      .exitCode: {types: [integer, "null"], min: -2147483648, max: 4294967295, required: true}
      .failingCheck: {types: [string], maxLength: 4096}
      .failingCheckCause: *cause
      .image: {types: [string], maxLength: 256}
      .name: {types: [string], maxLength: 63, required: true}
      .pid: {types: [integer, "null"], min: 0, required: true}
      .reason: {types: ["null", string], maxLength: 4096, required: true}
      .restarts: {types: [integer], min: 0, required: true}
      .role: {types: [string], values: [init, last, main, prepare, sidecar]}
      .startedAt: {types: [integer, "null"], min: 0, required: true}
      .state: {types: [string], values: [backing-off, exited, pending, running, starting], required: true}
  .tries: {types: [integer], min: 0}
  .version: {types: [string], maxLength: 32, required: true}
  .volumes:
    types: [object]
    maxItems: 16
    .*: {types: [string], maxLength: 72}
  .voters:
    types: [object]
    .generation: {types: [integer], min: 0, required: true}
    .oldest: {types: [integer], min: 0, required: true}
  .wasHealthy: {types: [boolean]}
block-release/…: {types: [object]}
certificate/…:
  types: [object]
  .name: {types: [string], maxLength: 256, required: true}
conflict/…:
  types: [object]
  .body: {}
  .isConfirmed: {types: [boolean], required: true}
  .key: {types: [string], minLength: 1, maxLength: 256, required: true}
  .loser: &loser
    types: [object]
    required: true
    .author: {types: [string], minLength: 1, maxLength: 64, required: true}
    .counter: {types: [integer], min: 0, required: true}
    .isDeletion: {types: [boolean], required: true}
    .stamp: {types: [integer], min: 0, required: true}
  .winner: *loser
document/…:
  types: [object]
  .key: {types: [string], minLength: 1, maxLength: 64}
  .text: {types: [string], maxLength: 61440, pattern: "^[ -~]*$", required: true}
drain/…:
  types: [object]
  .cordoned: {types: [boolean]}
  .deadlineMs: {types: [integer], min: 0}
  .draining: {types: [boolean], required: true}
  .withVolumes: {types: [boolean]}
forgotten/…: {types: [object]}
isolation/…:
  types: [object]
  .allow:
    types: [array]
    maxItems: 63
    default: "[]"
    "[]": {types: [string], minLength: 1, maxLength: 128}
job/…/cancellation:
  types: [object]
  .version: {types: [string], minLength: 1, maxLength: 32, required: true}
job/…/count:
  types: [object]
  .count: {types: [integer], min: 0, max: 10000, required: true}
job/…/deaths:
  types: [object]
  .deaths:
    types: [array]
    maxItems: 32
    required: true
    "[]":
      types: [object]
      .at: {types: [integer], min: 0, required: true}
      .member: {types: [string], minLength: 1, maxLength: 64, required: true}
job/…/end:
  types: [object]
  .count: {types: [integer], min: 0, required: true}
  .skipped: {types: [string], maxLength: 4096}
  .version: {types: [string], minLength: 1, maxLength: 32, required: true}
job/…/outcomes:
  types: [object]
  .outcomes:
    types: [array]
    maxItems: 8
    required: true
    "[]":
      types: [object]
      .cause: *cause
      .reason: {types: ["null", string], maxLength: 4096, required: true}
      .state: {types: [string], values: [failed, promoted], required: true}
      .version: {types: [string], minLength: 1, maxLength: 32, required: true}
job/…/pause:
  types: [object]
  .paused: {types: [boolean], required: true}
  .version: {types: [string], minLength: 1, maxLength: 32, required: true}
job/…/promotion:
  types: [object]
  .version: {types: [string], minLength: 1, maxLength: 32, required: true}
job/…/proven:
  types: [object]
  .addresses: &addresses
    types: [object]
    maxItems: 64
    .*: {types: [string], maxLength: 15, pattern: "^10\\.(9[6-9]|10\\d|11[01])(\\.\\d{1,3}){2}$"}
  .born: {types: [integer], min: 0, default: "0"}
  .claims:
    types: [object]
    maxItems: 4096
    .*: {types: [integer], min: 0}
  .generation: {types: [integer], min: 0, required: true}
  .images:
    types: [object]
    maxItems: 64
    .*: {types: [string], maxLength: 71, pattern: "^sha256:[0-9a-f]{64}$"}
  .isPartial: {types: [boolean]}
  .restarted: {types: [integer], min: 0}
  .returnsTo: {types: [string], minLength: 1, maxLength: 32}
  .runs: {types: [string], minLength: 1, maxLength: 32}
  .settings:
    types: [object]
    .change: {types: [string], minLength: 1, maxLength: 16, required: true}
    .values:
      types: [object]
      maxItems: 4096
      required: true
      .*: {types: [string], maxLength: 32}
  .spec: &spec
    types: [object]
    required: true
    .affinities:
      types: [array]
      maxItems: 16
      default: "[]"
      "[]":
        types: [object]
        .attribute: {types: [string], minLength: 1, maxLength: 128, required: true}
        .value: {types: [string], maxLength: 256, required: true}
        .weight: {types: [integer], min: -100, max: 100, default: "50"}
    .after:
      types: [object]
      .jobs:
        types: [array]
        minItems: 1
        maxItems: 32
        required: true
        "[]": {types: [string], minLength: 1, maxLength: 128, pattern: "^[a-z0-9]([a-z0-9./-]*[a-z0-9])?$"}
      .when: {types: [string], values: [all-succeeded, any-failed, any-succeeded], default: '"all-succeeded"'}
    .autoscale:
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
    .batch:
      types: [object]
      .deadline: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$"}
      .keep: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$"}
      .parallelism: {types: [integer], min: 1, max: 10000}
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
    .network:
      types: [object]
      .egress: &egress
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
              .folderMatch: &folderMatch
                types: [array]
                maxItems: 64
                "[]": &folderMatch-2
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
              .match: *folderMatch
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
      .ingress: *egress
    .onHeal: {types: [string], values: [best-score, keep-original, keep-replacement, longest-running], default: '"keep-original"'}
    .parameters:
      types: [object]
      .optional: &optional
        types: [array]
        maxItems: 64
        "[]": {types: [string], minLength: 1, maxLength: 63, pattern: "^[A-Za-z][A-Za-z0-9_-]*$"}
      .payload: {types: [string], values: [forbidden, optional, required]}
      .required: *optional
    .preempt: {types: [boolean]}
    .priority: {types: [integer], min: 0, max: 100, default: "50"}
    .reservation: *reservation
    .reserved: *reserved
    .restart:
      types: [object]
      .attempts: {types: [integer], min: 0, max: 1000, default: "3"}
      .delay: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$", default: '"1s"'}
      .delayMax: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$", default: '"1m"'}
      .window: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$", default: '"5m"'}
    .run:
      types: [object]
      .job: {types: [string], minLength: 1, maxLength: 128, pattern: "^[a-z0-9]([a-z0-9./-]*[a-z0-9])?$", required: true}
      .parameters:
        types: [object]
        maxItems: 128
        .*: {types: [string], maxLength: 4096}
      .payload: {types: [string], maxLength: 21848, pattern: "^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$"}
    .schedule:
      types: [object]
      .after: *needs
      .catchUp: {types: [string], values: [all, last, none]}
      .concurrency: {types: [string], values: [allow, forbid, replace]}
      .cron: {types: [string], minLength: 1, maxLength: 256}
      .every: {types: [string], minLength: 1, maxLength: 128}
      .startDeadline: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$"}
      .timezone: {types: [string], minLength: 1, maxLength: 64}
      .when: {types: [string], values: [all-succeeded, any-failed, any-succeeded]}
    .services:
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
        .afterStart:
          types: [array]
          minItems: 1
          maxItems: 64
          "[]": {types: [string], maxLength: 16384}
        .artifacts:
          types: [array]
          maxItems: 256
          "[]":
            types: [object]
            .destination: {types: [string], minLength: 1, maxLength: 1024}
            .mount:
              types: [object]
              .owner: {types: [string], maxLength: 21, pattern: "^\\d{1,9}:\\d{1,9}$"}
              .subPath: {types: [string], minLength: 1, maxLength: 1024}
            .sha256: {types: [string], minLength: 64, maxLength: 64, pattern: "^[0-9a-f]{64}$", required: true}
            .source: &source {types: [string], minLength: 1, maxLength: 2048, pattern: "^(https?:\\/\\/[^\\s]+|hdfs:\\/\\/[a-z0-9][a-z0-9.-]*(:8020)?(\\/[^\\s/]+)+|maven:[A-Za-z0-9_][A-Za-z0-9._+-]*(:[A-Za-z0-9_][A-Za-z0-9._+-]*){2,4}|pypi:[A-Za-z0-9_][A-Za-z0-9._+-]*==[A-Za-z0-9_][A-Za-z0-9._+!-]*|npm:(@[A-Za-z0-9_][A-Za-z0-9._+-]*\\/)?[A-Za-z0-9_][A-Za-z0-9._+-]*@[A-Za-z0-9_][A-Za-z0-9._+-]*|conda:[A-Za-z0-9_][A-Za-z0-9._+-]*\\/[A-Za-z0-9_][A-Za-z0-9._+-]*\\/[A-Za-z0-9_][A-Za-z0-9._+-]*)$"}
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
    .update:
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
    .volumes:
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
  .version: {types: [string], minLength: 1, maxLength: 32, required: true}
job/…/runs:
  types: [object]
  .born: {types: [integer], min: 0, required: true}
  .droppedUpTo: {types: [integer], min: 0, required: true}
  .lastSuccess: {types: [integer, "null"], min: 0, required: true}
  .marks:
    types: [object]
    maxItems: 32
    .*: {types: [integer], min: 0}
  .runs:
    types: [array]
    maxItems: 40
    required: true
    "[]":
      types: [object]
      .at: {types: [integer], min: 0, required: true}
      .born: {types: [integer], min: 0, required: true}
      .end:
        types: [object]
        .cause: *cause
        .endedAt: {types: [integer], min: 0, required: true}
        .member: {types: ["null", string], maxLength: 64, required: true}
        .notedAt: {types: [integer], min: 0}
        .reason: {types: ["null", string], maxLength: 400, required: true}
        .startedAt: {types: [integer, "null"], min: 0, required: true}
        .state: {types: [string], values: [cancelled, complete, failed], required: true}
      .follows: {types: [string], maxLength: 128}
      .specHash: {types: [string], maxLength: 32, required: true}
      .startBy: {types: [integer], min: 0, required: true}
      .stopped: {types: [string], maxLength: 400}
      .version: {types: [string], minLength: 1, maxLength: 32, required: true}
  .settledUpTo: {types: [integer], min: 0, required: true}
  .timetable: {types: [string], maxLength: 32, required: true}
job/…/scale:
  types: [object]
  .born: {types: [integer], min: 0, required: true}
  .count: {types: [integer], min: 0, max: 10000, required: true}
  .from: {types: [string], maxLength: 32, required: true}
  .reason: {types: [string], maxLength: 512, required: true}
  .seen:
    types: [object]
    maxItems: 8
    required: true
    .*: {types: [integer], min: 0}
job/…/spec:
  types: [object]
  .addresses: *addresses
  .born: {types: [integer], min: 0, default: "0"}
  .claims:
    types: [object]
    maxItems: 4096
    .*: {types: [integer], min: 0}
  .generation: {types: [integer], min: 0, required: true}
  .images:
    types: [object]
    maxItems: 64
    .*: {types: [string], maxLength: 71, pattern: "^sha256:[0-9a-f]{64}$"}
  .restarted: {types: [integer], min: 0}
  .returnsTo: {types: [string], minLength: 1, maxLength: 32}
  .runs: {types: [string], minLength: 1, maxLength: 32}
  .spec: *spec
join-token/…:
  types: [object]
  .digest: {types: [string], minLength: 64, maxLength: 64, required: true}
  .expiresAt: {types: [integer], min: 0, required: true}
  .isRevoked: {types: [boolean], required: true}
  .key: {types: [string], minLength: 1, maxLength: 64, required: true}
  .parent: {types: [string], minLength: 1, maxLength: 64}
  .uses: {types: [integer], min: 1, max: 1000, required: true}
kept/…:
  types: [object]
  .keys:
    types: [array]
    maxItems: 8192
    required: true
    "[]": {types: [integer], min: 0, max: 4294967295}
labels/…:
  types: [object]
  .labels:
    types: [object]
    maxItems: 64
    required: true
    .*: {types: ["null", string], maxLength: 1024}
lock/…:
  types: [object]
  .isLocked: {types: [boolean], required: true}
mesh/…/ready:
  types: [object]
  .since: {types: [integer], min: 0, required: true}
mesh/…/setting:
  types: [object]
  .cidr: {types: [string], maxLength: 18, required: true}
  .isForced: {types: [boolean]}
  .isOn: {types: [boolean], required: true}
  .mtu: {types: [integer], min: 576, max: 9000, required: true}
  .since: {types: [integer], min: 0, required: true}
  .tunnel: {types: [string], values: [none, wireguard], required: true}
network-policy/…:
  types: [object]
  .egress: *egress
  .ingress: *egress
  .match:
    types: [array]
    maxItems: 64
    required: true
    "[]": *folderMatch-2
node/…:
  types: [object]
  .addresses:
    types: [array]
    maxItems: 64
    required: true
    "[]": {types: [string], maxLength: 1024}
  .aggregates: {types: [boolean]}
  .apiPort: {types: [integer], min: 1, max: 65535}
  .awayUntil: {types: [integer, "null"], min: 0, required: true}
  .bindHost: {types: [string], maxLength: 256}
  .block:
    types: [object]
    .cidr: {types: [string], maxLength: 18, pattern: "^(\\d{1,3}\\.){3}0\\/24$", required: true}
    .claimedAt: {types: [integer], min: 0, required: true}
    .generation: {types: [integer], min: 0, required: true}
  .canRebalance: {types: [boolean]}
  .capacity:
    types: [object]
    required: true
    .cpu: {types: [integer], min: 0, max: 1000000, default: "100"}
    .disk: {types: [integer], min: 0, max: 1073741824, default: "0"}
    .gpu: {types: [integer], min: 0, max: 1024, default: "0"}
    .memory: {types: [integer], min: 0, max: 16777216, default: "64"}
  .clockAheadMs: {types: [integer], min: -9007199254740991}
  .commit: {types: [string], maxLength: 64}
  .conditions: *conditions
  .coordinates: {types: [boolean]}
  .devices:
    types: [object]
    maxItems: 32
    .*: {types: [integer], min: 0, max: 1024}
  .dialsRelays: {types: [boolean]}
  .hasFrameworks: {types: [boolean]}
  .hasInstanceControls: {types: [boolean]}
  .hasQuotas: {types: [boolean]}
  .hasReasonCodes: {types: [boolean]}
  .hasRoster: {types: [boolean]}
  .host: {types: [string], maxLength: 256, required: true}
  .installation:
    types: [object]
    .arch: {types: [string], maxLength: 16, required: true}
    .attempt:
      types: [object]
      .id: {types: [string], minLength: 1, maxLength: 32, required: true}
      .reason: {types: [string], maxLength: 4096}
      .state: {types: [string], maxLength: 32, required: true}
    .versions:
      types: [array]
      maxItems: 16
      required: true
      "[]": {types: [string], maxLength: 64}
  .isBehind: {types: [boolean]}
  .isLeaving: {types: [boolean]}
  .joins: {types: [boolean]}
  .keys:
    types: [array]
    maxItems: 16
    "[]": {types: [string], maxLength: 64}
  .labels:
    types: [object]
    maxItems: 1024
    required: true
    .*: {types: [string], maxLength: 1024}
  .lacksBlock: {types: [boolean]}
  .mesh:
    types: [object]
    .certificate: {types: [string], maxLength: 64}
    .endpoints:
      types: [array]
      maxItems: 16
      "[]": {types: [string], maxLength: 256}
    .enforcesPolicy: {types: [boolean]}
    .hasAddresses: {types: [boolean]}
    .key: {types: [string], maxLength: 64}
    .lacks:
      types: [array]
      maxItems: 16
      "[]": {types: [string], maxLength: 64}
    .relayPort: {types: [integer], min: 1, max: 65535}
    .serves: {types: [string], maxLength: 18}
  .name: {types: [string], maxLength: 256, required: true}
  .offersRelay: {types: [boolean]}
  .platform: {types: [string], maxLength: 64}
  .policy:
    types: [object]
    maxItems: 64
    .*:
      types: [array]
      maxItems: 64
      "[]": {types: [string], maxLength: 8192}
  .realCpu: {types: [integer], min: 0}
  .relays:
    types: [array]
    maxItems: 8
    "[]": {types: [string], maxLength: 128}
  .runtimes:
    types: [array]
    maxItems: 8
    required: true
    "[]": {types: [string], values: [docker, process]}
  .serviceCidr: {types: [string], maxLength: 18}
  .trims: {types: [boolean]}
  .troubles:
    types: [array]
    maxItems: 8
    "[]": {types: [string], maxLength: 4096}
  .version: {types: [string], maxLength: 256, required: true}
preemption/…:
  types: [object]
  .isOn: {types: [boolean], required: true}
quorum-use/…: {types: [object]}
quota/…:
  types: [object]
  .limit:
    types: [object]
    .cpu: {types: [integer], min: 0, max: 1099511627776}
    .disk: {types: [integer], min: 0, max: 1099511627776}
    .gpu: {types: [integer], min: 0, max: 1099511627776}
    .instances: {types: [integer], min: 0, max: 1099511627776}
    .memory: {types: [integer], min: 0, max: 1099511627776}
  .maxPriority: {types: [integer], min: 0, max: 100}
  .share:
    types: [object]
    .cpu: {types: [integer], min: 0, max: 1099511627776}
    .disk: {types: [integer], min: 0, max: 1099511627776}
    .gpu: {types: [integer], min: 0, max: 1099511627776}
    .memory: {types: [integer], min: 0, max: 1099511627776}
  .weight: {types: [integer], min: 1, max: 1000}
rebalance/…/automatic: &rebalance-automatic
  types: [object]
  .id: {types: [string], minLength: 1, maxLength: 32, required: true}
  .members: {types: [integer], min: 0, required: true}
  .moveVolumes: {types: [boolean], required: true}
  .moves:
    types: [array]
    minItems: 1
    maxItems: 2000
    required: true
    "[]": {types: [string], maxLength: 512, pattern: "^(\\S+) (\\d{1,4}) ([0-9a-f]{8}) (\\d{1,4}) (spread|affinity|load) (.*)$"}
  .parallel: {types: [integer], min: 1, max: 100, required: true}
  .stopFirst: {types: [boolean], required: true}
  .targets:
    types: [array]
    maxItems: 2000
    required: true
    "[]": {types: [string], minLength: 1, maxLength: 64}
rebalance/…/cancellation:
  types: [object]
  .id: {types: [string], minLength: 1, maxLength: 32, required: true}
rebalance/…/plan: *rebalance-automatic
rebalance/…/policy:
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
rebalance/…/progress:
  types: [object]
  .id: {types: [string], minLength: 1, maxLength: 32, required: true}
  .marks: {types: [string], maxLength: 2000, required: true}
rotation/…:
  types: [object]
  .graceUntil: {types: [integer], min: 0, required: true}
  .key: {types: [string], minLength: 1, maxLength: 64, required: true}
  .number: {types: [integer], min: 0, required: true}
  .revoked:
    types: [array]
    maxItems: 256
    required: true
    "[]":
      types: [object]
      .member: {types: [string], minLength: 1, maxLength: 64, required: true}
      .name: {types: [string], maxLength: 64, required: true}
secret/…:
  types: [object]
  .before:
    types: [object]
    .sealed: &sealed
      types: [object]
      required: true
      .key: {types: [string], minLength: 1, maxLength: 64, required: true}
      .text: {types: [string], minLength: 1, maxLength: 22528, required: true}
    .valueId: {types: [string], minLength: 1, maxLength: 32, required: true}
  .sealed: *sealed
  .setBy: {types: [string], minLength: 1, maxLength: 64, required: true}
  .valueId: {types: [string], minLength: 1, maxLength: 32}
trim/…:
  types: [object]
  .upTo: {types: [integer], min: 0, required: true}
upgrade/…:
  types: [object]
  .begunAt: {types: [integer], min: 0, required: true}
  .canary: {types: [string], minLength: 1, maxLength: 64, required: true}
  .files:
    types: [object]
    maxItems: 8
    required: true
    .*:
      types: [object]
      .sha256: {types: [string], minLength: 64, maxLength: 64, pattern: "^[0-9a-f]{64}$", required: true}
      .source: *source
  .from:
    types: [array]
    maxItems: 16
    required: true
    "[]": {types: [string], maxLength: 256}
  .id: {types: [string], minLength: 1, maxLength: 32, required: true}
  .isCanaryOnly: {types: [boolean], required: true}
  .isCancelled: {types: [boolean], required: true}
  .parallel: {types: [integer], min: 1, max: 100000, required: true}
  .startMs: {types: [integer], min: 0, required: true}
  .version: {types: [string], maxLength: 64, pattern: "^\\d+\\.\\d+\\.\\d+(-[a-z0-9.]+)?$", required: true}
  .watchMs: {types: [integer], min: 0, required: true}
variable/…:
  types: [object]
  .setBy: {types: [string], minLength: 1, maxLength: 64, required: true}
  .value: {types: [string], maxLength: 16384, required: true}
volume-deletion/…:
  types: [object]
  .copy: &copy
    types: [object]
    .archives:
      types: [array]
      maxItems: 16
      required: true
      "[]": {types: [string], minLength: 64, maxLength: 64, pattern: "^[0-9a-f]{64}$"}
    .at: {types: [integer], min: 0, required: true}
  .goesOn: {types: [boolean]}
  .isKept: {types: [boolean]}
  .stopsInstance: {types: [boolean]}
volume-gift/…:
  types: [object]
  .job: {types: [string], minLength: 1, maxLength: 128, required: true}
volume-move/…:
  types: [object]
  .to: {types: [string], minLength: 1, maxLength: 64, required: true}
volume/…:
  types: [object]
  .allocation: {types: ["null", string], minLength: 1, maxLength: 144, required: true}
  .beginsWith:
    types: [array]
    maxItems: 16
    "[]": {types: [string], minLength: 64, maxLength: 64, pattern: "^[0-9a-f]{64}$"}
  .copy: *copy
  .copyFailure: {types: [string], maxLength: 512}
  .follows:
    types: [object]
    .at: {types: [integer], min: 0, required: true}
    .copiedAt: {types: [integer, "null"], min: 0, required: true}
    .generation: {types: [integer], min: 1, max: 1000000, required: true}
    .member: {types: [string], minLength: 1, maxLength: 64, required: true}
    .volume: {types: [string], minLength: 1, maxLength: 72, required: true}
  .isOfNode: {types: [boolean]}
  .isPrepared: {types: [boolean]}
  .isReserved: {types: [boolean]}
  .isShared: {types: [boolean]}
  .isTooFull: {types: [boolean]}
  .isUsed: {types: [boolean], required: true}
  .job: {types: [string], minLength: 1, maxLength: 128, required: true}
  .leftBehindAt: {types: [integer], min: 0}
  .move:
    types: [object]
    .as: {types: [string], minLength: 1, maxLength: 72, required: true}
    .stage: {types: [string], values: [copying, handed-over, past, taken], required: true}
    .to: {types: [string], minLength: 1, maxLength: 64, required: true}
  .moveFailure: {types: [string], maxLength: 512}
  .name: {types: [string], minLength: 1, maxLength: 63, required: true}
  .origin: {types: [string], minLength: 1, maxLength: 72}
  .ports:
    types: [object]
    maxItems: 2048
    .*: {types: [integer], min: 0, max: 65535}
  .size: {types: [integer], min: 0, required: true}
  .slot: {types: [integer], min: 0, max: 9999, required: true}
  .successor:
    types: [object]
    .member: {types: [string], minLength: 1, maxLength: 64, required: true}
    .volume: {types: [string], minLength: 1, maxLength: 72, required: true}
  .used: {types: [integer], min: 0}
voters/…:
  types: [object]
  .generation: {types: [integer], min: 0}
  .members:
    types: [array]
    maxItems: 21
    required: true
    "[]": {types: [string], minLength: 1, maxLength: 64}
