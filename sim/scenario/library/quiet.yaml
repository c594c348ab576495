name: quiet
about: Nothing happens for a minute. This shows what a node costs.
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
durations: { safety: 60s }
expect:
  - falseDeaths = 0
  - messages <= 30
