package: kafka
version: 4.4.0-3
description: Apache Kafka, a replicated log of events. The first three brokers are also controllers
licence: Apache-2.0
options:
  brokers:
    {
      type: integer,
      default: 3,
      min: 1,
      max: 9,
      description: "number of brokers, at most one per node",
    }
  heap: { type: integer, default: 512, min: 512, description: MiB of Java heap for each }
  disk: { type: integer, default: 10240, min: 1024, description: MiB of each volume }
  version: { type: text, default: "4.4.0", description: the version of the program }
  auth:
    type: boolean
    default: false
    description: requires a password, by SASL/PLAIN
    fixed: to turn it on, uninstall and install again, which keeps the data. It cannot be turned off
  tls:
    type: text
    default: ""
    pattern: "[A-Za-z0-9._/-]*"
    needs: tlsDomain
    description: a secret with a private key and its certificates in PEM. It opens tlsPort to other machines
  tlsPort: { type: integer, default: 9094, min: 1024, max: 65535, description: the port for TLS }
  tlsDomain:
    type: text
    default: ""
    pattern: "|[a-z0-9-]+([.][a-z0-9-]+)*"
    needs: auth
    description: clients with TLS reach each broker at NODE.DOMAIN
  rackLabel:
    type: text
    default: ""
    pattern: "[A-Za-z0-9._/-]*"
    description: a node label such as zone, across whose values the replicas are spread
versions: { file: versions.yaml }
values:
  memory: { sum: [heap, 384] }
  copies: { least: [3, brokers] }
  enough: { most: [1, { sum: [copies, -1] }] }
  cluster: { id: name }
  handoff: { file: handoff.sh }
  handoffClass: { file: Handoff.java }
  security: { file: security.sh }
  open: { not: auth }
secrets:
  - { if: auth, then: "{package.name}-password" }
  - { if: auth, then: "{package.name}-internal" }
jobs:
  - id: "{package.name}"
    count: "{package.brokers}"
    constraints:
      - { attribute: node.name, operator: unique }
      - { if: rackLabel, attribute: "label.{package.rackLabel}", operator: like, value: "?*" }
    spread: [{ if: rackLabel, attribute: "label.{package.rackLabel}" }]
    volumes: [{ name: data, size: "{package.disk}" }]
    firstStart: slot-0-first
    # The next broker stops only when the last one has caught up, which can take long.
    update: { minHealthyTime: 20s, healthyDeadline: 10m, progressDeadline: 12h }
    services: [{ name: "{package.base}", port: broker, listen: 9092 }]
    tasks:
      - name: broker
        artifacts:
          - {
              source: "conda:conda-forge/linux-64/libzlib-1.3.2-h25fd6f3_3.conda",
              sha256: eb8a0db0aa570124f7d2a93d7c7f596e3390df5e047818d873baad32985fc736,
            }
          - {
              source: "conda:conda-forge/linux-64/libgcc-16.2.0-ha9f2e26_7.conda",
              sha256: e031634c3a928f9594eba868bc46ef5230d6571a364a0c63215b06c4563bfcea,
            }
          - {
              source: "conda:conda-forge/linux-64/libstdcxx-16.2.0-h934c35e_7.conda",
              sha256: fa7018298629fc429971fffd6ecba3d27a7b02e4e890d6a93ea01ffebe8cb745,
            }
          - {
              source: "conda:conda-forge/linux-64/openjdk-21.0.10-ha668962_0.conda",
              sha256: 87126a0022812fb81df02f6807a6c844bf43bffbf51a1320fbc41647cae0fcb2,
            }
          - "{package.artifacts}"
          - source: maven:org.apache.logging.log4j:log4j-slf4j-impl:2.25.5
            destination: jars/
            sha256: 3d25b926bc6025c47ec010459749c12aa66b9d5537ba1922d67d89a098a66607
        files:
          - path: commands/java
            text: |
              class=$1; shift
              exec lib/jvm/bin/java -Xmx128m -XX:TieredStopAtLevel=1 -cp 'jars/*' "$class" \
                --bootstrap-server "$HOST:$PORT_BROKER" "$@"
          - path: admin.sh
            text: |
              tool=$1; shift
              [ ! -s client.properties ] || set -- --command-config client.properties "$@"
              exec sh commands/java "org.apache.kafka.tools.$tool" "$@"
          - path: commands/features
            text: exec sh admin.sh FeatureCommand "$@"
          - path: commands/topics
            text: exec sh admin.sh TopicCommand "$@"
          - path: commands/status
            text: exec sh admin.sh MetadataQuorumCommand describe --status
          - { path: handoff.sh, text: "{package.handoff}" }
          - { path: Handoff.java, text: "{package.handoffClass}" }
          - {
              if: auth,
              path: password,
              text: "{starling.secret.{package.name}-password}",
              onChange: nothing,
            }
          - {
              if: auth,
              path: internal,
              text: "{starling.secret.{package.name}-internal}",
              onChange: nothing,
            }
          - { if: tls, path: tls.pem, text: "{starling.secret.{package.tls}}", onChange: nothing }
          - {
              if: rackLabel,
              path: rack,
              text: "{starling.label.{package.rackLabel}}",
              onChange: nothing,
            }
          - { if: tls, path: tls-domain, text: "{package.tlsDomain}" }
          - { path: security.sh, text: "{package.security}" }
          - path: server.properties
            text: |
              process.roles=broker,controller
              node.id={starling.slot}
              controller.quorum.bootstrap.servers={starling.peers.controller}
              controller.quorum.auto.join.enable=true
              broker.heartbeat.interval.ms=1000
              broker.session.timeout.ms=6000
              controller.listener.names=CONTROLLER
              inter.broker.listener.name=PLAINTEXT
              log.dirs={starling.volume.data}/log
              default.replication.factor={package.copies}
              min.insync.replicas={package.enough}
              offsets.topic.replication.factor={package.copies}
              transaction.state.log.replication.factor={package.copies}
              transaction.state.log.min.isr={package.enough}
          - path: log4j2.yaml
            text: |
              Configuration:
                Appenders: { Console: { name: out, PatternLayout: { pattern: '%p %m (%c{1})%n' } } }
                Loggers: { Root: { level: INFO, AppenderRef: { ref: out } } }
          # The log directory gets its name once it is complete. Whoever begins alone is the first of a new cluster.
          - path: start.sh
            text: |
              set -eu
              java="lib/jvm/bin/java -Dlog4j2.configurationFile=log4j2.yaml -XX:+UseSerialGC -XX:TieredStopAtLevel=1"
              log=$VOLUME_DATA/log
              # These files can contain passwords.
              (umask 077 && touch run.properties new.properties client.properties)
              cat server.properties > run.properties
              sh security.sh >> run.properties
              if [ -e rack ]; then echo "broker.rack=$(cat rack)" >> run.properties; fi
              # Further brokers do not join the quorum, so they can be removed. Those that are voters already stay so.
              if [ "$STARLING_SLOT" -ge 3 ]; then echo controller.quorum.auto.join.enable=false >> run.properties; fi
              if [ ! -d "$log" ]; then
                mode=--no-initial-controllers
                own=$(printenv STARLING_ADVERTISED || echo "$HOST")
                if [ "$PEERS_CONTROLLER" = "$own:$PORT_CONTROLLER" ]; then mode=--standalone; fi
                rm -rf "$log.new"
                sed "s#^log.dirs=.*#log.dirs=$log.new#" run.properties > new.properties
                $java -cp 'jars/*' kafka.tools.StorageTool format --cluster-id={package.cluster} -c new.properties $mode
                sync && mv "$log.new" "$log"
              fi
              echo $$ > broker.pid
              exec $java -Xmx{package.heap}m -cp 'jars/*' kafka.Kafka run.properties
        process: { command: [sh, start.sh] }
        ports:
          - { name: broker, stable: true }
          - { name: controller, stable: true }
          - { if: tls, name: tls, host: "{package.tlsPort}" }
        resources: { cpu: 500, memory: "{package.memory}" }
        checks:
          - { type: tcp, port: broker, interval: 2s, grace: 5m }
          - type: command
            command: [sh, handoff.sh, health]
            for: alert
            delay: 1m
            interval: 1m
            timeout: 1m
            failures: 2
        handoff: [sh, handoff.sh]
        stopGrace: 60s
ready:
  - |-
    Kafka is ready. The bootstrap server is {package.base}:9092, and `starling services {package.name}` lists the brokers.
    With the mesh on, only nodes and tasks can reach that port.
  - if: open
    then: It has no authentication. Anyone who reaches it can read and change all data.
  - if: auth
    then: Clients use SASL_PLAINTEXT with the mechanism PLAIN and the user kafka. The password is the secret {package.name}-password.
  - if: tls
    then: Other machines use SASL_SSL at NODE.{package.tlsDomain}:{package.tlsPort}.
