name: split-brain
about: A network partition splits the nodes into two halves. Both keep running, and agree again once it has healed.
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
  - load: arrivals
    at: 5s
    mean: 500ms
    acts: { submit: 4, scale: 3, edit: 2, delete: 1 }
    count: 1..6
faults:
  - { fault: cut, at: 10s, target: { share: 50% }, for: 25s }
durations: { safety: 45s }
expect:
  - converged <= 60s
  - running >= 100%
