name: one-way-loss
about: Some nodes are heard but hear nobody; others hear but are not heard.
members:
  count: 200
  classes:
    - { name: small, weight: 3, cpu: 8000, memory: 32768 }
    - { name: large, weight: 1, cpu: 32000, memory: 131072 }
  regions:
    - { name: north, rackSize: 20 }
    - { name: south, rackSize: 20 }
links:
  sameRack: { latency: 50us..150us, jitter: 50us }
  sameRegion: { latency: 150us..600us, jitter: 100us }
  betweenRegions: { latency: 8ms..16ms, jitter: 1ms }
start: warm
clocks: { skew: 20ms, driftPpm: 30 }
workload:
  - { load: jobs, within: 5s, jobs: 100, count: 1..6, cpu: 200..1500, memory: 256..4096 }
faults:
  - { fault: deafen, at: 10s, target: { share: 3% }, direction: in, for: 20s }
  - { fault: deafen, at: 15s, target: { share: 3% }, direction: out, for: 20s }
durations: { safety: 45s }
expect:
  - running >= 100%
