package: zookeeper
version: 3.9.6-1
description: Apache ZooKeeper, a coordination service for locks and leader election
licence: Apache-2.0
options:
  # With more than five, servers that an upgrade adds to three would be a majority without any data.
  servers:
    type: integer
    default: 3
    min: 3
    max: 5
    description: number of servers; it cannot be changed later
    fixed: install another one with --as NAME, and copy the data there
  heap: { type: integer, default: 512, min: 64, description: MiB of Java heap for each }
  disk: { type: integer, default: 2048, min: 512, description: MiB of each volume }
  java: { type: text, default: "", description: further options for each Java process }
values:
  memory: { sum: [heap, 384] }
  start: { file: start.sh }
jobs:
  - id: "{package.name}"
    fixedCount: its servers count on each other; install another one with --as NAME, and copy the data there
    count: "{package.servers}"
    constraints: [{ attribute: node.name, operator: unique }]
    volumes: [{ name: data, size: "{package.disk}" }]
    update: { healthyDeadline: 20m, progressDeadline: 20m }
    services: [{ name: "{package.base}", port: client, listen: 2181 }]
    tasks:
      - name: server
        artifacts:
          - source: "maven:org.apache.zookeeper:zookeeper:3.9.6"
            sha256: 09bdf93be7c0b5b7cd9fe51bee6abe424796cd5aaf75cf0c10bbd6f1273562ee
            destination: jars/
          - source: "maven:org.apache.zookeeper:zookeeper-jute:3.9.6"
            sha256: 74f9cb1e4ba899ecc4b816201b4afd1c63c256705bd9176393fac4071597c75f
            destination: jars/
          - source: "maven:io.dropwizard.metrics:metrics-core:4.1.12.1"
            sha256: cec34936faa625039f4e46123eccaa10a9eb9d9a40c6075830cd81330e259cf9
            destination: jars/
          - source: "maven:commons-cli:commons-cli:1.5.0"
            sha256: bc8bb01fc0fad250385706e20f927ddcff6173f6339b387dc879237752567ac6
            destination: jars/
          - source: "maven:commons-io:commons-io:2.17.0"
            sha256: 4aa4ca48f3dfd30b78220b7881d8cb93eac4093ec94361b6befa9487998a550b
            destination: jars/
          - source: "maven:org.slf4j:slf4j-api:2.0.17"
            sha256: 7b751d952061954d5abfed7181c1f645d336091b679891591d63329c622eb832
            destination: jars/
          - source: "maven:org.slf4j:slf4j-simple:2.0.17"
            sha256: ddfea59ac074c6d3e24ac2c38622d2d963895e17f70b38ed4bdae4d780be6964
            destination: jars/
          - source: "maven:io.netty:netty-handler:4.1.130.Final"
            sha256: 98c78ec187ca30a4b9775bf6f632f5c9929db6bf06a60e6971f945813880ca0f
            destination: jars/
          - source: "maven:io.netty:netty-common:4.1.130.Final"
            sha256: 53921f28dd5a352b1bed0e1cbcc54d013dc60ffebeae9b2b1e53eabef317e581
            destination: jars/
          - source: "maven:io.netty:netty-buffer:4.1.130.Final"
            sha256: 00a522b67ea35cb7b4dd9cf27f85c6c58f5e306785aa045302e5f6b2d4944a87
            destination: jars/
          - source: "maven:io.netty:netty-transport:4.1.130.Final"
            sha256: 1bf573266d271f856705a9984d25449c56a1d73c02a16af12033ceccfe555dbb
            destination: jars/
          - source: "maven:io.netty:netty-codec:4.1.130.Final"
            sha256: 52636bc29bd62120b97bbe5d1d21eab9b1cb2bef8efbb54d2221c5f3fa08d8cd
            destination: jars/
          - source: "maven:org.xerial.snappy:snappy-java:1.1.10.7"
            sha256: 4c766cb3f855415ee734b2392949a0b6f12a60879334a74518deaf6270d32e36
            destination: jars/
          - source: "conda:conda-forge/linux-64/libzlib-1.3.2-h25fd6f3_3.conda"
            sha256: eb8a0db0aa570124f7d2a93d7c7f596e3390df5e047818d873baad32985fc736
          - source: "conda:conda-forge/linux-64/libgcc-16.2.0-ha9f2e26_7.conda"
            sha256: e031634c3a928f9594eba868bc46ef5230d6571a364a0c63215b06c4563bfcea
          - source: "conda:conda-forge/linux-64/libstdcxx-16.2.0-h934c35e_7.conda"
            sha256: fa7018298629fc429971fffd6ecba3d27a7b02e4e890d6a93ea01ffebe8cb745
          - source: "conda:conda-forge/linux-64/openjdk-21.0.10-ha668962_0.conda"
            sha256: 87126a0022812fb81df02f6807a6c844bf43bffbf51a1320fbc41647cae0fcb2
        files:
          - path: peers
            onChange: nothing
            text: |
              quorum={starling.peers.quorum}
              election={starling.peers.election}
          - path: settings
            text: |
              dataDir={starling.volume.data}
              clientPortAddress={starling.host}
              clientPort={starling.port.client}
              tickTime=2000
              initLimit=10
              syncLimit=5
              # All clients of one machine have the same address.
              maxClientCnxns=1000
              autopurge.purgeInterval=1
              admin.enableServer=false
              4lw.commands.whitelist=srvr,ruok,mntr
          - { path: start.sh, text: "{package.start}" }
          - path: commands/cli
            text: |
              exec lib/jvm/bin/java -Xmx64m -XX:TieredStopAtLevel=1 -Dorg.slf4j.simpleLogger.defaultLogLevel=off \
                -cp 'jars/*' org.apache.zookeeper.ZooKeeperMain -server "$HOST:$PORT_CLIENT" "$@"
          # A server tells its mode only while it is part of a majority.
          - path: commands/status
            text: |
              exec bash -c 'exec 3<> "/dev/tcp/$HOST/$PORT_CLIENT" && printf srvr >&3 || exit
                read -rd "" answer <&3; echo "$answer"; [[ $answer = *Mode:* ]]'
        process: { command: [sh, start.sh] }
        env:
          {
            SERVERS: "{package.servers}",
            HEAP: "{package.heap}",
            JAVA_TOOL_OPTIONS: "{package.java}",
          }
        # Each knows the others by these numbers, also those that do not run at the moment.
        ports:
          - { name: client, stable: true }
          - { name: quorum, stable: true }
          - { name: election, stable: true }
        resources: { cpu: 200, memory: "{package.memory}" }
        checks:
          [
            {
              type: command,
              command: [sh, commands/status],
              for: readiness,
              interval: 5s,
              timeout: 5s,
            },
          ]
ready: |
  ZooKeeper is ready. `starling package run {package.name} cli ls /` lists what it has. Tasks reach it at
  {package.base}:2181.
  It has no authentication. Anyone who reaches it can read and change all data.
