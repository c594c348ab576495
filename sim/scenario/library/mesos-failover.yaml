name: mesos-failover
about: The agent that holds the stream of a Mesos framework is killed again and again. No update is lost or invented.
members:
  count: 3
start: warm
workload:
  - { load: jobs, jobs: 3, count: 1..2, cpu: 200..500 }
  - {
      load: framework,
      at: 1s,
      tasks: 40,
      atOnce: 10,
      cpu: 500,
      runs: 1s..20s,
      kills: 15%,
      checkpoint: true,
    }
faults:
  - { fault: kill-agent, at: 6s, every: 14s, times: 3, target: { holders: true }, for: 2s..10s }
durations: { safety: 45s, liveness: 120s }
expect:
  - framework.failovers >= 3
  - framework.disorder = 0
  - framework.finished >= 10
