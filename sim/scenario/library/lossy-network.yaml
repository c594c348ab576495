name: lossy-network
about: One packet in twenty is lost for ten minutes, and no live node is declared down.
members:
  count: 200
  classes:
    - { name: small, weight: 3, cpu: 8000, memory: 32768 }
    - { name: large, weight: 1, cpu: 32000, memory: 131072 }
  regions:
    - { name: north, rackSize: 20 }
    - { name: south, rackSize: 20 }
links:
  sameRack: { latency: 50us..150us, jitter: 50us, loss: 5% }
  sameRegion: { latency: 150us..600us, jitter: 100us, loss: 5% }
  betweenRegions: { latency: 8ms..16ms, jitter: 1ms, loss: 5% }
start: warm
clocks: { skew: 20ms, driftPpm: 30 }
durations: { safety: 10m }
expect:
  - falseDeaths = 0
