name: weekend
about: One node is off while two take jobs. Then their power fails for three days, and the first node runs alone.
members: { count: 3 }
start: warm
workload:
  - { load: jobs, at: 30s, within: 5s, jobs: 5, count: 1 }
  - { load: writes, mean: 2s }
faults:
  - { fault: power-off, at: 10s, target: { members: [n2] }, for: 60s }
  - { fault: power-off, at: 60s, target: { members: [n0, n1] }, for: 120s }
  - { fault: skip-time, at: 90s, every: 1s, times: 72, by: 1h }
durations: { safety: 200s }
expect:
  - running >= 100%
