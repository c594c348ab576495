name: load-spike
about: The requests of a service go from 10 to 1,000 a second and back. Its instances follow, and no request fails.
members: { count: 20 }
start: warm
workload:
  - load: traffic
    autoscale: { min: 1, max: 20, requests: 120, cooldown: 5s }
    serves: 200
    rates:
      - { at: 5s, rate: 10 }
      - { at: 20s, rate: 1000 }
      - { at: 80s, rate: 10 }
durations: { safety: 110s }
expect:
  - scaling.follow <= 15s
  - scaling.flaps = 0
  - requests.failed = 0
