# What this release offered to programs. It is recorded, and never edited.

flow: input
ack:
  types: [object]
  .exchange: {required: true}
  .incarnation: {types: [integer], min: 0, max: 4503599627370496, required: true}
  .sequence: {types: [integer], min: 0, max: 1099511627776, required: true}
  .type: {types: [string], values: [ack], required: true}
  .updates: &updates
    types: [array]
    maxItems: 1024
    required: true
    "[]":
      types: [object]
      .incarnation: {types: [integer], min: 0, max: 4503599627370496, required: true}
      .member: {types: [string], minLength: 1, maxLength: 64, required: true}
      .state: {types: [string], values: [alive, down, left, suspect], required: true}
aggregate:
  types: [object]
  .part: {required: true}
  .type: {types: [string], values: [aggregate], required: true}
awaited-news:
  types: [object]
  .records:
    types: [array]
    maxItems: 1
    required: true
    "[]": {}
  .type: {types: [string], values: [awaited-news], required: true}
begin-request:
  types: [object]
  .allocation: {types: [string], minLength: 1, maxLength: 144, required: true}
  .job: {types: [string], minLength: 1, maxLength: 128, required: true}
  .records:
    types: [array]
    maxItems: 1
    required: true
    "[]": {}
  .slot: {types: [integer], min: 0, max: 9999, required: true}
  .tries: {types: [integer], min: 0, max: 1000000, required: true}
  .type: {types: [string], values: [begin-request], required: true}
begin-response:
  types: [object]
  .allocation: {types: [string], minLength: 1, maxLength: 144, required: true}
  .mayBegin: {types: [boolean], required: true}
  .records:
    types: [array]
    maxItems: 1
    required: true
    "[]": {}
  .refusal: {types: ["null", string], maxLength: 512, required: true}
  .type: {types: [string], values: [begin-response], required: true}
claim:
  types: [object]
  .type: {types: [string], values: [claim], required: true}
  .updates: *updates
clock:
  types: [object]
  .ageMs: {types: [integer], min: 0, required: true}
  .isReply: {types: [boolean], required: true}
  .type: {types: [string], values: [clock], required: true}
consent-request:
  types: [object]
  .claim: {types: [string], minLength: 1, maxLength: 144, required: true}
  .job: {types: [string], minLength: 1, maxLength: 128, required: true}
  .type: {types: [string], values: [consent-request], required: true}
  .victims:
    types: [array]
    maxItems: 256
    required: true
    "[]": {types: [string], minLength: 1, maxLength: 144}
consent-response:
  types: [object]
  .claim: {types: [string], minLength: 1, maxLength: 144, required: true}
  .isGiven: {types: [boolean], required: true}
  .job: {types: [string], minLength: 1, maxLength: 128, required: true}
  .type: {types: [string], values: [consent-response], required: true}
introduce:
  types: [object]
  .isNew: {types: [boolean], required: true}
  .records:
    types: [array]
    maxItems: 1
    required: true
    "[]": {}
  .type: {types: [string], values: [introduce], required: true}
join:
  types: [object]
  .digest: {types: [string], maxLength: 16, required: true}
  .incarnation: {types: [integer], min: 0, max: 4503599627370496, required: true}
  .isNew: {types: [boolean], required: true}
  .type: {types: [string], values: [join], required: true}
load-report:
  types: [object]
  .loads:
    types: [array]
    maxItems: 256
    required: true
    "[]":
      types: [object]
      .cpu: {types: [integer], min: 0, max: 1000000000000}
      .instances: {types: [integer], min: 0, max: 1000000000000}
      .job: {types: [string], minLength: 1, maxLength: 128, required: true}
      .memory: {types: [integer], min: 0, max: 1000000000000}
      .open: {types: [integer], min: 0, max: 1000000000000}
      .query: &query
        types: [object]
        .trouble: {types: [string], maxLength: 200}
        .value: {types: [integer], min: 0, max: 1000000000000}
      .queue: *query
      .requests: {types: [integer], min: 0, max: 1000000000000}
  .origin: {types: [string], minLength: 1, maxLength: 64}
  .type: {types: [string], values: [load-report], required: true}
lock-release:
  types: [object]
  .id: {types: [integer], min: 0, required: true}
  .records: &records
    types: [array]
    maxItems: 256
    required: true
    "[]": &records-2
      types: [object]
      .author: {types: [string], minLength: 1, maxLength: 64, required: true}
      .body: {required: true}
      .counter: {types: [integer], min: 0, required: true}
      .key: {types: [string], minLength: 1, maxLength: 256, required: true}
      .replaces:
        types: ["null", object]
        required: true
        .author: {types: [string], minLength: 1, maxLength: 64, required: true}
        .counter: {types: [integer], min: 0, required: true}
      .signature: {types: [string], required: true}
      .stamp: {types: [integer], min: 0, required: true}
  .scope: {types: [string], minLength: 1, maxLength: 257, required: true}
  .type: {types: [string], values: [lock-release], required: true}
lock-request:
  types: [object]
  .base: &base
    types: [array]
    maxItems: 256
    required: true
    "[]": &base-2
      types: [object]
      .key: {types: [string], minLength: 1, maxLength: 256, required: true}
      .newest:
        types: [object]
        .author: {types: [string], minLength: 1, maxLength: 64, required: true}
        .counter: {types: [integer], min: 0, required: true}
        .stamp: {types: [integer], min: 0, required: true}
  .id: {types: [integer], min: 0, required: true}
  .scope: {types: [string], minLength: 1, maxLength: 257, required: true}
  .sentAt: {types: [integer], min: 0, required: true}
  .type: {types: [string], values: [lock-request], required: true}
lock-response:
  types: [object]
  .id: {types: [integer], min: 0, required: true}
  .isGranted: {types: [boolean], required: true}
  .isWanted: {types: [boolean]}
  .records: *records
  .scope: {types: [string], minLength: 1, maxLength: 257, required: true}
  .sentAt: {types: [integer], min: 0, required: true}
  .type: {types: [string], values: [lock-response], required: true}
member-table:
  types: [object]
  .digest: {types: [string], maxLength: 16, required: true}
  .isAnswer: {types: [boolean], required: true}
  .isLast: {types: [boolean], required: true}
  .type: {types: [string], values: [member-table], required: true}
  .updates: *updates
permit-request:
  types: [object]
  .allocation: {types: [string], minLength: 1, maxLength: 144, required: true}
  .job: {types: [string], minLength: 1, maxLength: 128, required: true}
  .slot: {types: [integer], min: 0, max: 9999, required: true}
  .type: {types: [string], values: [permit-request], required: true}
  .use:
    types: [object]
    required: true
    .cpu: {types: [integer], min: 0, required: true}
    .disk: {types: [integer], min: 0, required: true}
    .gpu: {types: [integer], min: 0, required: true}
    .instances: {types: [integer], min: 0, required: true}
    .memory: {types: [integer], min: 0, required: true}
permit-response:
  types: [object]
  .allocation: {types: [string], minLength: 1, maxLength: 144, required: true}
  .refusal: {types: ["null", string], maxLength: 512, required: true}
  .type: {types: [string], values: [permit-response], required: true}
place-request:
  types: [object]
  .allocation: {types: [string], minLength: 1, maxLength: 144, required: true}
  .ended:
    types: [array]
    maxItems: 5
    required: true
    "[]": {types: [string], minLength: 1, maxLength: 144}
  .failures: {types: [integer], min: 0, max: 1000000, required: true}
  .follows: {types: [string], minLength: 1, maxLength: 72}
  .job: {types: [string], minLength: 1, maxLength: 128, required: true}
  .records:
    types: [array]
    maxItems: 7
    required: true
    "[]": {}
  .replaces: {types: ["null", string], minLength: 1, maxLength: 144, required: true}
  .slot: {types: [integer], min: 0, max: 9999, required: true}
  .specHash: {types: [string], maxLength: 32, required: true}
  .succeeds: &succeeds
    types: [object]
    .allocation: {types: [string], minLength: 1, maxLength: 144, required: true}
    .rebalance: {types: [string], minLength: 1, maxLength: 32, required: true}
  .tries: {types: [integer], min: 0, max: 1000000}
  .type: {types: [string], values: [place-request], required: true}
  .version: {types: [string], maxLength: 32, required: true}
place-response:
  types: [object]
  .allocation: {types: ["null", string], minLength: 1, maxLength: 144, required: true}
  .availability:
    types: [object]
    .capacity: &capacity
      types: [object]
      required: true
      .cpu: {types: [integer], min: -1073741824, max: 1073741824, required: true}
      .disk: {types: [integer], min: -1073741824, max: 1073741824, required: true}
      .gpu: {types: [integer], min: -1073741824, max: 1073741824, required: true}
      .memory: {types: [integer], min: -1073741824, max: 1073741824, required: true}
    .committed: *capacity
    .counter: {types: [integer], min: 0, required: true}
    .member: {types: [string], minLength: 1, maxLength: 64, required: true}
    .used: *capacity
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
  .job: {types: [string], minLength: 1, maxLength: 128, required: true}
  .reason: {types: ["null", string], maxLength: 512, required: true}
  .records:
    types: [array]
    maxItems: 1
    required: true
    "[]": {}
  .requested: {types: [string], minLength: 1, maxLength: 144, required: true}
  .slot: {types: [integer], min: 0, max: 9999, required: true}
  .type: {types: [string], values: [place-response], required: true}
preempt-request:
  types: [object]
  .allocation: {types: [string], minLength: 1, maxLength: 144, required: true}
  .ended:
    types: [array]
    maxItems: 5
    required: true
    "[]": {types: [string], minLength: 1, maxLength: 144}
  .failures: {types: [integer], min: 0, max: 1000000, required: true}
  .follows: {types: [string], minLength: 1, maxLength: 72}
  .job: {types: [string], minLength: 1, maxLength: 128, required: true}
  .rankMax: {types: [integer], min: -1000, max: 1000, required: true}
  .records:
    types: [array]
    maxItems: 7
    required: true
    "[]": {}
  .replaces: {types: ["null", string], minLength: 1, maxLength: 144, required: true}
  .slot: {types: [integer], min: 0, max: 9999, required: true}
  .specHash: {types: [string], maxLength: 32, required: true}
  .succeeds: *succeeds
  .tries: {types: [integer], min: 0, max: 1000000}
  .type: {types: [string], values: [preempt-request], required: true}
  .version: {types: [string], maxLength: 32, required: true}
  .victims:
    types: [array]
    maxItems: 256
    required: true
    "[]": {types: [string], minLength: 1, maxLength: 144}
probe:
  types: [object]
  .exchange: {required: true}
  .incarnation: {types: [integer], min: 0, max: 4503599627370496, required: true}
  .sequence: {types: [integer], min: 0, max: 1099511627776, required: true}
  .type: {types: [string], values: [probe], required: true}
  .updates: *updates
probe-report:
  types: [object]
  .incarnation: {types: [integer], min: 0, max: 4503599627370496, required: true}
  .reached: {types: [boolean], required: true}
  .subject: {types: [string], minLength: 1, maxLength: 64, required: true}
  .type: {types: [string], values: [probe-report], required: true}
probe-request:
  types: [object]
  .incarnation: {types: [integer], min: 0, max: 4503599627370496, required: true}
  .subject: {types: [string], minLength: 1, maxLength: 64, required: true}
  .type: {types: [string], values: [probe-request], required: true}
quorum-request:
  types: [object]
  .ballot: &ballot
    types: [object]
    required: true
    .by: {types: [string], minLength: 1, maxLength: 64, required: true}
    .generation: {types: [integer], min: 0, required: true}
    .life: {types: [integer], min: 0, required: true}
    .round: {types: [integer], min: 0, required: true}
  .base: *base
  .batch:
    types: [array]
    maxItems: 256
    "[]": *records-2
  .id: {types: [integer], min: 0, required: true}
  .phase: {types: [string], values: [accept, prepare, read], required: true}
  .records: *records
  .related:
    types: [array]
    maxItems: 256
    "[]": *base-2
  .scope: {types: [string], minLength: 1, maxLength: 257, required: true}
  .skipsPrepare: {types: [boolean]}
  .type: {types: [string], values: [quorum-request], required: true}
quorum-response:
  types: [object]
  .accepted:
    types: [object]
    .ballot: *ballot
    .batch:
      types: [object]
      required: true
      .base: *base
      .records: *records
  .hasBase: {types: [boolean], required: true}
  .id: {types: [integer], min: 0, required: true}
  .isObsolete: {types: [boolean]}
  .isYes: {types: [boolean], required: true}
  .records: *records
  .round: {types: [integer], min: 0, required: true}
  .type: {types: [string], values: [quorum-response], required: true}
replicate:
  types: [object]
  .id: {types: [integer], min: 0, required: true}
  .records:
    types: [array]
    maxItems: 256
    "[]": {}
  .type: {types: [string], values: [replicate], required: true}
replicated:
  types: [object]
  .id: {types: [integer], min: 0, required: true}
  .type: {types: [string], values: [replicated], required: true}
stop-request:
  types: [object]
  .allocation: {types: [string], minLength: 1, maxLength: 144, required: true}
  .cause: *cause
  .isKill: {types: [boolean]}
  .reason: {types: [string], maxLength: 512, required: true}
  .type: {types: [string], values: [stop-request], required: true}
  .unlessHealthy: {types: [boolean]}
  .winner: {types: [string], minLength: 1, maxLength: 144}
suspect:
  types: [object]
  .incarnation: {types: [integer], min: 0, max: 4503599627370496, required: true}
  .subject: {types: [string], minLength: 1, maxLength: 64, required: true}
  .type: {types: [string], values: [suspect], required: true}
sync-answer:
  types: [object]
  .branches: &branches
    types: [object]
    .hashes:
      types: [array]
      maxItems: 512
      required: true
      "[]": {types: [string]}
    .paths:
      types: [array]
      maxItems: 512
      required: true
      "[]": {types: [string], maxLength: 8, pattern: "^[0-9a-f]*$"}
  .buckets: *branches
  .busy: {types: [boolean]}
  .id: {types: [integer], min: 0, required: true}
  .outages: &outages
    types: [object]
    .alone: &alone
      types: [object]
      .from: {types: [integer], min: 0, required: true}
      .to: {types: [integer], min: 0, required: true}
    .clusterId: {types: [integer], min: 0, required: true}
    .isNew: {types: [boolean]}
    .off: *alone
  .records:
    types: [array]
    maxItems: 256
    "[]": {}
  .resumeAt:
    types: [object]
    .index: {types: [integer], min: 0, max: 512, required: true}
    .key: {types: [string], minLength: 1, maxLength: 256, required: true}
    .version: {types: [integer], min: 0, max: 8, required: true}
  .root: {types: [string], required: true}
  .type: {types: [string], values: [sync-answer], required: true}
  .wanted: *branches
sync-ask:
  types: [object]
  .branches: *branches
  .id: {types: [integer], min: 0, required: true}
  .outages: *outages
  .recent: *branches
  .records:
    types: [array]
    maxItems: 256
    "[]": {}
  .resumeAt:
    types: [object]
    .key: {types: [string], minLength: 1, maxLength: 256, required: true}
    .version: {types: [integer], min: 0, max: 8, required: true}
  .root: {types: [string], required: true}
  .type: {types: [string], values: [sync-ask], required: true}
  .wanted: *branches
sync-root:
  types: [object]
  .isReply: {types: [boolean], required: true}
  .onlyOutages: {types: [boolean]}
  .outages: *outages
  .root: {types: [string], required: true}
  .type: {types: [string], values: [sync-root], required: true}
volume-handover:
  types: [object]
  .type: {types: [string], values: [volume-handover], required: true}
  .volumes:
    types: [array]
    maxItems: 16
    required: true
    "[]":
      types: [object]
      .body:
        types: [object]
        required: true
        .allocation: {types: ["null", string], minLength: 1, maxLength: 144, required: true}
        .beginsWith:
          types: [array]
          maxItems: 16
          "[]": {types: [string], minLength: 64, maxLength: 64, pattern: "^[0-9a-f]{64}$"}
        .copy:
          types: [object]
          .archives:
            types: [array]
            maxItems: 16
            required: true
            "[]": {types: [string], minLength: 64, maxLength: 64, pattern: "^[0-9a-f]{64}$"}
          .at: {types: [integer], min: 0, required: true}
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
      .id: {types: [string], minLength: 1, maxLength: 72, required: true}
volume-receipt:
  types: [object]
  .type: {types: [string], values: [volume-receipt], required: true}
  .volumes:
    types: [array]
    maxItems: 16
    required: true
    "[]":
      types: [object]
      .id: {types: [string], minLength: 1, maxLength: 72, required: true}
voters-request:
  types: [object]
  .absent:
    types: [array]
    maxItems: 42
    "[]": {types: [string], minLength: 1, maxLength: 64}
  .base: {types: [integer, "null"], min: 0, required: true}
  .generation: {types: [integer], min: 0, required: true}
  .members:
    types: [array]
    minItems: 1
    maxItems: 21
    "[]": {types: [string], minLength: 1, maxLength: 64}
  .records:
    types: [array]
    maxItems: 1
    required: true
    "[]": {}
  .round: {types: [integer], min: 0, required: true}
  .type: {types: [string], values: [voters-request], required: true}
voters-response:
  types: [object]
  .absent:
    types: [array]
    maxItems: 42
    "[]": {types: [string], minLength: 1, maxLength: 64}
  .accepted:
    types: [object]
    .by: {types: [string], minLength: 1, maxLength: 64, required: true}
    .members:
      types: [array]
      minItems: 1
      maxItems: 21
      required: true
      "[]": {types: [string], minLength: 1, maxLength: 64}
    .round: {types: [integer], min: 0, required: true}
  .generation: {types: [integer], min: 0, required: true}
  .highest:
    types: [object]
    required: true
    .generation: {types: [integer], min: 0, required: true}
    .round: {types: [integer], min: 0, required: true}
  .isLeaving: {types: [boolean], required: true}
  .phase: {types: [string], values: [accept, prepare], required: true}
  .quorumDigest: {types: ["null", string], maxLength: 64}
  .records:
    types: [array]
    maxItems: 1
    required: true
    "[]": {}
  .round: {types: [integer], min: 0, required: true}
  .type: {types: [string], values: [voters-response], required: true}
  .vote: {types: [string], values: [abstain, no, yes], required: true}
withdraw-request:
  types: [object]
  .claim: {types: [string], minLength: 1, maxLength: 144, required: true}
  .type: {types: [string], values: [withdraw-request], required: true}
