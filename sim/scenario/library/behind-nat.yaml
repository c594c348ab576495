name: behind-nat
about: An office and a shop are behind NAT, and reach each other through public nodes. Two of those lose power.
members:
  count: 45
  regions:
    - { name: cloud }
    - { name: office, nat: true }
    - { name: shop, nat: true }
links:
  sameRack: { latency: 100us..500us }
  betweenRegions: { latency: 8ms..16ms, jitter: 1ms }
start: warm
workload:
  - { load: jobs, within: 5s, jobs: 20, count: 1..4, cpu: 200..600 }
  - { load: arrivals, at: 5s, mean: 2s, count: 1..2, cpu: 100..300 }
faults:
  - { fault: power-off, at: 15s, target: { members: [n0] }, for: 20s }
  - { fault: power-off, at: 25s, target: { members: [n3] }, for: 20s }
durations: { safety: 60s }
expect:
  - falseDeaths = 0
  - running >= 100%
