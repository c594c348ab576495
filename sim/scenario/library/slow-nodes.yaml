name: slow-nodes
about: One agent in ten handles everything half a second late, and none of them is declared down.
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
  - { fault: slow, at: 10s, target: { share: 10% }, delay: 100ms..400ms, for: 30s }
durations: { safety: 50s }
expect:
  - falseDeaths = 0
  - running >= 100%
