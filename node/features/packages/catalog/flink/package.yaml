package: flink
version: 2.3.0-2
description: Apache Flink for SQL and Java, with a JobManager and TaskManagers
licence: Apache-2.0
options:
  workers: { type: integer, default: 3, min: 1, max: 1000, description: number of TaskManagers }
  slots: { type: integer, default: 1, min: 1, max: 256, description: task slots per TaskManager }
  memory: { type: integer, default: 1728, min: 1280, description: MiB of each task manager }
  manager: { type: integer, default: 1024, min: 768, description: MiB of the job manager }
  client:
    {
      type: integer,
      default: 512,
      min: 256,
      description: MiB of heap for the programs that submit jobs,
    }
  checkpoints:
    { type: integer, default: 60, min: 1, description: default checkpoint interval in seconds }
  hdfs:
    {
      type: text,
      default: "",
      description: "the name of an installed hdfs, for checkpoints and paths such as hdfs://NAME/",
    }
  zookeeper:
    type: text
    default: ""
    needs: hdfs
    description: the name of an installed zookeeper. With it and hdfs, jobs outlive their job manager
  java: { type: text, default: "", description: further options for each Java process }
values:
  clientMemory: { sum: [client, 512] }
  workerCpu: { product: [slots, 500] }
  flink: { file: flink.sh }
  jobManager: { file: manager.sh }
  worker: { file: worker.sh }
  clientSettings: { file: client.sh }
  submit: { file: submit.sh }
  sql: { file: sql.sh }
jobs:
  - id: "{package.name}"
    fixedCount: "it has one job manager; scale {package.name}-workers"
    needs:
      - { if: hdfs, then: "{package.folder}{package.hdfs}" }
      - { if: zookeeper, then: "{package.folder}{package.zookeeper}" }
    # A second job manager would stand by, and know nothing of the jobs.
    update: { order: stop-first, healthyDeadline: 20m, progressDeadline: 20m }
    services:
      - { name: "{package.base}", port: web, listen: 8081 }
      - { name: "{package.base}-rpc", port: rpc, listen: 6123 }
    tasks:
      - name: manager
        # The first has Flink's libraries, and the second its scripts. Those of Hadoop are for HDFS.
        artifacts: &flink
          - source: "pypi:apache-flink-libraries==2.3.0"
            sha256: 38ece876553286b3a285cf344c2d2038f8a7ca10da5df54d5107250386d64151
          - source: "pypi:apache-flink==2.3.0"
            sha256: c0608b3b5f57e252c2c26f7f963d7a1b5ba664172d6f76e8df237a4f159fbff3
          - source: "maven:org.apache.flink:flink-sql-gateway:2.3.0"
            sha256: aad296a152dc367ddd70727f5a57dd61958cff3d8dceb1f947bf8d9705c8d724
            destination: pyflink/opt/
          - source: "maven:org.apache.hadoop:hadoop-client-api:3.5.0"
            sha256: cc59446ec9ebaceae56fdb8d8c21477766dc5d426325642151c796bec5c4e6b7
            destination: pyflink/lib/
          - source: "maven:org.apache.hadoop:hadoop-client-runtime:3.5.0"
            sha256: b7db3e60c5df1cd37c2995b3e0142e57487260706834e5325bbe0a5e683eedf1
            destination: pyflink/lib/
          - source: "maven:commons-logging:commons-logging:1.3.5"
            sha256: 6d7a744e4027649fbb50895df9497d109f98c766a637062fe8d2eabbb3140ba4
            destination: pyflink/lib/
          - source: "conda:conda-forge/linux-64/libzlib-1.3.2-h25fd6f3_3.conda"
            sha256: eb8a0db0aa570124f7d2a93d7c7f596e3390df5e047818d873baad32985fc736
          - source: "conda:conda-forge/linux-64/libgcc-16.2.0-ha9f2e26_7.conda"
            sha256: e031634c3a928f9594eba868bc46ef5230d6571a364a0c63215b06c4563bfcea
          - source: "conda:conda-forge/linux-64/libstdcxx-16.2.0-h934c35e_7.conda"
            sha256: fa7018298629fc429971fffd6ecba3d27a7b02e4e890d6a93ea01ffebe8cb745
          - source: "conda:conda-forge/linux-64/openjdk-21.0.10-ha668962_0.conda"
            sha256: 87126a0022812fb81df02f6807a6c844bf43bffbf51a1320fbc41647cae0fcb2
        files:
          - &flink-sh { path: flink.sh, text: "{package.flink}" }
          # The address of the service comes first, as it also finds a name node that has moved.
          - &hdfs
            if: hdfs
            path: hdfs
            text: "{starling.service.{package.hdfs}},{starling.endpoints.{package.hdfs}}"
          - &zookeeper
            if: zookeeper
            path: zookeeper
            text: "{starling.service.{package.zookeeper}},{starling.endpoints.{package.zookeeper}}"
          - &here
            path: manager
            text: |
              rpc={starling.host}:{starling.port.rpc}
              web={starling.host}:{starling.port.web}
          - &log
            path: conf/log4j-console.properties
            text: |
              rootLogger.level = info
              logger.native.name = org.apache.hadoop.util.NativeCodeLoader
              logger.native.level = error
              rootLogger.appenderRef.out.ref = out
              appender.out.type = Console
              appender.out.name = out
              appender.out.target = SYSTEM_ERR
              appender.out.layout.type = PatternLayout
              appender.out.layout.pattern = %p %m (%c{1})%n
          - { path: start.sh, text: "{package.jobManager}" }
        process: { command: [sh, start.sh] }
        env: &env
          FLINK: "{package.name}"
          HDFS: "{package.hdfs}"
          MANAGER: "{package.manager}"
          MEMORY: "{package.memory}"
          CLIENT: "{package.client}"
          SLOTS: "{package.slots}"
          CHECKPOINTS: "{package.checkpoints}"
          JAVA_TOOL_OPTIONS: "{package.java}"
        ports: [{ name: rpc }, { name: web }, { name: blob }]
        resources: { cpu: 300, memory: "{package.manager}" }
        checks: [{ type: http, port: web, path: /overview, for: readiness, interval: 2s }]
        stopGrace: 30s
      # The programs that people submit run here, so they take none of the memory of the job manager.
      - name: client
        artifacts: *flink
        files:
          - *flink-sh
          - *hdfs
          - *here
          - { path: client.sh, text: "{package.clientSettings}" }
          - { path: conf/log4j-cli.properties, text: "rootLogger.level = off" }
          - { path: commands/submit, text: "{package.submit}" }
          - { path: commands/sql, text: "{package.sql}" }
          - { path: commands/list, text: . ./client.sh; flink list "$@" }
          - { path: commands/savepoint, text: . ./client.sh; flink savepoint "$@" }
          - { path: commands/stop, text: . ./client.sh; flink stop "$@" }
          - { path: commands/cancel, text: . ./client.sh; flink cancel "$@" }
          # It ends with 0 if there is a task manager.
          - path: commands/status
            text: |
              exec bash -c 'exec 3<> "/dev/tcp/$HOST/$PORT_WEB" && printf "GET /overview HTTP/1.0\r\n\r\n" >&3 || exit
                read -rd "}" answer <&3; echo "{${answer#*\{}}"; [[ $answer = *\"taskmanagers\":[1-9]* ]]'
        process: { command: [sleep, infinity] }
        env: *env
        resources: { cpu: 200, memory: "{package.clientMemory}" }
  - id: "{package.name}-workers"
    count: "{package.workers}"
    needs: ["{package.name}"]
    # They may fill their nodes, where there is no room for one more.
    update: { order: stop-first, healthyDeadline: 20m, progressDeadline: 20m }
    tasks:
      - name: worker
        artifacts: *flink
        files:
          - *flink-sh
          - *hdfs
          - *zookeeper
          - *log
          - path: manager
            onChange: nothing
            text: |
              rpc={starling.endpoints.{package.base}-rpc}
              web={starling.endpoints.{package.base}}
          - { path: start.sh, text: "{package.worker}" }
        process: { command: [sh, start.sh] }
        env: *env
        ports: [{ name: rpc }, { name: data }]
        resources: { cpu: "{package.workerCpu}", memory: "{package.memory}" }
        checks: [{ type: tcp, port: rpc, for: readiness, interval: 2s }]
ready: |
  Flink is ready. `starling package run {package.name} sql` begins to talk with it, and
  `starling package run {package.name} submit @program.jar` runs a program of yours.
  It has no authentication. Anyone who reaches it can run programs on its nodes.
