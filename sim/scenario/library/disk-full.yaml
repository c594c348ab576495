name: disk-full
about: The disks of one node in five are full for a while, so they refuse writes.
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
  - { fault: fill-disk, at: 10s, target: { share: 20% }, for: 15s }
durations: { safety: 35s }
expect:
  - falseDeaths = 0
  - running >= 100%
