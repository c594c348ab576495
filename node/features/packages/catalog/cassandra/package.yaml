package: cassandra
version: 5.0.9-4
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
values:
  memory: { sum: [heap, 1024] }
  start: { file: start.sh }
  join: { file: join.py }
  handoff: { file: handoff.py }
  leave: { file: leave.sh }
  load: { file: Load.java }
  cql: { file: cql.py }
  snapshots: { file: snapshots.py }
  backups: { file: backup.py }
secrets: ["{package.name}-jmx"]
jobs:
  - id: "{package.name}"
    count: "{package.nodes}"
    constraints: [{ attribute: node.name, operator: unique }]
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
        # Java, then Cassandra with its libraries, and Python for `cqlsh`.
        artifacts: &cassandra
          - source: "conda:conda-forge/linux-64/openjdk-17.0.18-h1602c4f_18.conda"
            sha256: d9a20918e34a68683f354119d2c7127f6ae51134e8de62f23461b590878bf377
          - source: "maven:org.apache.cassandra:cassandra-all:5.0.9"
            sha256: 6a80e6fddde88817deec4839ae431e3a9c4eeb728560336890094c6f870fef5e
            destination: jars/
          - source: "maven:org.xerial.snappy:snappy-java:1.1.10.4"
            sha256: 55b30c94e5c4cc2d4b6976916098d0678a8a6cc7427fa8c875621bd94e731ac8
            destination: jars/
          - source: "maven:at.yawk.lz4:lz4-java:1.10.1"
            sha256: a58a84c4271e50df4c96ed916ccb7e48a869f8ed9cdcda1ad5d3d4c33b0214a3
            destination: jars/
          - source: "maven:com.google.guava:guava:32.0.1-jre"
            sha256: bd7fa227591fb8509677d0d1122cf95158f3b8a9f45653f58281d879f6dc48c5
            destination: jars/
          - source: "maven:commons-cli:commons-cli:1.5.0"
            sha256: bc8bb01fc0fad250385706e20f927ddcff6173f6339b387dc879237752567ac6
            destination: jars/
          - source: "maven:org.apache.commons:commons-lang3:3.18.0"
            sha256: 4eeeae8d20c078abb64b015ec158add383ac581571cddc45c68f0c9ae0230720
            destination: jars/
          - source: "maven:org.apache.commons:commons-math3:3.2"
            sha256: 6268a9a0ea3e769fc493a21446664c0ef668e48c93d126791f6f3f757978fee2
            destination: jars/
          - source: "maven:org.antlr:ST4:4.0.8"
            sha256: 58caabc40c9f74b0b5993fd868e0f64a50c0759094e6a251aaafad98edfc7a3b
            destination: jars/
          - source: "maven:org.antlr:antlr-runtime:3.5.2"
            sha256: ce3fc8ecb10f39e9a3cddcbb2ce350d272d9cd3d0b1e18e6fe73c3b9389c8734
            destination: jars/
          - source: "maven:org.slf4j:slf4j-api:2.0.17"
            sha256: 7b751d952061954d5abfed7181c1f645d336091b679891591d63329c622eb832
            destination: jars/
          - source: "maven:org.slf4j:log4j-over-slf4j:2.0.17"
            sha256: cbf30eaf95357ab7babf9be123da9cc702f0fe83b23392b7a62589d60b5862d1
            destination: jars/
          - source: "maven:org.slf4j:jcl-over-slf4j:2.0.17"
            sha256: affd06771589ebfe454bb11315a4f466ecaa135b95f3e7939534cf1d2fd7064c
            destination: jars/
          - source: "maven:com.fasterxml.jackson.core:jackson-core:2.19.2"
            sha256: aa77eaf29293a868c47372194f7c5287d77d9370b04ea25d3fffc1e4904b5880
            destination: jars/
          - source: "maven:com.fasterxml.jackson.core:jackson-databind:2.19.2"
            sha256: 0a1bd4e9b0d670e632d40ee8c625ad376233502f03c2f5889baea95d025b47a7
            destination: jars/
          - source: "maven:com.fasterxml.jackson.core:jackson-annotations:2.19.2"
            sha256: e516743a316dcf83c572ffc9cb6e8c5e8c134880c8c5155b02f7b34e9c5dc3cf
            destination: jars/
          - source: "maven:com.fasterxml.jackson.datatype:jackson-datatype-jsr310:2.19.2"
            sha256: 9709f43e0fa5625633ee66db6c078fb1e8c7ca02092696ba95ea785dbf0fa6a1
            destination: jars/
          - source: "maven:com.boundary:high-scale-lib:1.0.6"
            sha256: e529306290e184905443f2b190853fb0e6ce158d15e8eadba7cc8b22af52a650
            destination: jars/
          - source: "maven:org.yaml:snakeyaml:2.1"
            sha256: 69a4537045ddbcaed4c68eef074462eb12d324d7953f62c5ecd35df645e8aec9
            destination: jars/
          - source: "maven:org.mindrot:jbcrypt:0.4"
            sha256: e183f6f59404fc1e12073cfea4ace7ea103c900463cd21fb609a7c617ecdf624
            destination: jars/
          - source: "maven:io.airlift:airline:0.8"
            sha256: 7b63b4c001378b548e4b27c15989b65de363a8b9bee4bf11035c21bdc50cbedc
            destination: jars/
          - source: "maven:io.dropwizard.metrics:metrics-core:4.2.28"
            sha256: 544e7c5828e9fe440e2e5b8b87974297352d8c0aac226a2614811600fd680463
            destination: jars/
          - source: "maven:io.dropwizard.metrics:metrics-jvm:4.2.19"
            sha256: 996a602152db07aa5cbc669265b564099c20acef2508ec5e717f20b98b5acbc5
            destination: jars/
          - source: "maven:io.dropwizard.metrics:metrics-logback:4.2.19"
            sha256: 93f729134b43c74affa6ee45c9a23a9e6ef623a63118bc4ab8d8880f88e71643
            destination: jars/
          - source: "maven:com.clearspring.analytics:stream:2.5.2"
            sha256: dab345a648e0f215835501d2ac6bea1a6872f582c53b0dfd9fb6e8348f07be62
            destination: jars/
          - source: "maven:ch.qos.logback:logback-core:1.5.18"
            sha256: 85139e7b57b464f8e5e36326dd81317648bed199ccc4f98cd42585f8d7571027
            destination: jars/
          - source: "maven:ch.qos.logback:logback-classic:1.5.18"
            sha256: 3e1533d0321f8815eef46750aee0111b41554f9a4644c3c4d2d404744b09f60f
            destination: jars/
          - source: "maven:org.apache.cassandra:cassandra-driver-core:jar:shaded:3.12.1"
            sha256: 6af4e8ec8d8c74e425e5d23a8c9bdc82a8dc170e9772d7d0cfe09d69938ffbe5
            destination: jars/
          - source: "maven:net.java.dev.jna:jna:5.13.0"
            sha256: 66d4f819a062a51a1d5627bffc23fac55d1677f0e0a1feba144aabdd670a64bb
            destination: jars/
          - source: "maven:com.github.jbellis:jamm:0.4.0"
            sha256: f8f0457e388c4d0f69a4510c89fce8b2a79129e726b46a756ab840fd7ba82387
            destination: jars/
          - source: "maven:io.netty:netty-all:4.1.130.Final"
            sha256: ffe4e8f925c428493e03f395df65fdcba6e6482ad517029172b119275add2dd4
            destination: jars/
          - source: "maven:io.netty:netty-transport-native-epoll:4.1.130.Final"
            sha256: 2ebe4278bced6908a13c85a068982b695fd7b07f1eb3dc82c9e7ccab00d3587e
            destination: jars/
          - source: "maven:io.netty:netty-transport-native-epoll:jar:linux-x86_64:4.1.130.Final"
            sha256: d5d4611cb667eb215667c65aabfc75f8d9ef24de2a3e3a32eb28204f9c2a7a30
            destination: jars/
          - source: "maven:io.netty:netty-transport-native-epoll:jar:linux-aarch_64:4.1.130.Final"
            sha256: 49b26640f82b33e7c60cbe53487546dd0eaa09c28d0338077c1ef7b46a12463a
            destination: jars/
          - source: "maven:io.netty:netty-tcnative-boringssl-static:2.0.70.Final"
            sha256: 3f7b4c3a51737965cd5b53777782c125784420458d96513cfac7412e4d1fa0c3
            destination: jars/
          - source: "maven:net.openhft:chronicle-queue:5.23.37"
            sha256: d8445ec881577e85d9455d0aef30b0cb9d7bc22d3a73a46a713157cd98d18388
            destination: jars/
          - source: "maven:net.openhft:chronicle-core:2.23.36"
            sha256: fac0ce88a9ddd55eee98348601566c93782c71ae68462db6d5dc64267642999e
            destination: jars/
          - source: "maven:net.openhft:chronicle-bytes:2.23.33"
            sha256: 76757a196af80594927dc31f71df6de25729480cae4938899b1e5bbba90d9c81
            destination: jars/
          - source: "maven:net.openhft:chronicle-wire:2.23.39"
            sha256: 7087768fb85a1be09d40cdd344da355f88fecb814242d2a76ac01651d0d8dfae
            destination: jars/
          - source: "maven:net.openhft:chronicle-threads:2.23.25"
            sha256: 3657c5c82410235581430a4ecf7a4177fb49e3c272e6177246e9977ec767cee6
            destination: jars/
          - source: "maven:net.openhft:posix:2.24ea4"
            sha256: b481f9d8f4fc6b679cf44f4e6f79cb4df347c6de166501205b3b15c0b47ea8af
            destination: jars/
          - source: "maven:net.java.dev.jna:jna-platform:5.13.0"
            sha256: 474d7b88f6e97009b6ec1d98c3024dd95c23187c65dabfbc35331bcac3d173dd
            destination: jars/
          - source: "maven:com.github.jnr:jnr-ffi:2.2.13"
            sha256: d309575e8d080785988dc51b6636ae67738561c3d1453e8b24f9501301e00296
            destination: jars/
          - source: "maven:com.github.jnr:jffi:1.3.11"
            sha256: 74d3bce7397b4872ccb6a6fd84b8f260503f76509adc9548029f665852ad38d7
            destination: jars/
          - source: "maven:com.github.jnr:jffi:jar:native:1.3.11"
            sha256: f4c26c0a4a3eddfdbaaf4dda77d4d9f7d148ba4208798f32ce475ce4d6778744
            destination: jars/
          - source: "maven:com.github.jnr:jnr-constants:0.10.4"
            sha256: 9a5b8cf9798d9d0331b8d8966c5235a22c4307676e35803a24659e6d76096f78
            destination: jars/
          - source: "maven:net.openhft:affinity:3.23.3"
            sha256: 969e4b4ad761e34f3c5d59fe173bba08623bbf4e9002bc567665626886f01928
            destination: jars/
          - source: "maven:org.fusesource:sigar:1.6.4"
            sha256: de8725b3be2c25d44ba41a9450cd03842fac9466d92dc582cb37691eeea1f8db
            destination: jars/
          - source: "maven:org.eclipse.jdt:ecj:3.33.0"
            sha256: f7686c4960cf70c2ebc5c500a73a8cfc04541b730c18f1c5c21329889b137f45
            destination: jars/
          - source: "maven:org.caffinitas.ohc:ohc-core:0.5.1"
            sha256: 7f2bc7f6d8ef6bbdb037eb52b670f6f0b6516161d04e92d843058293c1a706ce
            destination: jars/
          - source: "maven:org.caffinitas.ohc:ohc-core-j8:0.5.1"
            sha256: 76ec56f9ad849cd4cffa65a39fbc30b2f1ccf368a1dbeeadd311adfcc8cc00ca
            destination: jars/
          - source: "maven:com.github.ben-manes.caffeine:caffeine:3.1.8"
            sha256: 7dd15f9df1be238ffaa367ce6f556737a88031de4294dad18eef57c474ddf1d3
            destination: jars/
          - source: "maven:org.jctools:jctools-core:3.1.0"
            sha256: e7302f154f63fc4c66962816e76acda969926a7569ca3b68a62f52bdca6b45dc
            destination: jars/
          - source: "maven:org.ow2.asm:asm:9.4"
            sha256: 39d0e2b3dc45af65a09b097945750a94a126e052e124f93468443a1d0e15f381
            destination: jars/
          - source: "maven:com.carrotsearch:hppc:0.8.1"
            sha256: f540703478636d88f699f4666242e6fc9175a996c08ddceaf02106517b970406
            destination: jars/
          - source: "maven:org.gridkit.jvmtool:sjk-cli:0.14"
            sha256: 246634b132057f3f5aaf83258316125ea146ee6b5e70aceb194b35698f0bbf18
            destination: jars/
          - source: "maven:org.gridkit.jvmtool:sjk-core:0.14"
            sha256: 4fb6a48c60aeff788fed19a8f326dd8c664eb9ab1c3a682ced6edc3b71b560f5
            destination: jars/
          - source: "maven:org.gridkit.jvmtool:sjk-stacktrace:0.14"
            sha256: 9a35e0c3f9fed863fa689c430b5c2c5171e838b3b871aa577bcf646d741bddf9
            destination: jars/
          - source: "maven:org.gridkit.jvmtool:mxdump:0.14"
            sha256: 77fa89f0b380c9140bb65cc582c823021583745f762433f5484d62f424666e7f
            destination: jars/
          - source: "maven:org.gridkit.lab:jvm-attach-api:1.5"
            sha256: a078c03414cb8c0d8f9ce8e2003319c868227231eb4c7bd7388e0ff06185935e
            destination: jars/
          - source: "maven:com.beust:jcommander:1.30"
            sha256: 8c65d42f55742925128d57079e7337f5c80c34e1f937191ad16daa33b59777a8
            destination: jars/
          - source: "maven:org.gridkit.jvmtool:sjk-json:0.14"
            sha256: 3cbb1465eef91e8c3c7e7cc158ba0abe2afeb5d86d1dd4bf29911f963e2c9b7c
            destination: jars/
          - source: "maven:com.github.luben:zstd-jni:1.5.7-2"
            sha256: c5530c6fe99df04f9ac041e1b11fcb5772a7f4218c727d7273e0a6e5948b5d12
            destination: jars/
          - source: "maven:org.psjava:psjava:0.1.19"
            sha256: 965ac6a41e1010d4ad393c0398bc8dc922bbef97794821ced57e4b1ef7801e31
            destination: jars/
          - source: "maven:javax.inject:javax.inject:1"
            sha256: 91c77044a50c481636c32d916fd89c9118a72195390452c81065080f957de7ff
            destination: jars/
          - source: "maven:com.google.j2objc:j2objc-annotations:1.3"
            sha256: 21af30c92267bd6122c0e0b4d20cccb6641a37eaf956c6540ec471d584e64a7b
            destination: jars/
          - source: "maven:org.hdrhistogram:HdrHistogram:2.1.12"
            sha256: 9b47fbae444feaac4b7e04f0ea294569e4bc282bc69d8c2ce2ac3f23577281e2
            destination: jars/
          - source: "maven:com.googlecode.concurrent-trees:concurrent-trees:2.4.0"
            sha256: d8dd983b207e86f580ba2105747cb271f8b90f24b89c7447493d9125a472dc5d
            destination: jars/
          - source: "maven:com.google.code.findbugs:jsr305:2.0.2"
            sha256: 1e7f53fa5b8b5c807e986ba335665da03f18d660802d8bf061823089d1bee468
            destination: jars/
          - source: "maven:com.github.seancfoley:ipaddress:5.3.3"
            sha256: a8485113300d367306258a2663491fba8b1b746d00ca0df88d3943994cc0f7b9
            destination: jars/
          - source: "maven:ch.obermuhlner:big-math:2.3.0"
            sha256: d921bc4e0c57e3d90c7d161142411728d7e72ac975c6dda4914faf292aa83648
            destination: jars/
          - source: "maven:org.agrona:agrona:1.17.1"
            sha256: ca6ff763fd93ddcf5dd2b8b9f60dc977a2d644f1f1666ffd9cf7fd637ab6d3fd
            destination: jars/
          - source: "maven:org.apache.lucene:lucene-core:9.7.0"
            sha256: 624d7f544afefcbc382f2d9c8fe9e04fb5626c6fb579b584663baf43df1653f8
            destination: jars/
          - source: "maven:org.apache.lucene:lucene-analysis-common:9.7.0"
            sha256: 87abf0221c526d64616d47d2261866620c8f42659c93dbfd0d1ffb138af98137
            destination: jars/
          - source: "maven:io.github.jbellis:jvector:1.0.2"
            sha256: 5d53af3d711fb7a13cac0608b6dfdcb30ad07b102dc128c3e09be5313a487e5d
            destination: jars/
          - source: "maven:com.vdurmont:semver4j:3.1.0"
            sha256: 0f33724dd012099f0737e3d9203e28f4a804435526998d4f5841993058651cb8
            destination: jars/
          - source: "maven:com.google.guava:failureaccess:1.0.1"
            sha256: a171ee4c734dd2da837e4b16be9df4661afab72a41adaf31eb84dfdaf936ca26
            destination: jars/
          - source: "maven:io.netty:netty-buffer:4.1.130.Final"
            sha256: 00a522b67ea35cb7b4dd9cf27f85c6c58f5e306785aa045302e5f6b2d4944a87
            destination: jars/
          - source: "maven:io.netty:netty-codec:4.1.130.Final"
            sha256: 52636bc29bd62120b97bbe5d1d21eab9b1cb2bef8efbb54d2221c5f3fa08d8cd
            destination: jars/
          - source: "maven:io.netty:netty-common:4.1.130.Final"
            sha256: 53921f28dd5a352b1bed0e1cbcc54d013dc60ffebeae9b2b1e53eabef317e581
            destination: jars/
          - source: "maven:io.netty:netty-handler:4.1.130.Final"
            sha256: 98c78ec187ca30a4b9775bf6f632f5c9929db6bf06a60e6971f945813880ca0f
            destination: jars/
          - source: "maven:io.netty:netty-transport-native-unix-common:4.1.130.Final"
            sha256: cf5efc4168597d7cd14695b469418cac2a1134533f9a0c82ef0538d796fd39e1
            destination: jars/
          - source: "maven:io.netty:netty-handler-proxy:4.1.130.Final"
            sha256: 33656875d0001587eea4a9778cf2242b418bc887ed03b2d37ef3969e0b7d3b5e
            destination: jars/
          - source: "maven:io.netty:netty-handler-ssl-ocsp:4.1.130.Final"
            sha256: 36dfbe584d2cf7f01f8bf7ceb9b1430e4d0c3d7acb759ba5576df47a7eccc5db
            destination: jars/
          - source: "maven:io.netty:netty-resolver:4.1.130.Final"
            sha256: 48c5b218a89d184e1b601d46433957f515fcefdb4464182b1348bce4f5a18f35
            destination: jars/
          - source: "maven:io.netty:netty-transport:4.1.130.Final"
            sha256: 1bf573266d271f856705a9984d25449c56a1d73c02a16af12033ceccfe555dbb
            destination: jars/
          - source: "maven:io.netty:netty-transport-classes-epoll:4.1.130.Final"
            sha256: 1c352508d70aca1ccc3068daac907ad1e9d8dc68b07148d57426730bf0d0c8b6
            destination: jars/
          - source: "maven:io.netty:netty-transport-classes-kqueue:4.1.130.Final"
            sha256: 56487b7d42ca520a1d737463de71809da72276bf9e3d1aa16cd043378152760c
            destination: jars/
          - source: "maven:io.netty:netty-transport-native-epoll:jar:linux-riscv64:4.1.130.Final"
            sha256: cad7274faf7204e6edb5527df385d7291feab9bc8d6e6e13cc4e252c51d7606a
            destination: jars/
          - source: "maven:io.netty:netty-transport-native-kqueue:jar:osx-x86_64:4.1.130.Final"
            sha256: 123386d877b01e4a7a0e0c7de67795aceadaba3d11d9e804821b1a1229bdf4a3
            destination: jars/
          - source: "maven:io.netty:netty-transport-native-kqueue:jar:osx-aarch_64:4.1.130.Final"
            sha256: 9a6f231324d42fe236a410b0232f1c7d227810a1cc4c275c51992817d5c8bffa
            destination: jars/
          - source: "maven:io.netty:netty-resolver-dns-native-macos:jar:osx-x86_64:4.1.130.Final"
            sha256: ac14827e8baaa6b95cf8dbd25a90108e1016f171fac568ed75536f3fadb0f1ea
            destination: jars/
          - source: "maven:io.netty:netty-resolver-dns-native-macos:jar:osx-aarch_64:4.1.130.Final"
            sha256: 5ffadb42c5bb105ad413a38e7a8f14cf7268610f45cc363405075e3506cf4ba9
            destination: jars/
          - source: "maven:io.netty:netty-tcnative-classes:2.0.70.Final"
            sha256: a79c1579313d4ad48a3ecc1d01a25da06d22d6449c3bcc369c2318749bcf55bc
            destination: jars/
          - source: "maven:io.netty:netty-tcnative-boringssl-static:jar:linux-x86_64:2.0.70.Final"
            sha256: 3d773aac73fe40f5d04de37ce14a1f7abd27caf0b3bd8275884f5d2968b3e254
            destination: jars/
          - source: "maven:io.netty:netty-tcnative-boringssl-static:jar:linux-aarch_64:2.0.70.Final"
            sha256: 523c43f67ad9040d70f9494fc28eebf711d8c54e2aa30e3fd1a199c38740f53b
            destination: jars/
          - source: "maven:io.netty:netty-tcnative-boringssl-static:jar:osx-x86_64:2.0.70.Final"
            sha256: 9c6a23335f296689fb3538bc49e4e280ff163675212c6fe01c9cf2a9273ee19a
            destination: jars/
          - source: "maven:io.netty:netty-tcnative-boringssl-static:jar:osx-aarch_64:2.0.70.Final"
            sha256: 0454c53e65da6e253b2104d1ae26ecc79df4faf999e8924b659846b5bf41e996
            destination: jars/
          - source: "maven:io.netty:netty-tcnative-boringssl-static:jar:windows-x86_64:2.0.70.Final"
            sha256: b3e3e0559df29a5624bcf529cb8e2bd9375c6d68164dda338e841677586a14c4
            destination: jars/
          - source: "maven:com.github.jnr:jnr-a64asm:1.0.0"
            sha256: 53ae5ea7fa5c284e8279aa348e7b9de4548b0cae10bfd058fa217c791875e4cf
            destination: jars/
          - source: "maven:com.github.jnr:jnr-x86asm:1.0.2"
            sha256: 39f3675b910e6e9b93825f8284bec9f4ad3044cd20a6f7c8ff9e2f8695ebf21e
            destination: jars/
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
          - { path: conf/cassandra-rackdc.properties, text: "dc=datacenter1\nrack=rack1\n" }
          - path: cassandra.yaml
            text: |
              cluster_name: {package.base}
              num_tokens: 16
              allocate_tokens_for_local_replication_factor: 3
              partitioner: org.apache.cassandra.dht.Murmur3Partitioner
              endpoint_snitch: GossipingPropertyFileSnitch
              listen_address: {starling.host}
              storage_port: {starling.port.storage}
              rpc_address: {starling.host}
              native_transport_port: {starling.port.cql}
              seed_provider:
                - class_name: org.apache.cassandra.locator.SimpleSeedProvider
                  parameters: [{ seeds: "SEEDS" }]
              commitlog_sync: periodic
              commitlog_sync_period: 10000ms
              authenticator: AllowAllAuthenticator
              authorizer: AllowAllAuthorizer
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
            text: exec bin/python3 -m cqlshlib "$HOST" "$PORT_CQL" "$@"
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
        ports: [{ name: storage, stable: true }, { name: cql, stable: true }, { name: jmx }]
        resources: { cpu: 500, memory: "{package.memory}" }
        checks: [{ type: tcp, port: cql, for: readiness, interval: 2s }]
        handoff: [bin/python3, handoff.py]
        stopGrace: 60s
      # The tools for backups run here, so they take none of the memory of the node.
      - name: backup
        artifacts: *cassandra
        files:
          - *log
          - *password
          - *modules
          - *nodetool
          - &backups { path: backup.py, text: "{package.backups}" }
          - { path: snapshots.py, text: "{package.snapshots}" }
          - { path: Load.java, text: "{package.load}" }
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
  - id: "{package.name}-backup"
    type: batch
    schedule: { cron: "{package.backup}", concurrency: forbid }
    tasks:
      - name: backup
        artifacts: *cassandra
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
ready: |
  Cassandra is ready. `starling package run {package.name} cqlsh` begins to talk with it. Tasks reach it at
  {package.base}:9042, and `starling services {package.name}` shows where else it is.
