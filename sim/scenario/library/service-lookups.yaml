name: service-lookups
about: Clients look up services while a rack loses power. Only for some seconds do they get instances that are gone.
members:
  count: 60
  regions:
    - { name: one, rackSize: 6 }
start: warm
workload:
  - { load: jobs, within: 3s, jobs: 20, fill: 25%, count: 2..4, services: 100% }
  - { load: lookups, at: 8s, mean: 20ms }
faults:
  - { fault: power-off, at: 15s, target: { busiestRacks: 1 }, for: 20s }
durations: { safety: 40s }
expect:
  - lookups >= 1000
  - lookups.failed >= 1
  - lookups.failed <= 150
  - running.beforeRepair >= 100%
