name: mesos-chaos
about: Two Mesos frameworks want the same room, while their agents lose power, stand still and are cut off.
members:
  count: 5
  classes:
    - { name: small, cpu: 3000, memory: 8192 }
links:
  sameRack: { latency: 100us..2ms, loss: 0.5% }
clocks: { skew: 50ms }
start: warm
workload:
  - { load: framework, name: plain, tasks: 80, atOnce: 12, cpu: 700, runs: 1s..30s, kills: 15% }
  - {
      load: framework,
      name: aware,
      tasks: 80,
      atOnce: 12,
      cpu: 700,
      runs: 1s..30s,
      partitionAware: true,
    }
faults:
  - { fault: kill-agent, at: 5s, mean: 30s, target: { holders: true }, for: 1s..10s }
  - { fault: cut, at: 20s, mean: 60s, target: { holders: true }, for: 3s..40s }
  - { fault: power-off, at: 35s, mean: 60s, target: { count: 1 }, for: 5s..40s }
  - { fault: freeze, at: 50s, mean: 60s, target: { holders: true }, for: 1s..25s }
durations: { safety: 100s, liveness: 180s }
idleKnobs: tell
expect:
  - framework.finished >= 1
