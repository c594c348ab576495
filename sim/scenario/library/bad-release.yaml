name: bad-release
about: New versions and new jobs take their machines down 2 s after each start. Each is stopped after two machines.
members:
  count: 20
start: warm
workload:
  - { load: jobs, jobs: 2, count: 3 }
  - { load: edit, at: 20s, within: 60s, takesMachineDown: { after: 2s, for: 30s } }
  - { load: jobs, at: 80s, jobs: 1, count: 1, runs: 90s, takesMachineDown: { after: 2s, for: 30s } }
durations: { safety: 180s }
expect:
  - falseDeaths = 0
  - running >= 100%
