name: scarce-room
about: Two folders of batch jobs fill the cluster. Urgent services come, and get their capacity at once.
members:
  count: 20
  classes:
    - { name: usual, cpu: 4000, memory: 16384 }
links:
  sameRack: { latency: 50us..150us, jitter: 50us }
start: warm
preemption: true
quotas:
  data: { share: { cpu: 30000 } }
  lab: { limit: { cpu: 30000 } }
workload:
  - {
      load: jobs,
      folder: data,
      jobs: 8,
      type: batch,
      count: 10,
      cpu: 1000,
      runs: 30s,
      priority: 20,
      stopGrace: 2s,
    }
  - {
      load: jobs,
      at: 3s,
      folder: lab,
      jobs: 4,
      type: batch,
      count: 10,
      cpu: 1000,
      runs: 30s,
      stopGrace: 2s,
    }
  - { load: jobs, at: 10s, within: 5s, jobs: 10, count: 1..2, cpu: 500..2000, priority: 90 }
durations: { safety: 25s }
expect:
  - preemptions >= 30
  - urgent.p99 <= 3s
  - running >= 100%
