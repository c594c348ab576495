name: more-machines
about: A service that sleeps is woken, and outgrows its cluster. Machines are asked for, and given back when it sleeps again.
members:
  count: 3
  classes: [{ name: fixed, cpu: 2000 }]
start: warm
workload:
  - load: traffic
    autoscale: { min: 0, max: 20, requests: 20, cooldown: 20s }
    cpu: 1000
    serves: 50
    rates:
      - { at: 30s, rate: 10 }
      - { at: 40s, rate: 250 }
      - { at: 120s, rate: 0 }
  - load: machines
    pools: [{ name: spare, cpu: 4000, memory: 8192, max: 5 }]
    comeAfter: 20s
    removeAfter: 20s
durations: { safety: 200s }
expect:
  - requests.failed = 0
  - machines.added = 2
  - machines.removed = 2
