name: site-outage
about: One of three sites loses its uplink for 10 s. No node is declared down, so no instance moves.
members:
  count: 45
  regions:
    - { name: cloud, site: true }
    - { name: office, site: true, nat: true }
    - { name: shop, site: true, nat: true }
links:
  sameRack: { latency: 100us..500us }
  betweenRegions: { latency: 8ms..16ms, jitter: 1ms }
start: warm
workload:
  - { load: jobs, within: 5s, jobs: 20, count: 1..4, cpu: 200..600 }
faults:
  - { fault: cut, at: 15s, target: { region: office }, for: 10s }
durations: { safety: 60s }
expect:
  - falseDeaths = 0
  - moves = 0
  - running >= 100%
