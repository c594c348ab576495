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
claim:
  types: [object]
  .type: {types: [string], values: [claim], required: true}
  .updates: *updates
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
member-table:
  types: [object]
  .digest: {types: [string], maxLength: 16, required: true}
  .isAnswer: {types: [boolean], required: true}
  .isLast: {types: [boolean], required: true}
  .type: {types: [string], values: [member-table], required: true}
  .updates: *updates
place-request:
  types: [object]
  .allocation: {types: [string], minLength: 1, maxLength: 144, required: true}
  .essence: {types: [string], maxLength: 32, required: true}
  .failures: {types: [integer], min: 0, max: 1000000, required: true}
  .job: {types: [string], minLength: 1, maxLength: 128, required: true}
  .over:
    types: [array]
    maxItems: 5
    required: true
    "[]": {types: [string], minLength: 1, maxLength: 144}
  .records:
    types: [array]
    maxItems: 4
    required: true
    "[]": {}
  .replaces: {types: ["null", string], minLength: 1, maxLength: 144, required: true}
  .slot: {types: [integer], min: 0, max: 9999, required: true}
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
  .reason: {types: [string], maxLength: 512, required: true}
  .type: {types: [string], values: [stop-request], required: true}
  .unlessHealthy: {types: [boolean]}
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
  .lived: &lived
    types: [object]
    .alone: &alone
      types: [object]
      .from: {types: [integer], min: 0, required: true}
      .to: {types: [integer], min: 0, required: true}
    .isNew: {types: [boolean]}
    .off: *alone
    .origin: {types: [integer], min: 0, required: true}
  .next:
    types: [object]
    .index: {types: [integer], min: 0, max: 512, required: true}
    .key: {types: [string], minLength: 1, maxLength: 256, required: true}
    .version: {types: [integer], min: 0, max: 8, required: true}
  .records:
    types: [array]
    maxItems: 256
    "[]": {}
  .root: {types: [string], required: true}
  .type: {types: [string], values: [sync-answer], required: true}
  .wanted: *branches
sync-ask:
  types: [object]
  .after:
    types: [object]
    .key: {types: [string], minLength: 1, maxLength: 256, required: true}
    .version: {types: [integer], min: 0, max: 8, required: true}
  .branches: *branches
  .id: {types: [integer], min: 0, required: true}
  .lived: *lived
  .recent: *branches
  .records:
    types: [array]
    maxItems: 256
    "[]": {}
  .root: {types: [string], required: true}
  .type: {types: [string], values: [sync-ask], required: true}
  .wanted: *branches
sync-root:
  types: [object]
  .answer: {types: [boolean], required: true}
  .lived: *lived
  .retold: {types: [boolean]}
  .root: {types: [string], required: true}
  .type: {types: [string], values: [sync-root], required: true}
