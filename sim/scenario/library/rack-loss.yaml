name: rack-loss
about: A rack loses power at once. Its work runs elsewhere within seconds, and the rack comes back.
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
  - { load: jobs, within: 5s, jobs: 100, fill: 25%, count: 1..6, cpu: 200..1500, memory: 256..4096 }
faults:
  - { fault: power-off, at: 15s, target: { busiestRacks: 1 }, for: 25s }
durations: { safety: 50s }
expect:
  - detection.p99 <= 10s
  - falseDeaths = 0
  - moves >= 1
  - running.beforeRepair >= 100%
  - running >= 100%
