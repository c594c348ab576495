# What this release offered to programs. It is recorded, and never edited.

flow: input
types: [object]
.about: {types: [string], minLength: 1, maxLength: 160, required: true}
.clocks:
  types: [object]
  .driftPpm: {types: [integer], min: 0, max: 10000, default: "0"}
  .skew: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", default: '"0s"'}
.cpuCost: {types: [boolean]}
.durations:
  types: [object]
  .boot: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", default: '"60s"'}
  .bootSpread: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", default: '"1s"'}
  .liveness: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", default: '"90s"'}
  .safety: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", default: '"30s"'}
.encode: {types: [boolean], default: "false"}
.expect:
  types: [array]
  maxItems: 100
  default: "[]"
  "[]": {types: [string], minLength: 1, maxLength: 120}
.faults:
  types: [array]
  maxItems: 100
  default: "[]"
  "[]":
    types: [object]
    (fault=add-members):
      types: [object]
      .at: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", default: '"0s"'}
      .besideSeed: {types: [boolean]}
      .count: {types: [integer, string], min: 1, max: 1000000, maxLength: 16, pattern: "^([0-9]{1,7})\\.\\.([0-9]{1,7})$", required: true}
      .every: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .fault: {types: [string], values: [add-members], required: true}
      .mean: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .skew: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .times: {types: [integer], min: 1, max: 100000}
      .until: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
    (fault=change-address):
      types: [object]
      .at: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", default: '"0s"'}
      .every: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .fault: {types: [string], values: [change-address], required: true}
      .mean: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .target: &target
        types: [object]
        required: true
        .class: {types: [string], minLength: 1, maxLength: 40}
        .contested: {types: [integer], min: 1, max: 100}
        .count: {types: [integer, string], min: 1, max: 1000000, maxLength: 16, pattern: "^([0-9]{1,7})\\.\\.([0-9]{1,7})$"}
        .holders: {types: [boolean]}
        .members:
          types: [array]
          minItems: 1
          maxItems: 1000
          "[]": {types: [string], maxLength: 8, pattern: "^n(0|[1-9][0-9]*)$"}
        .rack: {types: [string], maxLength: 50, pattern: "^[a-z0-9-]+\\/[1-9][0-9]*$"}
        .racks: {types: [integer], min: 1, max: 1000}
        .region: {types: [string], minLength: 1, maxLength: 40}
        .regions: {types: [integer], min: 1, max: 100}
        .share: {types: [string], maxLength: 16, pattern: "^([0-9]{1,7})(?:\\.([0-9]{1,4}))?%$"}
      .times: {types: [integer], min: 1, max: 100000}
      .until: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
    (fault=cut):
      types: [object]
      .at: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", default: '"0s"'}
      .every: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .fault: {types: [string], values: [cut], required: true}
      .for: &for {types: [string], maxLength: 40, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)(?:\\.\\.([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h))?$"}
      .mean: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .other: &other
        types: [object]
        .class: {types: [string], minLength: 1, maxLength: 40}
        .contested: {types: [integer], min: 1, max: 100}
        .count: {types: [integer, string], min: 1, max: 1000000, maxLength: 16, pattern: "^([0-9]{1,7})\\.\\.([0-9]{1,7})$"}
        .holders: {types: [boolean]}
        .members:
          types: [array]
          minItems: 1
          maxItems: 1000
          "[]": {types: [string], maxLength: 8, pattern: "^n(0|[1-9][0-9]*)$"}
        .rack: {types: [string], maxLength: 50, pattern: "^[a-z0-9-]+\\/[1-9][0-9]*$"}
        .racks: {types: [integer], min: 1, max: 1000}
        .region: {types: [string], minLength: 1, maxLength: 40}
        .regions: {types: [integer], min: 1, max: 100}
        .share: {types: [string], maxLength: 16, pattern: "^([0-9]{1,7})(?:\\.([0-9]{1,4}))?%$"}
      .target: *target
      .times: {types: [integer], min: 1, max: 100000}
      .until: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
    (fault=deafen):
      types: [object]
      .at: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", default: '"0s"'}
      .direction: {types: [string], values: [in, out], default: '"in"'}
      .every: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .fault: {types: [string], values: [deafen], required: true}
      .for: *for
      .mean: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .other: *other
      .target: *target
      .times: {types: [integer], min: 1, max: 100000}
      .until: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
    (fault=destroy):
      types: [object]
      .at: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", default: '"0s"'}
      .every: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .fault: {types: [string], values: [destroy], required: true}
      .mean: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .target: *target
      .times: {types: [integer], min: 1, max: 100000}
      .until: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
    (fault=drain):
      types: [object]
      .at: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", default: '"0s"'}
      .every: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .fault: {types: [string], values: [drain], required: true}
      .for: *for
      .mean: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .target: *target
      .times: {types: [integer], min: 1, max: 100000}
      .until: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
    (fault=fail-starts):
      types: [object]
      .at: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", default: '"0s"'}
      .every: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .fault: {types: [string], values: [fail-starts], required: true}
      .for: *for
      .mean: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .share: {types: [string], maxLength: 16, pattern: "^([0-9]{1,7})(?:\\.([0-9]{1,4}))?%$", required: true}
      .target: *target
      .times: {types: [integer], min: 1, max: 100000}
      .until: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
    (fault=fill-disk):
      types: [object]
      .at: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", default: '"0s"'}
      .every: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .fault: {types: [string], values: [fill-disk], required: true}
      .for: *for
      .mean: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .target: *target
      .times: {types: [integer], min: 1, max: 100000}
      .until: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
    (fault=flap):
      types: [object]
      .at: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", default: '"0s"'}
      .down: &down {types: [string], maxLength: 40, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)(?:\\.\\.([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h))?$", required: true}
      .every: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .fault: {types: [string], values: [flap], required: true}
      .for: *for
      .mean: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .other: *other
      .target: *target
      .times: {types: [integer], min: 1, max: 100000}
      .until: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .up: *down
    (fault=flood):
      types: [object]
      .at: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", default: '"0s"'}
      .every: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .fault: {types: [string], values: [flood], required: true}
      .for: *for
      .mean: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .perSecond: {types: [integer], min: 1, max: 100000, required: true}
      .target: *target
      .times: {types: [integer], min: 1, max: 100000}
      .until: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
    (fault=freeze):
      types: [object]
      .at: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", default: '"0s"'}
      .every: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .fault: {types: [string], values: [freeze], required: true}
      .for: *for
      .mean: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .target: *target
      .times: {types: [integer], min: 1, max: 100000}
      .until: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
    (fault=jump-clock):
      types: [object]
      .at: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", default: '"0s"'}
      .by: {types: [string], maxLength: 21, pattern: "^-?[0-9]{1,9}(\\.[0-9]{1,3})?(us|ms|s|m|h)$", required: true}
      .every: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .fault: {types: [string], values: [jump-clock], required: true}
      .mean: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .target: *target
      .times: {types: [integer], min: 1, max: 100000}
      .until: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
    (fault=kill-agent):
      types: [object]
      .at: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", default: '"0s"'}
      .every: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .fault: {types: [string], values: [kill-agent], required: true}
      .for: *for
      .mean: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .target: *target
      .times: {types: [integer], min: 1, max: 100000}
      .until: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .within: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
    (fault=lose):
      types: [object]
      .at: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", default: '"0s"'}
      .every: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .fault: {types: [string], values: [lose], required: true}
      .for: *for
      .loss: {types: [string], maxLength: 16, pattern: "^([0-9]{1,7})(?:\\.([0-9]{1,4}))?%$", required: true}
      .mean: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .target: *target
      .times: {types: [integer], min: 1, max: 100000}
      .until: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
    (fault=power-off):
      types: [object]
      .at: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", default: '"0s"'}
      .every: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .fault: {types: [string], values: [power-off], required: true}
      .for: *for
      .mean: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .target: *target
      .times: {types: [integer], min: 1, max: 100000}
      .until: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .within: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
    (fault=restart-agent):
      types: [object]
      .at: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", default: '"0s"'}
      .every: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .fault: {types: [string], values: [restart-agent], required: true}
      .for: *for
      .mean: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .target: *target
      .times: {types: [integer], min: 1, max: 100000}
      .until: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .within: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
    (fault=slow):
      types: [object]
      .at: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", default: '"0s"'}
      .delay: *down
      .every: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .fault: {types: [string], values: [slow], required: true}
      .for: *for
      .mean: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .target: *target
      .times: {types: [integer], min: 1, max: 100000}
      .until: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
    (fault=stop-agent):
      types: [object]
      .at: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", default: '"0s"'}
      .every: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .fault: {types: [string], values: [stop-agent], required: true}
      .for: *for
      .mean: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .target: *target
      .times: {types: [integer], min: 1, max: 100000}
      .until: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .within: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
.idleKnobs: {types: [string], values: [fail, tell], default: '"fail"'}
.links:
  types: [object]
  .betweenRegions: &betweenRegions
    types: [object]
    .bandwidth: {types: [string], maxLength: 16, pattern: "^([1-9][0-9]{0,5})(Kbit|Mbit|Gbit)$"}
    .duplication: {types: [string], maxLength: 16, pattern: "^([0-9]{1,7})(?:\\.([0-9]{1,4}))?%$", default: '"0%"'}
    .jitter: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", default: '"0s"'}
    .latency: *down
    .loss: {types: [string], maxLength: 16, pattern: "^([0-9]{1,7})(?:\\.([0-9]{1,4}))?%$", default: '"0%"'}
  .sameRack:
    types: [object]
    required: true
    .bandwidth: {types: [string], maxLength: 16, pattern: "^([1-9][0-9]{0,5})(Kbit|Mbit|Gbit)$"}
    .duplication: {types: [string], maxLength: 16, pattern: "^([0-9]{1,7})(?:\\.([0-9]{1,4}))?%$", default: '"0%"'}
    .jitter: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", default: '"0s"'}
    .latency: *down
    .loss: {types: [string], maxLength: 16, pattern: "^([0-9]{1,7})(?:\\.([0-9]{1,4}))?%$", default: '"0%"'}
  .sameRegion: *betweenRegions
.mayBeFull: {types: [boolean]}
.members:
  types: [object]
  required: true
  .classes:
    types: [array]
    minItems: 1
    maxItems: 64
    default: '[{"name":"usual","weight":1,"cpu":4000,"memory":8192,"disk":100000,"gpu":0,"labels":{}}]'
    "[]":
      types: [object]
      .cpu: {types: [integer], min: 1, max: 1000000, default: "4000"}
      .devices:
        types: [object]
        maxItems: 32
        .*: {types: [integer], min: 1, max: 1024}
      .disk: {types: [integer], min: 0, max: 1073741824, default: "100000"}
      .gpu: {types: [integer], min: 0, max: 1024, default: "0"}
      .labels:
        types: [object]
        maxItems: 16
        default: "{}"
        .*: {types: [string], maxLength: 64}
      .memory: {types: [integer], min: 1, max: 16777216, default: "8192"}
      .name: {types: [string], minLength: 1, maxLength: 40, pattern: "^[a-z0-9]([a-z0-9-]*[a-z0-9])?$", required: true}
      .weight: {types: [integer], min: 1, max: 1000, default: "1"}
  .count: {types: [integer], min: 1, max: 1000000, required: true}
  .regions:
    types: [array]
    minItems: 1
    maxItems: 100
    default: '[{"name":"one","weight":1}]'
    "[]":
      types: [object]
      .name: {types: [string], minLength: 1, maxLength: 40, pattern: "^[a-z0-9]([a-z0-9-]*[a-z0-9])?$", required: true}
      .nat: {types: [boolean]}
      .rackSize: {types: [integer], min: 1, max: 10000}
      .racks: {types: [integer], min: 1, max: 10000}
      .site: {types: [boolean]}
      .weight: {types: [integer], min: 1, max: 1000, default: "1"}
.name: {types: [string], minLength: 1, maxLength: 40, pattern: "^[a-z0-9]([a-z0-9-]*[a-z0-9])?$", required: true}
.preemption: {types: [boolean]}
.promises:
  types: [array]
  maxItems: 10
  default: '["S1","S2","S3","S4"]'
  "[]": {types: [string], values: [S1, S11, S13, S2, S3, S4, S5, S6, S9, quotas]}
.quotas:
  types: [object]
  maxItems: 64
  .*:
    types: [object]
    .limit:
      types: [object]
      .cpu: {types: [integer], min: 0, max: 1099511627776}
      .disk: {types: [integer], min: 0, max: 1099511627776}
      .gpu: {types: [integer], min: 0, max: 1099511627776}
      .instances: {types: [integer], min: 0, max: 1099511627776}
      .memory: {types: [integer], min: 0, max: 1099511627776}
    .maxPriority: {types: [integer], min: 0, max: 100}
    .share:
      types: [object]
      .cpu: {types: [integer], min: 0, max: 1099511627776}
      .disk: {types: [integer], min: 0, max: 1099511627776}
      .gpu: {types: [integer], min: 0, max: 1099511627776}
      .memory: {types: [integer], min: 0, max: 1099511627776}
    .weight: {types: [integer], min: 1, max: 1000}
.start: {types: [string], values: [cold, warm], default: '"cold"'}
.workload:
  types: [array]
  maxItems: 100
  default: "[]"
  "[]":
    types: [object]
    (load=arrivals):
      types: [object]
      .acts:
        types: [object]
        .delete: {types: [integer], min: 0, max: 100, default: "1"}
        .edit: {types: [integer], min: 0, max: 100, default: "2"}
        .scale: {types: [integer], min: 0, max: 100, default: "3"}
        .submit: {types: [integer], min: 0, max: 100, default: "4"}
      .at: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", default: '"0s"'}
      .constraints: &constraints
        types: [array]
        maxItems: 4
        default: "[]"
        "[]":
          types: [object]
          .attribute: {types: [string], minLength: 1, maxLength: 128, required: true}
          .value: {types: [string], maxLength: 256, required: true}
      .cores: {types: [integer, string], min: 1, max: 1000, maxLength: 16, pattern: "^([0-9]{1,7})\\.\\.([0-9]{1,7})$"}
      .count: &count {types: [integer, string], min: 0, max: 10000, maxLength: 16, pattern: "^([0-9]{1,7})\\.\\.([0-9]{1,7})$", default: '"1..6"'}
      .cpu: &cpu {types: [integer, string], min: 1, max: 1000000, maxLength: 16, pattern: "^([0-9]{1,7})\\.\\.([0-9]{1,7})$", default: '"50..400"'}
      .devices:
        types: [object]
        maxItems: 32
        .*: {types: [integer], min: 1, max: 1024}
      .fields:
        types: [object]
        maxItems: 32
        .*: {}
      .folder: {types: [string], minLength: 1, maxLength: 63}
      .gpu: {types: [integer, string], min: 0, max: 1024, maxLength: 16, pattern: "^([0-9]{1,7})\\.\\.([0-9]{1,7})$"}
      .gpuShare: {types: [integer, string], min: 1, max: 999, maxLength: 16, pattern: "^([0-9]{1,7})\\.\\.([0-9]{1,7})$"}
      .group: {types: [string], minLength: 1, maxLength: 63, pattern: "^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$"}
      .healthyAfter: *for
      .lifetimes: {types: [string], values: [even, heavy], default: '"even"'}
      .load: {types: [string], values: [arrivals], required: true}
      .low: {types: [string], maxLength: 16, pattern: "^([0-9]{1,7})(?:\\.([0-9]{1,4}))?%$", default: '"20%"'}
      .mean: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", required: true}
      .memory: &memory {types: [integer, string], min: 1, max: 16777216, maxLength: 16, pattern: "^([0-9]{1,7})\\.\\.([0-9]{1,7})$", default: '"32..512"'}
      .minHealthy: {types: [string], maxLength: 4, pattern: "^(100|[1-9]?[0-9])%$"}
      .onLost: {types: [string], values: [copy, new, wait]}
      .ownAddress: {types: [boolean]}
      .period: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .ports: {types: [string], maxLength: 16, pattern: "^([0-9]{1,7})(?:\\.([0-9]{1,4}))?%$", default: '"50%"'}
      .priority: {types: [integer], min: 0, max: 100}
      .reserves: {types: [boolean]}
      .runs: *for
      .setting: {types: [string], values: [secret, variable]}
      .sharesVolume: {types: [string], maxLength: 16, pattern: "^([0-9]{1,7})(?:\\.([0-9]{1,4}))?%$"}
      .singleton: {types: [boolean]}
      .sizes: {types: [string], values: [even, heavy], default: '"even"'}
      .stopGrace: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .takesMachineDown: &takesMachineDown
        types: [object]
        .after: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", required: true}
        .for: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", required: true}
        .share: {types: [string], maxLength: 16, pattern: "^([0-9]{1,7})(?:\\.([0-9]{1,4}))?%$", default: '"100%"'}
      .type: {types: [string], values: [batch, service], default: '"service"'}
      .until: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .volumeNames: &volumeNames
        types: [array]
        maxItems: 4
        "[]": {types: [string], minLength: 1, maxLength: 63, pattern: "^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$"}
    (load=commands):
      types: [object]
      .acts:
        types: [array]
        minItems: 1
        maxItems: 100
        required: true
        "[]": {types: [string], values: [cancel, cancel-rebalance, conditional-document, conditional-scale, conflict, cordon, dispatch, forget, isolate, label, make-singleton, mesh, network-policy, pause, preemption, promote, quorum-read, quorum-write, quota, rebalance, relabel, restart, revoke, rollback, scale-together, secret, stop-instance, variable, write-service]}
      .at: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", default: '"0s"'}
      .load: {types: [string], values: [commands], required: true}
      .mean: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", required: true}
      .until: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
    (load=fill-state):
      types: [object]
      .at: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", default: '"0s"'}
      .load: {types: [string], values: [fill-state], required: true}
    (load=framework):
      types: [object]
      .at: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", default: '"0s"'}
      .atOnce: {types: [integer], min: 1, max: 10000, default: "10"}
      .checkpoint: {types: [boolean], default: "false"}
      .cpu: {types: [integer], min: 1, max: 1000000, default: "100"}
      .folder: {types: [string], minLength: 1, maxLength: 63, pattern: "^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$", default: '"mesos"'}
      .kills: {types: [string], maxLength: 16, pattern: "^([0-9]{1,7})(?:\\.([0-9]{1,4}))?%$", default: '"0%"'}
      .load: {types: [string], values: [framework], required: true}
      .memory: {types: [integer], min: 1, max: 16777216, default: "128"}
      .name: {types: [string], minLength: 1, maxLength: 63, pattern: "^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$", default: '"framework"'}
      .partitionAware: {types: [boolean], default: "false"}
      .runs: *down
      .tasks: {types: [integer], min: 1, max: 100000, required: true}
    (load=jobs):
      types: [object]
      .at: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", default: '"0s"'}
      .constraints: *constraints
      .cores: {types: [integer, string], min: 1, max: 1000, maxLength: 16, pattern: "^([0-9]{1,7})\\.\\.([0-9]{1,7})$"}
      .count: *count
      .cpu: *cpu
      .devices:
        types: [object]
        maxItems: 32
        .*: {types: [integer], min: 1, max: 1024}
      .fields:
        types: [object]
        maxItems: 32
        .*: {}
      .fill: {types: [string], maxLength: 16, pattern: "^([0-9]{1,7})(?:\\.([0-9]{1,4}))?%$"}
      .folder: {types: [string], minLength: 1, maxLength: 63}
      .gpu: {types: [integer, string], min: 0, max: 1024, maxLength: 16, pattern: "^([0-9]{1,7})\\.\\.([0-9]{1,7})$"}
      .gpuShare: {types: [integer, string], min: 1, max: 999, maxLength: 16, pattern: "^([0-9]{1,7})\\.\\.([0-9]{1,7})$"}
      .group: {types: [string], minLength: 1, maxLength: 63, pattern: "^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$"}
      .healthyAfter: *for
      .jobs: {types: [integer], min: 1, max: 1000000}
      .lifetimes: {types: [string], values: [even, heavy], default: '"even"'}
      .load: {types: [string], values: [jobs], required: true}
      .memory: *memory
      .minHealthy: {types: [string], maxLength: 4, pattern: "^(100|[1-9]?[0-9])%$"}
      .onLost: {types: [string], values: [copy, new, wait]}
      .ownAddress: {types: [boolean]}
      .ports: {types: [string], maxLength: 16, pattern: "^([0-9]{1,7})(?:\\.([0-9]{1,4}))?%$", default: '"50%"'}
      .priority: {types: [integer], min: 0, max: 100}
      .reserves: {types: [boolean]}
      .runs: *for
      .setting: {types: [string], values: [secret, variable]}
      .sharesVolume: {types: [string], maxLength: 16, pattern: "^([0-9]{1,7})(?:\\.([0-9]{1,4}))?%$"}
      .singleton: {types: [boolean]}
      .sizes: {types: [string], values: [even, heavy], default: '"even"'}
      .stopGrace: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
      .takesMachineDown: *takesMachineDown
      .type: {types: [string], values: [batch, service], default: '"service"'}
      .volumeNames: *volumeNames
      .within: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", default: '"1s"'}
    (load=machines):
      types: [object]
      .addAfter: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$", default: '"15s"'}
      .at: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", default: '"0s"'}
      .bootTime: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$", default: '"5m"'}
      .comeAfter: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", default: '"1m"'}
      .load: {types: [string], values: [machines], required: true}
      .pools:
        types: [array]
        minItems: 1
        maxItems: 16
        required: true
        "[]":
          types: [object]
          .cpu: {types: [integer], min: 1, max: 1000000, required: true}
          .devices:
            types: [object]
            maxItems: 32
            .*: {types: [integer], min: 0, max: 1024}
          .disk: {types: [integer], min: 0, max: 1073741824, default: "100000"}
          .gpu: {types: [integer], min: 0, max: 1024, default: "0"}
          .labels:
            types: [object]
            maxItems: 64
            default: "{}"
            .*: {types: [string], maxLength: 256}
          .max: {types: [integer], min: 0, max: 1000, required: true}
          .memory: {types: [integer], min: 1, max: 16777216, required: true}
          .min: {types: [integer], min: 0, max: 1000, default: "0"}
          .name: {types: [string], minLength: 1, maxLength: 63, pattern: "^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$", required: true}
          .runtimes:
            types: [array]
            minItems: 1
            maxItems: 2
            default: '["process","docker"]'
            "[]": {types: [string], values: [docker, process]}
      .removeAfter: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$", default: '"10m"'}
    (load=mesh):
      types: [object]
      .at: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", default: '"0s"'}
      .cidr: {types: [string], maxLength: 18, default: '"10.112.0.0/12"'}
      .load: {types: [string], values: [mesh], required: true}
      .unable: {types: [string], maxLength: 16, pattern: "^([0-9]{1,7})(?:\\.([0-9]{1,4}))?%$", default: '"0%"'}
    (load=rebalance):
      types: [object]
      .at: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", required: true}
      .every: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$"}
      .jobs:
        types: [array]
        minItems: 1
        maxItems: 64
        "[]": {types: [string], minLength: 1, maxLength: 128}
      .load: {types: [string], values: [rebalance], required: true}
      .maxMoves: {types: [integer], min: 1, max: 2000}
      .moveVolumes: {types: [boolean], default: "false"}
      .only:
        types: [array]
        minItems: 1
        maxItems: 3
        "[]": {types: [string], values: [affinity, load, spread]}
      .parallel: {types: [integer], min: 1, max: 100}
      .stopFirst: {types: [boolean], default: "false"}
      .tolerance: {types: [integer], min: 1, max: 100, default: "5"}
    (load=traffic):
      types: [object]
      .at: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", default: '"0s"'}
      .autoscale:
        types: [object]
        required: true
        .concurrency: {types: [integer], min: 1, max: 100000000}
        .cooldown: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$"}
        .cpu: {types: [integer], min: 1, max: 100000}
        .max: {types: [integer], min: 1, max: 10000, required: true}
        .memory: {types: [integer], min: 1, max: 100000}
        .min: {types: [integer], min: 0, max: 10000, required: true}
        .query:
          types: [object]
          .password: &password
            types: [object]
            .secret: {types: [string], minLength: 1, maxLength: 128, pattern: "^[a-z0-9]([a-z0-9./-]*[a-z0-9])?$", required: true}
          .port: {types: [string], minLength: 1, maxLength: 63}
          .promql: {types: [string], minLength: 1, maxLength: 2048, required: true}
          .service: {types: [string], minLength: 1, maxLength: 128, pattern: "^[a-z0-9]([a-z0-9./-]*[a-z0-9])?$"}
          .target: {types: [integer], min: 1, max: 100000000, required: true}
          .url: {types: [string], maxLength: 512, pattern: "^(https?|redis):\\/\\/[^\\s@?#/]+(\\/[^\\s?#]*)?$"}
          .user: {types: [string], minLength: 1, maxLength: 256}
        .queue:
          types: [object]
          .field: {types: [string], minLength: 1, maxLength: 256}
          .list: {types: [string], minLength: 1, maxLength: 256}
          .password: *password
          .path: {types: [string], maxLength: 512, pattern: "^\\/[!-~]*$"}
          .port: {types: [string], minLength: 1, maxLength: 63}
          .service: {types: [string], minLength: 1, maxLength: 128, pattern: "^[a-z0-9]([a-z0-9./-]*[a-z0-9])?$"}
          .target: {types: [integer], min: 1, max: 100000000, required: true}
          .url: {types: [string], maxLength: 512, pattern: "^(https?|redis):\\/\\/[^\\s@?#/]+(\\/[^\\s?#]*)?$"}
          .user: {types: [string], minLength: 1, maxLength: 256}
        .requests: {types: [integer], min: 1, max: 100000000}
        .schedules:
          types: [array]
          maxItems: 16
          "[]":
            types: [object]
            .cron: {types: [string], minLength: 1, maxLength: 256, required: true}
            .for: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$", required: true}
            .max: {types: [integer], min: 1, max: 10000}
            .min: {types: [integer], min: 0, max: 10000}
            .timezone: {types: [string], minLength: 1, maxLength: 64}
        .upAfter: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$"}
        .wakeTimeout: {types: [string], maxLength: 11, pattern: "^([0-9]{1,9})(ms|s|m|h)$"}
      .cpu: {types: [integer], min: 1, max: 1000000, default: "100"}
      .ingresses: {types: [integer], min: 1, max: 10000, default: "2"}
      .job: {types: [string], minLength: 1, maxLength: 63, pattern: "^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$", default: '"web"'}
      .load: {types: [string], values: [traffic], required: true}
      .memory: {types: [integer], min: 1, max: 16777216, default: "128"}
      .rates:
        types: [array]
        minItems: 1
        maxItems: 1000
        required: true
        "[]":
          types: [object]
          .at: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", required: true}
          .rate: {types: [integer], min: 0, max: 100000, required: true}
      .serves: {types: [integer], min: 1, max: 1000000, required: true}
    (load=volume-commands):
      types: [object]
      .acts:
        types: [object]
        .delete: {types: [integer], min: 0, max: 100, default: "0"}
        .give: {types: [integer], min: 0, max: 100, default: "0"}
        .grow: {types: [integer], min: 0, max: 100, default: "0"}
        .move: {types: [integer], min: 0, max: 100, default: "0"}
        .pause: {types: [integer], min: 0, max: 100, default: "0"}
        .recover: {types: [integer], min: 0, max: 100, default: "0"}
        .restore: {types: [integer], min: 0, max: 100, default: "0"}
        .wipe: {types: [integer], min: 0, max: 100, default: "0"}
      .at: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", default: '"0s"'}
      .load: {types: [string], values: [volume-commands], required: true}
      .mean: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", required: true}
      .pauses: {types: [string], maxLength: 40, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)(?:\\.\\.([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h))?$", default: '"5s..60s"'}
      .until: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$"}
    (variant 3): &workload
      types: [object]
      .at: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", required: true}
      .load: {types: [string], values: [delete, edit, scale], required: true}
      .share: {types: [string], maxLength: 16, pattern: "^([0-9]{1,7})(?:\\.([0-9]{1,4}))?%$", default: '"100%"'}
      .takesMachineDown: *takesMachineDown
      .times: {types: [integer], min: 1, max: 1000}
      .within: {types: [string], maxLength: 20, pattern: "^([0-9]{1,9})(?:\\.([0-9]{1,3}))?(us|ms|s|m|h)$", default: '"1s"'}
    (variant 4): *workload
    (variant 5): *workload
