name: many-instances
about: A hundred thousand instances come at once, 200 for each node, and the agents have one core each.
members:
  count: 500
  classes:
    - { name: usual, cpu: 25000, memory: 65536 }
  regions:
    - { name: one, rackSize: 20 }
links:
  sameRack: { latency: 50us..150us, jitter: 50us }
  sameRegion: { latency: 150us..600us, jitter: 100us }
start: warm
cpuCost: true
shardHolders: 3
workload:
  - { load: jobs, at: 1s, within: 1s, fill: 80%, count: 200, cpu: 100, memory: 128, ports: 0% }
durations: { safety: 10s, liveness: 300s }
expect:
  - refused = 0
  - falseDeaths = 0
  - moves = 0
  - running >= 100%
  - placement.rate >= 3750
  - agent.wait <= 1s
