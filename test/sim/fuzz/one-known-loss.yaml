name: one-known-loss
about: A node knows of only one of the two losses of an instance.
members:
  count: 3
  classes:
    - name: usual
      weight: 1
      cpu: 4000
      memory: 16384
      disk: 100000
      gpu: 0
      labels: {}
  regions:
    - name: one
      weight: 1
links:
  sameRack:
    latency: 200us..7ms
    jitter: 0s
    loss: 0%
    duplication: 0%
clocks:
  skew: 60ms
  driftPpm: 75
workload:
  - load: jobs
    at: 1s
    within: 1s
    jobs: 2
    type: service
    count: 1..2
    cpu: 100..600
    memory: 32..512
    sizes: even
    ports: 50%
    constraints: []
    lifetimes: even
    takesMachineDown:
      after: 4s
      for: 47s
      share: 50%
    group: bad
  - load: arrivals
    at: 5s
    mean: 33s
    low: 20%
    acts:
      submit: 1
      scale: 2
      edit: 4
      delete: 1
    type: service
    count: 1..2
    cpu: 100..600
    memory: 32..512
    sizes: even
    ports: 50%
    constraints: []
    lifetimes: even
    takesMachineDown:
      after: 4s
      for: 47s
      share: 50%
    group: bad
  - load: framework
    at: 0s
    name: framework
    folder: mesos
    tasks: 6
    atOnce: 2
    cpu: 300
    memory: 128
    runs: 1s..20s
    kills: 20%
    checkpoint: true
    partitionAware: false
  - load: jobs
    at: 0s
    within: 1s
    jobs: 1
    type: batch
    count: 1
    cpu: 50..400
    memory: 32..512
    sizes: even
    ports: 50%
    constraints: []
    runs: 1s..25s
    lifetimes: even
    fields:
      schedule:
        every: 25s
        concurrency: replace
      restart:
        attempts: 2
    group: runs
  - load: jobs
    at: 0s
    within: 1s
    jobs: 1
    type: batch
    count: 1
    cpu: 50..400
    memory: 32..512
    sizes: even
    ports: 50%
    constraints: []
    runs: 1s..25s
    lifetimes: even
    fields:
      parameters: {}
    group: runs
  - load: jobs
    at: 1s
    within: 1s
    jobs: 1
    type: service
    count: 1..2
    cpu: 100..600
    memory: 32..512
    sizes: even
    ports: 50%
    constraints: []
    lifetimes: even
    onLost: wait
    healthyAfter: 0s..3s
    group: volumes
  - load: arrivals
    at: 5s
    mean: 35s
    low: 20%
    acts:
      submit: 1
      scale: 2
      edit: 4
      delete: 1
    type: service
    count: 1..2
    cpu: 100..600
    memory: 32..512
    sizes: even
    ports: 50%
    constraints: []
    lifetimes: even
    onLost: wait
    healthyAfter: 0s..3s
    group: volumes
  - load: volume-commands
    at: 20s
    mean: 7s
    acts:
      recover: 6
      move: 2
      restore: 2
      delete: 1
      give: 1
      pause: 1
      grow: 0
    pauses: 5s..60s
  - load: commands
    at: 10s
    mean: 12s
    acts:
      - dispatch
      - pause
      - forget
faults:
  - fault: power-off
    at: 25s
    mean: 100s
    for: 5s..80s
    target:
      count: 1..2
  - fault: freeze
    at: 29s
    mean: 100s
    for: 5s..80s
    target:
      count: 1
  - fault: stop-agent
    at: 15s
    for: 17s
    target:
      members:
        - n1
  - fault: cut
    at: 23s
    for: 60s..100s
    target:
      members:
        - n1
start: warm
durations:
  boot: 60s
  bootSpread: 1s
  safety: 110s
  liveness: 400s
expect: []
idleKnobs: tell
mayBeFull: true
promises:
  - S1
  - S2
  - S3
  - S4
  - S5
  - S6
  - S9
  - S11
  - quotas
encode: false
