package: hdfs
version: 3.5.0-4
description: Apache HDFS, with a DataNode on each node, and one active and two standby NameNodes
licence: Apache-2.0
options:
  disk: { type: integer, default: 10240, min: 256, description: MiB for files on each node }
  copies: { type: integer, default: 3, min: 1, max: 16, description: replication factor }
  heap: { type: integer, default: 512, min: 128, description: MiB of Java heap for each name node }
  index:
    {
      type: integer,
      default: 2048,
      min: 512,
      description: "MiB of each volume for names and journal",
    }
  mount:
    type: text
    default: ""
    pattern: (/[^/]+){2,}|
    description: a directory such as /mnt/hdfs, in which all machines can read the files
  java: { type: text, default: "", description: further options for each Java process }
  version: { type: text, default: "3.5.0", description: the version of the program }
  rackLabel:
    type: text
    default: ""
    pattern: "[A-Za-z0-9._/-]*"
    description: a node label such as zone, across whose values the replicas are spread
    fixed: uninstall it and install it with the new value, which keeps its data
versions: { file: versions.yaml }
values:
  memory: { sum: [heap, 512] }
  hadoop: { file: hadoop.sh }
  names: { file: names.sh }
  nameNode: { file: name.sh }
  journal: { file: journal.sh }
  failover: { file: failover.sh }
  zookeeper: { file: zookeeper.sh }
  dataNode: { file: data.sh }
  dfs: { file: dfs.sh }
  mounting: { file: mount.sh }
  status: { file: status.sh }
  statusClass: { file: Status.java }
  racksClass: { file: Racks.java }
jobs:
  # What three machines agree on: the names of all files, the journal of their changes, and who is active.
  - id: "{package.name}"
    fixedCount: it always has three name nodes; each machine that joins brings a data node
    count: 3
    constraints:
      - { attribute: node.name, operator: unique }
      - { if: rackLabel, attribute: "label.{package.rackLabel}", operator: like, value: "?*" }
    spread: [{ if: rackLabel, attribute: "label.{package.rackLabel}" }]
    volumes: [{ name: data, size: "{package.index}" }]
    # One that has started needs a moment to read the journal before the next one may stop. With many files, or on a busy
    # machine, its start takes many minutes.
    update: { minHealthyTime: 20s, healthyDeadline: 1h, progressDeadline: 1h }
    services:
      - { name: "{package.base}", port: name, listen: 8020 }
      - { name: "{package.base}", port: web, listen: 9870 }
      # By this name the DataNodes get the web ports of all NameNodes.
      - { name: "{package.base}-web", port: web }
    tasks:
      - name: name
        artifacts: &hadoop
          - "{package.artifacts}"
          - source: "maven:ch.qos.reload4j:reload4j:1.2.26"
            sha256: a7e86ae144541d04d24d1b7123d7425415477d50f387bb868e5c955aeaedd96f
            destination: jars/
          - source: "maven:commons-logging:commons-logging:1.3.5"
            sha256: 6d7a744e4027649fbb50895df9497d109f98c766a637062fe8d2eabbb3140ba4
            destination: jars/
          - source: "maven:org.slf4j:slf4j-api:1.7.36"
            sha256: d3ef575e3e4979678dc01bf1dcce51021493b4d11fb7f1be8ad982877c16a1c0
            destination: jars/
          - source: "maven:org.slf4j:slf4j-reload4j:1.7.36"
            sha256: ae6fdd5c9547896114d5ec7fa7503733b7d2890573d3886fb548b3119c4d3f67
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
          - &hadoop-sh { path: hadoop.sh, text: "{package.hadoop}" }
          - &names-sh { path: names.sh, text: "{package.names}" }
          - &peers
            path: peers
            onChange: nothing
            text: |
              name={starling.peers.name}
              web={starling.peers.web}
              failover={starling.peers.failover}
              journal={starling.peers.journal}
              zookeeper={starling.peers.zookeeper}
              quorum={starling.peers.quorum}
              election={starling.peers.election}
          - &core
            path: conf/core-site.xml
            text: |
              <configuration>
                <property><name>fs.defaultFS</name><value>hdfs://{package.base}</value></property>
              </configuration>
          - &log
            path: conf/log4j.properties
            text: |
              log=INFO
              log4j.rootLogger=${log},out
              log4j.logger.http.requests=WARN
              log4j.logger.org.apache.hadoop.util.NativeCodeLoader=ERROR
              log4j.appender.out=org.apache.log4j.ConsoleAppender
              log4j.appender.out.target=System.err
              log4j.appender.out.layout=org.apache.log4j.PatternLayout
              log4j.appender.out.layout.ConversionPattern=%p %m (%c{1})%n
          - { path: start.sh, text: "{package.nameNode}" }
          - &status { path: status.sh, text: "{package.status}" }
          - &status-class { path: Status.java, text: "{package.statusClass}" }
          - { if: rackLabel, path: Racks.java, text: "{package.racksClass}" }
          - if: rackLabel
            path: data-nodes
            text: "{starling.endpoints.{package.base}-data}"
            onChange: nothing
          - { path: commands/dfs, text: "{package.dfs}" }
          - path: commands/dfsadmin
            text: . ./names.sh; run org.apache.hadoop.hdfs.tools.DFSAdmin "$@"
          - path: commands/haadmin
            text: . ./names.sh; run org.apache.hadoop.hdfs.tools.DFSHAAdmin "$@"
          - path: commands/fsck
            text: . ./names.sh; run org.apache.hadoop.hdfs.tools.DFSck "$@"
          - path: commands/status
            text: exec sh commands/dfsadmin -report
          # The hdfs-site.xml of clients elsewhere.
          - path: commands/config
            text: . ./hadoop.sh; echo '<configuration>'; clientSettings $(places name); echo '</configuration>'
        process: { command: [sh, start.sh] }
        env: &env
          HDFS: "{package.base}"
          HEAP: "{package.heap}"
          COPIES: "{package.copies}"
          JAVA_TOOL_OPTIONS: "{package.java}"
        # Each knows the others by these numbers, also those that do not run at the moment.
        ports: [{ name: name, stable: true }, { name: web, stable: true }]
        resources: { cpu: 500, memory: "{package.memory}" }
        checks:
          - { type: tcp, port: name, interval: 2s, grace: 10m }
          - { type: http, port: web, path: /isActive, for: service, interval: 1s, failures: 1 }
          - type: command
            command: [sh, status.sh, health]
            for: alert
            delay: 1m
            interval: 1m
            timeout: 1m
            failures: 2
        handoff: [sh, status.sh]
      - name: failover
        artifacts: *hadoop
        files:
          [
            *hadoop-sh,
            *names-sh,
            *peers,
            *core,
            *log,
            { path: start.sh, text: "{package.failover}" },
          ]
        process: { command: [sh, start.sh] }
        env: *env
        ports: [{ name: failover, stable: true }]
        resources: { cpu: 100, memory: 256 }
      - name: journal
        artifacts: *hadoop
        files:
          - *hadoop-sh
          - *names-sh
          - *peers
          - *core
          - *log
          - { path: start.sh, text: "{package.journal}" }
        process: { command: [sh, start.sh] }
        env: *env
        ports: [{ name: journal, stable: true }, { name: journalweb }]
        resources: { cpu: 200, memory: 512 }
        checks:
          [
            {
              type: command,
              command: [test, -e, in-step],
              for: readiness,
              interval: 5s,
              timeout: 5s,
            },
          ]
      - name: zookeeper
        artifacts: *hadoop
        files:
          [
            *hadoop-sh,
            *names-sh,
            *peers,
            *core,
            *log,
            { path: start.sh, text: "{package.zookeeper}" },
          ]
        process: { command: [sh, start.sh] }
        env: *env
        ports:
          - { name: zookeeper, stable: true }
          - { name: quorum, stable: true }
          - { name: election, stable: true }
        resources: { cpu: 100, memory: 256 }
  - id: "{package.name}-data"
    type: system
    constraints:
      [{ if: rackLabel, attribute: "label.{package.rackLabel}", operator: like, value: "?*" }]
    services: [{ if: rackLabel, name: "{package.base}-data", port: web }]
    update: { healthyDeadline: 1h, progressDeadline: 1h }
    volumes: [{ name: data, size: "{package.disk}" }]
    tasks:
      - name: data
        artifacts: *hadoop
        files:
          - *hadoop-sh
          - *core
          - *log
          - *status
          - *status-class
          - path: peers
            onChange: nothing
            text: |
              name={starling.endpoints.{package.base}}
              web={starling.endpoints.{package.base}-web}
          - {
              if: rackLabel,
              path: rack,
              text: "{starling.label.{package.rackLabel}}",
              onChange: nothing,
            }
          - { path: start.sh, text: "{package.dataNode}" }
        process: { command: [sh, start.sh] }
        env: { HDFS: "{package.base}", DISK: "{package.disk}", JAVA_TOOL_OPTIONS: "{package.java}" }
        ports: [{ name: data }, { name: web }, { name: ipc }]
        resources: { cpu: 500, memory: 640 }
        checks:
          - { type: tcp, port: data, interval: 2s, grace: 10m }
          # It has registered with a NameNode.
          - type: http
            port: web
            path: /jmx?qry=Hadoop:service=DataNode,name=DataNodeInfo
            body: RUNNING
            for: readiness
            timeout: 10s
        handoff: [sh, status.sh]
  - if: mount
    id: "{package.name}-mount"
    type: system
    update: { order: stop-first, healthyDeadline: 20m, progressDeadline: 20m }
    tasks:
      - name: mount
        artifacts:
          - source: "conda:conda-forge/linux-64/rclone-1.73.3-h519d9b9_0.conda"
            sha256: 62d4238a154f04d6c925a80912dc4c7622e7366c8395f6ed819466c99c778dd1
          - source: "conda:conda-forge/linux-64/libfuse3-3.18.2-h9a46e9c_0.conda"
            sha256: 6dbd3f81d880e413d2dcc297402cd04a7aaae478a4311d571969a35cd40e7b45
        files:
          # Connections to the address of a service end when a machine dies. rclone itself would wait for 15 minutes.
          - { path: name, text: "{starling.service.{package.base}}", onChange: nothing }
          - { path: start.sh, text: "{package.mounting}" }
        process: { user: root, command: [sh, start.sh] }
        env: { MOUNT: "{package.mount}", DEVICE: "hdfs:{package.name}" }
        resources: { cpu: 100, memory: 256 }
        checks:
          - {
              type: command,
              command: [sh, -c, 'stat -f -c %T "$MOUNT" | grep fuse'],
              for: readiness,
              interval: 5s,
              timeout: 5s,
            }
ready: |
  HDFS is ready. `starling package run {package.name} dfs -ls /` lists its files. Tasks reach it at
  hdfs://{package.base}:8020, and WebHDFS at http://{package.base}:9870/webhdfs/v1/.
  It has no authentication. Anyone who reaches it can read and change all data.
