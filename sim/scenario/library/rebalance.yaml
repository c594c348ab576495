name: rebalance
about: Ten nodes join fifty that are full. A rebalance moves a sixth of the instances, and no service is short of any.
members:
  count: 50
  classes:
    - { name: small, cpu: 6000, memory: 16384 }
start: warm
workload:
  - { load: jobs, within: 5s, jobs: 100, count: 3, cpu: 1000, memory: 1024 }
  - { load: rebalance, at: 45s, parallel: 20 }
faults:
  - { fault: add-members, at: 35s, count: 10 }
durations: { safety: 120s }
expect:
  - rebalance.planned >= 15%
  - rebalance.planned <= 18%
  - rebalance.made >= 100%
  - rebalance.others = 0
  - rebalance.below = 0
