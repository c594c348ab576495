package: cassandra
version: 5.0.9-5
description: Apache Cassandra, a distributed wide-column database
licence: Apache-2.0
options:
  nodes:
    {
      type: integer,
      default: 3,
      min: 1,
      max: 1000,
      description: "number of instances, at most one per node",
    }
  heap: { type: integer, default: 1024, min: 512, description: MiB of Java heap for each }
  disk: { type: integer, default: 10240, min: 1024, description: MiB of each volume }
  repair: { type: text, default: 0 3 * * 0, description: "cron schedule of repairs, in UTC" }
  backup: { type: text, default: 0 2 * * *, description: "cron schedule of backups, in UTC" }
  backupDays:
    {
      type: integer,
      default: 3,
      min: 1,
      max: 3650,
      description: how long the nodes keep each backup,
    }
  backupTo:
    {
      type: text,
      default: "",
      description: the URL of a directory in WebHDFS that gets a copy of each backup,
    }
  java: { type: text, default: "", description: further options for each Java process }
  version: { type: text, default: "5.0.9", description: the version of the program }
  auth:
    type: boolean
    default: false
    description: requires a password
    fixed: restore a backup into a new installation
  tls:
    type: text
    default: ""
    pattern: "[A-Za-z0-9._/-]*"
    needs: auth
    description: a secret with a private key and its certificates in PEM. It opens tlsPort to other machines
  tlsPort: { type: integer, default: 9142, min: 1024, max: 65535, description: the port for TLS }
  rackLabel:
    type: text
    default: ""
    pattern: "[A-Za-z0-9._/-]*"
    description: a node label such as zone, across whose values the replicas are spread
    fixed: restore a backup into a new installation
versions: { file: versions.yaml }
values:
  memory: { sum: [heap, 1024] }
  start: { file: start.sh }
  join: { file: join.py }
  handoff: { file: handoff.py }
  leave: { file: leave.sh }
  load: { file: Storage.java }
  cql: { file: cql.py }
  snapshots: { file: snapshots.py }
  backups: { file: backup.py }
  login: { file: login.py }
  roles: { file: roles.py }
  roleReplicas: { least: [3, nodes] }
  open: { not: auth }
secrets:
  - "{package.name}-jmx"
  - { if: auth, then: "{package.name}-password" }
  - { if: auth, then: "{package.name}-internal" }
jobs:
  - id: "{package.name}"
    count: "{package.nodes}"
    constraints:
      - { attribute: node.name, operator: unique }
      - { if: rackLabel, attribute: "label.{package.rackLabel}", operator: like, value: "?*" }
    spread: [{ if: rackLabel, attribute: "label.{package.rackLabel}" }]
    volumes: [{ name: data, size: "{package.disk}" }]
    firstStart: slot-0-first
    # One that joins copies its share of all data before it is healthy.
    update: { minHealthyTime: 20s, healthyDeadline: 12h, progressDeadline: 12h }
    services:
      - { name: "{package.base}", port: cql, listen: 9042 }
      - { name: "{package.base}-jmx", port: jmx, listen: 7199 }
      - { name: "{package.base}-backup", port: backup, listen: 80 }
    tasks:
      - name: node
        artifacts: &cassandra
          - "{package.artifacts}"
          # Java, and Python for `cqlsh`. A job has no room to list the jars twice.
          - &runtime
            - source: "conda:conda-forge/linux-64/openjdk-17.0.18-h1602c4f_18.conda"
              sha256: d9a20918e34a68683f354119d2c7127f6ae51134e8de62f23461b590878bf377
            - source: "conda:conda-forge/linux-64/libzlib-1.3.2-h25fd6f3_3.conda"
              sha256: eb8a0db0aa570124f7d2a93d7c7f596e3390df5e047818d873baad32985fc736
            - source: "conda:conda-forge/linux-64/libgcc-16.2.0-ha9f2e26_7.conda"
              sha256: e031634c3a928f9594eba868bc46ef5230d6571a364a0c63215b06c4563bfcea
            - source: "conda:conda-forge/linux-64/libstdcxx-16.2.0-h934c35e_7.conda"
              sha256: fa7018298629fc429971fffd6ecba3d27a7b02e4e890d6a93ea01ffebe8cb745
            - source: "conda:conda-forge/linux-64/zstd-1.5.7-hb78ec9c_7.conda"
              sha256: 47d682b9f6d6ec9eb1a6e6c3e75ea6273e899e78fb7fc59f81d39745009fbc60
            - source: "conda:conda-forge/linux-64/liblzma-5.8.3-hb03c661_1.conda"
              sha256: 9787df8c22a59c9a70d3e5a10db9ad663485e75e9ccc3f09bd092cb7b95e0dab
            - source: "conda:conda-forge/linux-64/ncurses-6.6-hdb14827_1.conda"
              sha256: 5d46557214ed184381dafe835b7c94a474a1c3b307a08a250b1ea4779b44ffb3
            - source: "conda:conda-forge/linux-64/readline-8.3-hd6e31c0_1.conda"
              sha256: 01b3fe073a66e321970d09e04b388708f8cbdca5cdfbfcb7c9eeb470ad10383d
            - source: "conda:conda-forge/linux-64/libffi-3.7.0-h81df57d_1.conda"
              sha256: c8c7583ef063bc3c430f1d48298e5ad24f796a35c22ed5b14183325825a61106
            - source: "conda:conda-forge/linux-64/bzip2-1.0.8-hda65f42_10.conda"
              sha256: 1a0d382c515ebf55f8ee1f38c8b81bc95af5c2acc42ad53b66bc5df932032f96
            - source: "conda:conda-forge/linux-64/libuuid-2.42.4-hcfc3c73_0.conda"
              sha256: f34b8d1de9a2bf62476d8608057d9b8a918d97444236dc53a47128f2fae79041
            - source: "conda:conda-forge/linux-64/libexpat-2.8.5-hd2095e1_0.conda"
              sha256: 6de73033a7c5f712c9c5a54124e4581e025691029835e5bceaf10a333a7e7bc0
            - source: "conda:conda-forge/linux-64/libmpdec-4.0.0-hb03c661_2.conda"
              sha256: 46820b4a835e175940ae20bec00fdddaff804cda27a1408ab1b95e77a2196437
            - source: "conda:conda-forge/linux-64/openssl-3.6.5-h781a0a9_0.conda"
              sha256: 9c1533f1cf784f0e250919c0c9762d0b0e6bc727a79290ffb7cea1ceca1d038c
            - source: "conda:conda-forge/noarch/ca-certificates-2026.10.18-hbd8a1cb_0.conda"
              sha256: d65aa0c8990f34e1e86e6b505c8a149fea6cfbfcccef087a77c0bcb0b4fbe159
            - source: "conda:conda-forge/noarch/tzdata-2026c-h151e31d_0.conda"
              sha256: b928c30ddcb0e3f544c6eade8352737e6e610e263276b90232db6a578ef899d8
            - source: "conda:conda-forge/linux-64/libsqlite-3.54.1-h0737f62_100.conda"
              sha256: 107ba2f9134b45a6fdaf8d2485f432e3a643fdfaf711a325d0c9139b580b3523
            - source: "conda:conda-forge/linux-64/libpython-3.13.16-hd51c5da_102_cp313.conda"
              sha256: 87aa891c1e06aee56aabadf3ac0a1fd07432aa7f3834c24f3baccffcebe9f8bb
            - source: "conda:conda-forge/linux-64/python-3.13.16-hf47f18c_102_cp313.conda"
              sha256: 38d9b47548304992a6bcdc9bc5472730a77178047ecee142381acf626984c5d2
            - source: "pypi:cassandra-driver==3.30.1"
              sha256: c0995dccff3df739a1df6e10da9f3fc95bbbc8b38bacc4cfb6172655f8351cba
              destination: site-packages/
            - source: "pypi:cqlsh==6.2.2"
              sha256: 959140b661e67a03d206f2d05ae6ceb91970ed9e1bf72407eed93cef11ebcaa1
              destination: site-packages/
            - source: "pypi:click==8.5.1"
              sha256: 8bb5376d2006950386f8c6427613334a2acadc5f559cb80e638d00b4df957e37
              destination: site-packages/
            - source: "pypi:deprecated==3.0.1"
              sha256: eda314c115e8bc0fe52b90a6869e19240ac3cedb7449adfdba5981cf9ef693e1
              destination: site-packages/
            - source: "pypi:geomet==1.1.0"
              sha256: 4372fe4e286a34acc6f2e9308284850bd8c4aa5bc12065e2abbd4995900db12f
              destination: site-packages/
            - source: "pypi:pure-sasl==0.5.1"
              sha256: 7bdd550a3c3f352a408cfd322e99b270589e838edd53fe10240b4a949b654a5d
              destination: site-packages/
            - source: "pypi:wcwidth==0.9.6"
              sha256: d71521ccee1bf117a6cc7d1fed8c8d926e908e5b8cda9bc6f84fef386be7233b
              destination: site-packages/
            - source: "pypi:wrapt==2.5.2"
              sha256: 8b039b3a296762db1908d6108365225393c4fb33c1dbc5f00aa36f8302eaeaa0
              destination: site-packages/
        files:
          - &log
            path: conf/logback.xml
            text: |
              <configuration>
                <appender name="out" class="ch.qos.logback.core.ConsoleAppender">
                  <encoder><pattern>%p %m%n</pattern></encoder>
                </appender>
                <root level="${log:-INFO}"><appender-ref ref="out"/></root>
              </configuration>
          - &password { path: jmx, text: "starling {starling.secret.{package.name}-jmx}" }
          - path: peers
            onChange: nothing
            text: |
              storage={starling.peers.storage}
              cql={starling.peers.cql}
              jmx={starling.peers.jmx}
          - {
              if: auth,
              path: password,
              text: "{starling.secret.{package.name}-password}",
              onChange: nothing,
            }
          - &internal {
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
          - &login { path: login.py, text: "{package.login}" }
          - { if: auth, path: roles.py, text: "{package.roles}" }
          - { if: auth, path: role-replicas, text: "{package.roleReplicas}\n" }
          # Logins must work while only the first of three replicas exists.
          - if: auth
            path: settings/auth.yaml
            text: |
              authenticator: PasswordAuthenticator
              authorizer: CassandraAuthorizer
              auth_read_consistency_level: LOCAL_ONE
          - if: tls
            path: settings/tls.yaml
            text: |
              native_transport_port_ssl: {starling.port.tls}
              client_encryption_options:
                enabled: true
                optional: false
                keystore: tls.pem
                truststore: tls.pem
                ssl_context_factory: { class_name: org.apache.cassandra.security.PEMBasedSslContextFactory }
          - path: settings/cassandra.yaml
            text: |
              cluster_name: {package.base}
              num_tokens: 16
              allocate_tokens_for_local_replication_factor: 3
              partitioner: org.apache.cassandra.dht.Murmur3Partitioner
              endpoint_snitch: GossipingPropertyFileSnitch
              listen_address: {starling.host}
              broadcast_address: {starling.advertised}
              broadcast_rpc_address: {starling.advertised}
              storage_port: {starling.port.storage}
              rpc_address: {starling.host}
              native_transport_port: {starling.port.cql}
              seed_provider:
                - class_name: org.apache.cassandra.locator.SimpleSeedProvider
                  parameters: [{ seeds: "SEEDS" }]
              commitlog_sync: periodic
              commitlog_sync_period: 10000ms
          # What Cassandra and its tools need of Java 17.
          - &modules
            path: modules
            text: |
              --add-exports=java.management/com.sun.jmx.remote.security=ALL-UNNAMED
              --add-exports=java.base/jdk.internal.misc=ALL-UNNAMED
              --add-exports=java.base/jdk.internal.ref=ALL-UNNAMED
              --add-exports=java.base/sun.nio.ch=ALL-UNNAMED
              --add-exports=java.management.rmi/com.sun.jmx.remote.internal.rmi=ALL-UNNAMED
              --add-exports=java.rmi/sun.rmi.registry=ALL-UNNAMED
              --add-exports=java.rmi/sun.rmi.server=ALL-UNNAMED
              --add-exports=java.sql/java.sql=ALL-UNNAMED
              --add-opens=java.base/java.lang.module=ALL-UNNAMED
              --add-opens=java.base/jdk.internal.loader=ALL-UNNAMED
              --add-opens=java.base/jdk.internal.ref=ALL-UNNAMED
              --add-opens=java.base/jdk.internal.reflect=ALL-UNNAMED
              --add-opens=java.base/jdk.internal.math=ALL-UNNAMED
              --add-opens=java.base/jdk.internal.module=ALL-UNNAMED
              --add-opens=java.base/jdk.internal.util.jar=ALL-UNNAMED
              --add-opens=jdk.management/com.sun.management.internal=ALL-UNNAMED
              --add-opens=java.base/sun.nio.ch=ALL-UNNAMED
              --add-opens=java.base/java.io=ALL-UNNAMED
              --add-opens=java.base/java.lang=ALL-UNNAMED
              --add-opens=java.base/java.nio=ALL-UNNAMED
              --add-opens=java.base/java.util=ALL-UNNAMED
              --add-opens=java.base/java.util.concurrent=ALL-UNNAMED
              --add-opens=java.base/java.util.concurrent.atomic=ALL-UNNAMED
              --add-opens=java.base/java.net=ALL-UNNAMED
          - path: java.options
            text: |
              -Xms{package.heap}m
              -Xmx{package.heap}m
              -Xss512k
              -javaagent:jars/jamm-0.4.0.jar
              -Djdk.attach.allowAttachSelf=true
              -Dcassandra.superuser_setup_delay_ms=0
              -Dcassandra.storagedir={starling.volume.data}
              -Dcassandra.jmx.remote.port={starling.port.jmx}
              -Dcom.sun.management.jmxremote.rmi.port={starling.port.jmx}
              -Djava.rmi.server.hostname={starling.host}
              -Dcom.sun.management.jmxremote.authenticate=true
              -Dcom.sun.management.jmxremote.password.file=jmx
          - { path: join.py, text: "{package.join}" }
          - { path: handoff.py, text: "{package.handoff}" }
          - { path: leave.sh, text: "{package.leave}" }
          - { path: start.sh, text: "{package.start}" }
          - path: commands/cqlsh
            text: |
              if [ -e internal ]; then
                (umask 077 && printf '[PlainTextAuthProvider]\nusername = starling\npassword = %s\n' "$(cat internal)" > credentials)
                set -- --credentials credentials "$@"
              fi
              exec bin/python3 -m cqlshlib "$HOST" "$PORT_CQL" "$@"
          - &nodetool
            path: commands/nodetool
            text: |
              if [ "${1:-}" = decommission ] && [ -z "${NODE:-}" ]; then exec sh leave.sh "$@"; fi
              # This node, or the one at $NODE.
              node=${NODE:-$HOST:$PORT_JMX}
              exec lib/jvm/bin/java -Xmx128m -XX:TieredStopAtLevel=1 -Dlog=WARN @modules -cp 'conf:jars/*' \
                org.apache.cassandra.tools.NodeTool -h "${node%:*}" -p "${node##*:}" -u starling -pwf jmx "$@"
          - path: commands/status
            text: exec sh commands/nodetool status
        process: { command: [sh, start.sh] }
        env: { PYTHONPATH: site-packages, JAVA_TOOL_OPTIONS: "{package.java}" }
        # The others look for a node where it was.
        ports:
          - { name: storage, stable: true }
          - { name: cql, stable: true }
          - { name: jmx }
          - { if: tls, name: tls, host: "{package.tlsPort}" }
        resources: { cpu: 500, memory: "{package.memory}" }
        checks:
          - { type: tcp, port: cql, for: readiness, interval: 2s }
          - {
              if: auth,
              type: command,
              command: [test, -e, roles-ready],
              for: readiness,
              timeout: 10s,
            }
        handoff: [bin/python3, handoff.py]
        stopGrace: 60s
      # The tools for backups run here, so they take none of the memory of the node.
      - name: backup
        artifacts: *runtime
        files:
          - *password
          - *login
          - *internal
          - path: storage.sh
            text: exec lib/jvm/bin/java -Xmx64m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 Storage.java "$@"
          - &backups { path: backup.py, text: "{package.backups}" }
          - { path: snapshots.py, text: "{package.snapshots}" }
          - { path: Storage.java, text: "{package.load}" }
          - { path: cql.py, text: "{package.cql}" }
          - { path: nodes, text: "{starling.peers.backup}", onChange: nothing }
          - { path: commands/backups, text: exec bin/python3 backup.py list }
          - { path: commands/export, text: exec bin/python3 backup.py export "$@" }
          - { path: commands/restore, text: exec bin/python3 backup.py restore "$@" }
        process: { command: [bin/python3, snapshots.py] }
        env:
          {
            PYTHONPATH: site-packages,
            DAYS: "{package.backupDays}",
            JAVA_TOOL_OPTIONS: "{package.java}",
          }
        # With a stable port a node that is down is still among the peers, so no backup leaves it out unnoticed.
        ports: [{ name: backup, stable: true }]
        resources: { cpu: 100, memory: 512 }
        checks:
          - type: command
            command: [sh, storage.sh, health]
            for: alert
            delay: 1m
            interval: 1m
            timeout: 1m
            failures: 2
  - id: "{package.name}-backup"
    type: batch
    schedule: { cron: "{package.backup}", concurrency: forbid }
    tasks:
      - name: backup
        artifacts: *runtime
        files:
          - *password
          - *backups
          - { path: nodes, text: "{starling.endpoints.{package.base}-backup}" }
        process: { command: [bin/python3, backup.py, make] }
        env: { BACKUP_TO: "{package.backupTo}" }
        resources: { cpu: 100, memory: 128 }
  - id: "{package.name}-repair"
    type: batch
    schedule: { cron: "{package.repair}", concurrency: forbid }
    tasks:
      - name: repair
        artifacts: *cassandra
        files:
          - *log
          - *password
          - *modules
          - *nodetool
          - { path: nodes, text: "{starling.endpoints.{package.base}-jmx}" }
          # One node after the other compares the rows of which it has the first copy, and drops those that it has given away.
          - path: start.sh
            text: |
              for node in $(tr , ' ' < nodes); do
                NODE=$node sh commands/nodetool repair --full --partitioner-range || failed=1
                NODE=$node sh commands/nodetool cleanup || failed=1
              done
              exit ${failed:-0}
        process: { command: [sh, start.sh] }
        resources: { cpu: 100, memory: 384 }
ready:
  - |-
    Cassandra is ready. `starling package run {package.name} cqlsh` opens a shell. Tasks reach it at
    {package.base}:9042, and `starling services {package.name}` shows where else it is.
  - if: open
    then: It has no authentication. Anyone who reaches it can read and change all data.
  - if: auth
    then: The superuser is admin. Its password is the secret {package.name}-password.
  - if: tls
    then: Other machines use TLS at port {package.tlsPort} of its nodes.
