name: volumes
about: Nodes with volumes fail and return while an operator recovers, moves, restores and deletes them. No data is lost silently.
members:
  count: 5
workload:
  - { load: jobs, jobs: 2, count: 1..2, onLost: wait, healthyAfter: 0s..30s }
  - { load: jobs, jobs: 2, count: 1..2, onLost: copy, healthyAfter: 0s..10s }
  - { load: jobs, jobs: 1, count: 1, onLost: new }
  - {
      load: arrivals,
      mean: 30s,
      acts: { submit: 2, scale: 1, edit: 3, delete: 0 },
      count: 1..2,
      onLost: wait,
      healthyAfter: 0s..30s,
    }
  - { load: volume-commands, at: 20s, mean: 4s }
faults:
  - { fault: power-off, at: 25s, mean: 70s, target: { count: 1 }, for: 1s..80s }
  - { fault: kill-agent, at: 40s, mean: 70s, target: { count: 1 }, for: 1s..40s }
  - { fault: cut, at: 60s, mean: 90s, target: { count: 1..2 }, for: 5s..70s }
  - { fault: freeze, at: 80s, mean: 120s, target: { count: 1 }, for: 1s..60s }
durations: { safety: 240s, liveness: 240s }
expect:
  - running >= 100%
promises: [S1, S2, S3, S4, S5, S11]
