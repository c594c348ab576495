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
auth:
  values: [always, auto]
  default: '"auto"'
  key in the file: {}
  variable STARLING_AUTH: {}
capabilities:
  values: [NAME]
  key in the file: {}
  variable STARLING_CAPABILITIES: {}
cloud:
  values: [auto, aws, digitalocean, gce, none]
  default: '"none"'
  key in the file: {}
  variable STARLING_CLOUD: {}
cluster-token:
  values: [off, on]
  default: '"on"'
  key in the file: {}
  variable STARLING_CLUSTER_TOKEN: {}
config:
  variable STARLING_CONFIG: {}
container-users:
  values: ["0", "1", "10", "100", "1000", "10000", "100000", "1000000", "1073741824", "16777216", "2", "20", "256", 3000-3999]
  key in the file: {}
  variable STARLING_CONTAINER_USERS: {}
cores:
  values: []
  key in the file: {}
  variable STARLING_CORES: {}
cpu:
  values: ["0", "1", "10", "100", "1000", "10000", "100000", "1000000", "2", "20", "256"]
  key in the file: {}
  variable STARLING_CPU: {}
cpu-overcommit:
  values: ["1", "10", "2", "20"]
  key in the file: {}
  variable STARLING_CPU_OVERCOMMIT: {}
data:
  values: [/ip4/127.0.0.1/tcp/4700]
  key in the file: {}
  variable STARLING_DATA: {}
devices:
  values: []
  key in the file: {}
  variable STARLING_DEVICES: {}
engine-free:
  values: ["0", "1", "10", "100", "1000", "10000", "100000", "1000000", "1073741824", "16777216", "2", "20", "256"]
  key in the file: {}
  variable STARLING_ENGINE_FREE: {}
exporters:
  values: [/ip4/127.0.0.1/tcp/4700]
  key in the file: {}
  variable STARLING_EXPORTERS: {}
host-network:
  values: [allow, deny]
  key in the file: {}
  variable STARLING_HOST_NETWORK: {}
host-paths:
  values: [/ip4/127.0.0.1/tcp/4700]
  key in the file: {}
  variable STARLING_HOST_PATHS: {}
image-keys:
  values: []
  key in the file: {}
  variable STARLING_IMAGE_KEYS: {}
images:
  values: [/ip4/127.0.0.1/tcp/4700, "0", "1", "10", "100", "1000", "10000", "100000", "1000000", "1073741824", 127.0.0.1:4700, "16777216", "2", "20", "256", 3000-3999, 72h, NAME, word]
  key in the file: {}
  variable STARLING_IMAGES: {}
ingress:
  values: [127.0.0.1:4700, "[::1]:4700"]
  key in the file: {}
  variable STARLING_INGRESS: {}
ingress-acme:
  values: []
  key in the file: {}
  variable STARLING_INGRESS_ACME: {}
ingress-certificate:
  values: []
  key in the file: {}
  variable STARLING_INGRESS_CERTIFICATE: {}
ingress-log:
  values: []
  key in the file: {}
  variable STARLING_INGRESS_LOG: {}
ingress-ports:
  values: []
  key in the file: {}
  variable STARLING_INGRESS_PORTS: {}
ingress-processes:
  values: []
  key in the file: {}
  variable STARLING_INGRESS_PROCESSES: {}
ingress-proxy:
  values: []
  key in the file: {}
  variable STARLING_INGRESS_PROXY: {}
ingress-tls:
  values: [127.0.0.1:4700, "[::1]:4700"]
  key in the file: {}
  variable STARLING_INGRESS_TLS: {}
join:
  values: [/ip4/127.0.0.1/tcp/4700, 127.0.0.1:4700, "[::1]:4700"]
  key in the file: {}
  variable STARLING_JOIN: {}
join-token:
  values: []
  key in the file: {}
  variable STARLING_JOIN_TOKEN: {}
keep-images:
  values: [72h]
  key in the file: {}
  variable STARLING_KEEP_IMAGES: {}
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
log-drivers:
  values: [/ip4/127.0.0.1/tcp/4700, "0", "1", "10", "100", "1000", "10000", "100000", "1000000", "1073741824", 127.0.0.1:4700, "16777216", "2", "20", "256", 3000-3999, 72h, NAME, word]
  key in the file: {}
  variable STARLING_LOG_DRIVERS: {}
log-level:
  values: [debug, error, info, trace, warn]
  default: '"info"'
  key in the file: {}
  variable STARLING_LOG_LEVEL: {}
memory:
  values: ["0", "1", "10", "100", "1000", "10000", "100000", "1000000", "16777216", "2", "20", "256"]
  key in the file: {}
  variable STARLING_MEMORY: {}
mesh-cidr:
  values: []
  key in the file: {}
  variable STARLING_MESH_CIDR: {}
mesh-tunnel:
  values: []
  key in the file: {}
  variable STARLING_MESH_TUNNEL: {}
name:
  values: ["0", "1", "10", "100", "1000", "10000", "100000", "1000000", "1073741824", "16777216", "2", "20", "256", 3000-3999, 72h, NAME, word]
  key in the file: {}
  variable STARLING_NAME: {}
names:
  values: [auto, off]
  default: '"auto"'
  key in the file: {}
  variable STARLING_NAMES: {}
new-privileges:
  values: [allow, deny]
  key in the file: {}
  variable STARLING_NEW_PRIVILEGES: {}
oidc:
  values: [/ip4/127.0.0.1/tcp/4700]
  key in the file: {}
  variable STARLING_OIDC: {}
on-stop:
  values: [keep, stop]
  default: '"stop"'
  key in the file: {}
  variable STARLING_ON_STOP: {}
outlets:
  values: [/ip4/127.0.0.1/tcp/4700]
  key in the file: {}
  variable STARLING_OUTLETS: {}
pools:
  values: [/ip4/127.0.0.1/tcp/4700]
  key in the file: {}
  variable STARLING_POOLS: {}
ports:
  values: [3000-3999]
  key in the file: {}
  variable STARLING_PORTS: {}
privileged-images:
  values: [/ip4/127.0.0.1/tcp/4700, "0", "1", "10", "100", "1000", "10000", "100000", "1000000", "1073741824", 127.0.0.1:4700, "16777216", "2", "20", "256", 3000-3999, 72h, NAME, word]
  key in the file: {}
  variable STARLING_PRIVILEGED_IMAGES: {}
process-users:
  values: ["0", "1", "10", "100", "1000", "10000", "100000", "1000000", "1073741824", "16777216", "2", "20", "256", 3000-3999, 72h, NAME, word]
  key in the file: {}
  variable STARLING_PROCESS_USERS: {}
processes:
  values: [auto, isolated, none, plain]
  key in the file: {}
  variable STARLING_PROCESSES: {}
protocol:
  .antiEntropyIntervalMs: {}
  .antiEntropySettleMs: {}
  .antiEntropyTimeoutMs: {}
  .availabilityIntervalMs: {}
  .awayMs: {}
  .busyMaxMs: {}
  .busyMs: {}
  .candidates: {}
  .candidatesSpilled: {}
  .endedRetentionMs: {}
  .fullMeshMax: {}
  .gossipGatherMs: {}
  .gossipIntervalMs: {}
  .handoverMs: {}
  .isolatedWaitMs: {}
  .leaseMs: {}
  .lostForGoodMs: {}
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
  .sitePatienceMs: {}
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
relay:
  values: [always, auto, off]
  default: '"auto"'
  key in the file: {}
  variable STARLING_RELAY: {}
runtime:
  values: [auto, docker, process]
  default: '"auto"'
  key in the file: {}
  variable STARLING_RUNTIME: {}
service-cidr:
  values: []
  key in the file: {}
  variable STARLING_SERVICE_CIDR: {}
service-discovery:
  values: [auto, off]
  default: '"auto"'
  key in the file: {}
  variable STARLING_SERVICE_DISCOVERY: {}
shared-volumes:
  values: [/ip4/127.0.0.1/tcp/4700, "0", "1", "10", "100", "1000", "10000", "100000", "1000000", "1073741824", 127.0.0.1:4700, "16777216", "2", "20", "256", 3000-3999, 72h, NAME, word]
  key in the file: {}
  variable STARLING_SHARED_VOLUMES: {}
sysctls:
  values: [/ip4/127.0.0.1/tcp/4700, "0", "1", "10", "100", "1000", "10000", "100000", "1000000", "1073741824", 127.0.0.1:4700, "16777216", "2", "20", "256", 3000-3999, 72h, NAME, word]
  key in the file: {}
  variable STARLING_SYSCTLS: {}
tls:
  values: [auto, optional, required]
  default: '"auto"'
  key in the file: {}
  variable STARLING_TLS: {}
tls-cert:
  values: []
  key in the file: {}
  variable STARLING_TLS_CERT: {}
tls-key:
  values: []
  key in the file: {}
  variable STARLING_TLS_KEY: {}
unpinned-images:
  values: [/ip4/127.0.0.1/tcp/4700, "0", "1", "10", "100", "1000", "10000", "100000", "1000000", "1073741824", 127.0.0.1:4700, "16777216", "2", "20", "256", 3000-3999, 72h, NAME, word]
  key in the file: {}
  variable STARLING_UNPINNED_IMAGES: {}
unsafe-sub-paths:
  values: [allow, deny]
  key in the file: {}
  variable STARLING_UNSAFE_SUB_PATHS: {}
upgrades:
  values: [auto, off]
  default: '"auto"'
  key in the file: {}
  variable STARLING_UPGRADES: {}
volume-drivers:
  values: [/ip4/127.0.0.1/tcp/4700, "0", "1", "10", "100", "1000", "10000", "100000", "1000000", "1073741824", 127.0.0.1:4700, "16777216", "2", "20", "256", 3000-3999, 72h, NAME, word]
  key in the file: {}
  variable STARLING_VOLUME_DRIVERS: {}
