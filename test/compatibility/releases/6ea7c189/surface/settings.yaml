# What this release offered to programs. It is recorded, and never edited.

flow: input
advertise:
  values: [word]
  key in the file: {}
  variable STARLING_ADVERTISE: {}
api:
  values: [127.0.0.1:4700, "[::1]:4700"]
  key in the file: {}
  variable STARLING_API: {}
config:
  variable STARLING_CONFIG: {}
cpu:
  values: ["0", "1", "10", "100", "1000", "10000", "100000", "1000000", "2", "20", "256"]
  key in the file: {}
  variable STARLING_CPU: {}
data:
  values: [/ip4/127.0.0.1/tcp/4700]
  key in the file: {}
  variable STARLING_DATA: {}
join:
  values: [/ip4/127.0.0.1/tcp/4700, 127.0.0.1:4700, "[::1]:4700"]
  key in the file: {}
  variable STARLING_JOIN: {}
key:
  values: [/ip4/127.0.0.1/tcp/4700]
  key in the file: {}
  variable STARLING_KEY: {}
labels:
  values: ["a=b,c=d"]
  key in the file: {}
  variable STARLING_LABELS: {}
listen:
  values: [127.0.0.1:4700, "[::1]:4700"]
  key in the file: {}
  variable STARLING_LISTEN: {}
log:
  values: [auto, json, pretty]
  default: '"auto"'
  key in the file: {}
  variable STARLING_LOG: {}
log-level:
  values: [debug, error, info, trace, warn]
  default: '"info"'
  key in the file: {}
  variable STARLING_LOG_LEVEL: {}
memory:
  values: ["0", "1", "10", "100", "1000", "10000", "100000", "1000000", "16777216", "2", "20", "256"]
  key in the file: {}
  variable STARLING_MEMORY: {}
name:
  values: ["0", "1", "10", "100", "1000", "10000", "100000", "1000000", "1073741824", "16777216", "2", "20", "256", 3000-3999, 72h, NAME, word]
  key in the file: {}
  variable STARLING_NAME: {}
on-stop:
  values: [keep, stop]
  default: '"stop"'
  key in the file: {}
  variable STARLING_ON_STOP: {}
ports:
  values: [3000-3999]
  key in the file: {}
  variable STARLING_PORTS: {}
protocol:
  .antiEntropyIntervalMs: {}
  .antiEntropySettleMs: {}
  .antiEntropyTimeoutMs: {}
  .availabilityIntervalMs: {}
  .awayMs: {}
  .candidates: {}
  .candidatesSpilled: {}
  .endedRetentionMs: {}
  .fullMeshMax: {}
  .gossipGatherMs: {}
  .gossipIntervalMs: {}
  .lostGraceMs: {}
  .lostGreetingIntervalMs: {}
  .maxClockDriftMs: {}
  .memberRetentionMs: {}
  .placementFormingMs: {}
  .placementSettleMs: {}
  .placementTimeoutMs: {}
  .probeIntervalMs: {}
  .probeTimeoutMs: {}
  .ringsMax: {}
  .ringsMin: {}
  .storageRetryMs: {}
  .suspicionMaxMs: {}
  .suspicionMinMs: {}
  .tombstoneTtlMs: {}
  .unknownJobGraceMs: {}
  .unknownMemberMs: {}
  .waitingRetryMs: {}
  .writeRetryMs: {}
  .writeTimeoutMs: {}
record:
  values: [/ip4/127.0.0.1/tcp/4700]
  key in the file: {}
  variable STARLING_RECORD: {}
runtime:
  values: [auto, docker, process]
  default: '"auto"'
  key in the file: {}
  variable STARLING_RUNTIME: {}
