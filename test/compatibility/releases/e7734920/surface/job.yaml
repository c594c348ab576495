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
.reservation:
  types: [object]
  .cpu: {types: [integer], min: 0, max: 1000000, default: "0"}
  .disk: {types: [integer], min: 0, max: 1073741824, default: "0"}
  .gpu: {types: [integer], min: 0, max: 1024, default: "0"}
  .memory: {types: [integer], min: 0, max: 16777216, default: "0"}
  .ports:
    types: [array]
    maxItems: 1024
    "[]": {types: [integer], min: 1, max: 65535}
.reserved:
  types: [array]
  maxItems: 32
  "[]":
    types: [object]
    .cpu: {types: [integer], min: 0, max: 1000000, default: "0"}
    .disk: {types: [integer], min: 0, max: 1073741824, default: "0"}
    .gpu: {types: [integer], min: 0, max: 1024, default: "0"}
    .job: {types: [string], minLength: 1, maxLength: 128, pattern: "^[a-z0-9]([a-z0-9./-]*[a-z0-9])?$", required: true}
    .memory: {types: [integer], min: 0, max: 16777216, default: "0"}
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
        .source: {types: [string], minLength: 1, maxLength: 2048, pattern: "^(https?:\\/\\/[^\\s]+|hdfs:\\/\\/[a-z0-9][a-z0-9.-]*(:8020)?(\\/[^\\s/]+)+|maven:[A-Za-z0-9_][A-Za-z0-9._+-]*(:[A-Za-z0-9_][A-Za-z0-9._+-]*){2,4}|pypi:[A-Za-z0-9_][A-Za-z0-9._+-]*==[A-Za-z0-9_][A-Za-z0-9._+!-]*|npm:(@[A-Za-z0-9_][A-Za-z0-9._+-]*\\/)?[A-Za-z0-9_][A-Za-z0-9._+-]*@[A-Za-z0-9_][A-Za-z0-9._+-]*|conda:[A-Za-z0-9_][A-Za-z0-9._+-]*\\/[A-Za-z0-9_][A-Za-z0-9._+-]*\\/[A-Za-z0-9_][A-Za-z0-9._+-]*)$"}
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
