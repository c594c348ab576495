package: spark
version: 4.3.0-4
description: Apache Spark, with a master, workers and a history server
licence: Apache-2.0
options:
  workers: { type: integer, default: 3, min: 1, max: 1000, description: number of workers }
  cores: { type: integer, default: 1, min: 1, max: 256, description: cores per worker }
  memory:
    {
      type: integer,
      default: 1024,
      min: 512,
      description: MiB that each worker gives to applications,
    }
  driver: { type: integer, default: 1024, min: 512, description: MiB for drivers }
  disk: { type: integer, default: 2048, min: 256, description: MiB of the history volume }
  hdfs:
    {
      type: text,
      default: "",
      description: "the name of an installed hdfs, for paths such as hdfs://NAME/",
    }
  java: { type: text, default: "", description: further options for each Java process }
  version: { type: text, default: "4.3.0", description: the version of the program }
  auth:
    {
      type: boolean,
      default: false,
      description: requires a shared secret from workers and applications,
    }
versions: { file: versions.yaml }
values:
  # A worker itself takes 250 MiB, and an executor and its Python more than the heap.
  workerMemory: { sum: [memory, 768] }
  historyMemory: { sum: [driver, 768] }
  settings: { file: spark.sh }
  driverSettings: { file: driver.sh }
  worker: { file: worker.sh }
  open: { not: auth }
secrets: [{ if: auth, then: "{package.name}-secret" }]
jobs:
  - id: "{package.name}"
    fixedCount: "it has one master; scale {package.name}-workers"
    needs: [{ if: hdfs, then: "{package.folder}{package.hdfs}" }]
    volumes: [{ name: data, size: "{package.disk}" }]
    update: { healthyDeadline: 20m, progressDeadline: 20m }
    services:
      - { name: "{package.base}", port: master, listen: 7077 }
      - { name: "{package.base}", port: web, listen: 8080 }
      - { name: "{package.base}", port: history, listen: 18080 }
    tasks:
      - name: master
        artifacts: &spark
          - "{package.artifacts}"
          - source: "conda:conda-forge/linux-64/openjdk-21.0.10-ha668962_0.conda"
            sha256: 87126a0022812fb81df02f6807a6c844bf43bffbf51a1320fbc41647cae0fcb2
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
          - source: "conda:conda-forge/noarch/py4j-0.10.9.9-pyhd8ed1ab_0.conda"
            sha256: b20d57020eaec2ed004f48d886fd6b5d3f413c019e9ac74c45efca7748a86f9f
        files:
          - &settings { path: spark.sh, text: "{package.settings}" }
          - &auth
            if: auth
            path: conf/auth.conf
            onChange: nothing
            text: |
              spark.authenticate true
              spark.authenticate.secret {starling.secret.{package.name}-secret}
              spark.ui.killEnabled false
              spark.master.ui.decommission.allow.mode DENY
          - &log
            path: conf/log4j2.properties
            text: |
              rootLogger.level = ${sys:log:-info}
              logger.pages.name = org.sparkproject.jetty
              logger.pages.level = warn
              logger.native.name = org.apache.hadoop.util.NativeCodeLoader
              logger.native.level = error
              rootLogger.appenderRef.out.ref = out
              appender.out.type = Console
              appender.out.name = out
              appender.out.target = SYSTEM_ERR
              appender.out.layout.type = PatternLayout
              appender.out.layout.pattern = %p %m (%c{1})%n
          - path: start.sh
            text: |
              . ./spark.sh
              # The master that starts next knows the workers and applications of this one.
              export SPARK_MASTER_OPTS="-Dspark.deploy.recoveryMode=FILESYSTEM
                -Dspark.deploy.recoveryDirectory=$VOLUME_DATA/master -Dspark.master.rest.enabled=false"
              run master.Master --host "$HOST" --port "$PORT_MASTER" --webui-port "$PORT_WEB"
        process: { command: [sh, start.sh] }
        env: { JAVA_TOOL_OPTIONS: "{package.java}" }
        # Workers look for it at the same port after a restart.
        ports: [{ name: master, stable: true }, { name: web }]
        resources: { cpu: 100, memory: 640 }
        checks: [{ type: http, port: web, path: /json/, interval: 2s, grace: 5m }]
      # Beside it run the programs that people submit.
      - name: history
        artifacts: *spark
        files:
          - *settings
          - *auth
          - *log
          - { path: driver.sh, text: "{package.driverSettings}" }
          - { if: hdfs, path: hdfs, text: "{starling.endpoints.{package.hdfs}}", onChange: nothing }
          - path: start.sh
            text: |
              . ./driver.sh
              export SPARK_HISTORY_OPTS="-Dspark.history.fs.logDirectory=file://$VOLUME_DATA/events
                -Dspark.history.ui.port=$PORT_HISTORY"
              run history.HistoryServer
          - path: commands/submit
            text: . ./driver.sh; exec "$SPARK_HOME/bin/spark-submit" --driver-java-options "-Dlog=warn -Duser.home=$PWD" "$@"
          - path: commands/sql
            text: . ./driver.sh; exec "$SPARK_HOME/bin/spark-sql" --driver-java-options "-Dlog=warn -Duser.home=$PWD" "$@"
          # It ends with 0 if there is a worker.
          - path: commands/status
            text: |
              exec bin/python3 -c 'import json, sys, urllib.request
              state = json.load(urllib.request.urlopen(sys.argv[1]))
              workers, applications = state["aliveworkers"], len(state["activeapps"])
              print(f"{workers} workers, {applications} applications")
              sys.exit(workers == 0)' "http://$HOST:$PORT_WEB/json/"
        process: { command: [sh, start.sh] }
        env:
          {
            DRIVER: "{package.driver}",
            MEMORY: "{package.memory}",
            HDFS: "{package.hdfs}",
            JAVA_TOOL_OPTIONS: "{package.java}",
          }
        ports: [{ name: history }]
        resources: { cpu: 400, memory: "{package.historyMemory}" }
        checks: [{ type: tcp, port: history, interval: 2s, grace: 5m }]
  - id: "{package.name}-workers"
    count: "{package.workers}"
    needs: ["{package.name}"]
    # They may fill their nodes, where there is no room for one more.
    update: { order: stop-first, healthyDeadline: 20m, progressDeadline: 20m }
    tasks:
      - name: worker
        artifacts: *spark
        files:
          - *settings
          - *auth
          - *log
          - { path: master, text: "{starling.endpoints.{package.base}}", onChange: nothing }
          - { path: start.sh, text: "{package.worker}" }
        process: { command: [sh, start.sh] }
        env:
          {
            CORES: "{package.cores}",
            MEMORY: "{package.memory}",
            JAVA_TOOL_OPTIONS: "{package.java}",
          }
        ports: [{ name: worker }, { name: web }]
        resources: { cpu: 500, memory: "{package.workerMemory}" }
        checks: [{ type: tcp, port: worker, interval: 2s, grace: 5m }]
ready:
  - |-
    Spark is ready. `starling package run {package.name} submit @program.py` runs a program of yours.
  - if: open
    then: It has no authentication. Anyone who reaches it can run programs on its nodes.
  - if: auth
    then: Other drivers need spark.authenticate, with the secret {package.name}-secret as spark.authenticate.secret. The web UIs stay readable.
