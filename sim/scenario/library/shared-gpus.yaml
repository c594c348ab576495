name: shared-gpus
about: Jobs share GPUs, take whole ones, devices and cores, and a rack is lost.
members:
  count: 60
  classes:
    - { name: plain, weight: 1, cpu: 16000, memory: 65536, devices: { cores: 8 } }
    - { name: gpu, weight: 1, cpu: 32000, memory: 131072, gpu: 4, devices: { fpga: 2 } }
  regions:
    - { name: north, rackSize: 10 }
start: warm
workload:
  - { load: jobs, within: 3s, jobs: 40, count: 1..4, gpuShare: 100..700 }
  - { load: jobs, within: 3s, jobs: 10, count: 1..2, gpu: 1..2 }
  - { load: jobs, within: 3s, jobs: 10, count: 1..4, devices: { fpga: 1 } }
  - { load: jobs, within: 3s, jobs: 10, count: 1..4, cores: 1..4 }
faults:
  - { fault: power-off, at: 10s, target: { racks: 1 }, for: 15s }
durations: { safety: 30s }
expect:
  - falseDeaths = 0
  - running >= 100%
