package: yarn
version: 3.5.0-2
description: Apache YARN with MapReduce, a ResourceManager and NodeManagers. It needs the package hdfs
licence: Apache-2.0
options:
  nodes: { type: integer, default: 3, min: 1, max: 1000, description: number of NodeManagers }
  cores: { type: integer, default: 2, min: 1, max: 256, description: cores per NodeManager }
  memory: { type: integer, default: 2048, min: 512, description: MiB per NodeManager }
  container: { type: integer, default: 1024, min: 512, description: MiB for each task of MapReduce }
  heap: { type: integer, default: 512, min: 128, description: MiB of heap for the resource manager }
  hdfs: { type: text, default: hdfs, description: the name of the hdfs in the same folder }
  java: { type: text, default: "", description: further options for each Java process }
values:
  managerMemory: { sum: [heap, 384] }
  # YARN starts processes that Starling does not know of, so all that a node manager offers is reserved.
  nodeMemory: { sum: [memory, 512] }
  nodeCpu: { sum: [{ product: [cores, 1000] }, 100] }
  containerMemory: { least: [container, memory] }
  hadoop: { file: hadoop.sh }
  manager: { file: manager.sh }
  history: { file: history.sh }
  node: { file: node.sh }
  submit: { file: submit.sh }
  wordCount: { file: WordCount.java }
jobs:
  - id: "{package.name}"
    fixedCount: "it has one resource manager; scale {package.name}-nodes"
    needs: ["{package.folder}{package.hdfs}"]
    # Two resource managers would write into the same files of HDFS.
    singleton: true
    update: { healthyDeadline: 20m, progressDeadline: 20m }
    services:
      - { name: "{package.base}", port: client, listen: 8032 }
      - { name: "{package.base}-scheduler", port: scheduler, listen: 8030 }
      - { name: "{package.base}-tracker", port: tracker, listen: 8031 }
      - { name: "{package.base}-web", port: web, listen: 8088 }
    tasks:
      - name: manager
        # The three large jars of the package hdfs lack parts of MapReduce. The first nine of these need the others.
        artifacts: &hadoop
          - source: "maven:org.apache.hadoop:hadoop-common:3.5.0"
            sha256: dad07af66b59454e71b046a2fce0c0fddb9c522eadd146075e6add82aad86ce6
            destination: jars/
          - source: "maven:org.apache.hadoop:hadoop-hdfs-client:3.5.0"
            sha256: cf51412f4019259e3bbeb6fcdb23cfd0afd4d38704b82ef14b6dfcc0b1855880
            destination: jars/
          - source: "maven:org.apache.hadoop:hadoop-yarn-server-resourcemanager:3.5.0"
            sha256: ca92ea7f3b870fd7cd3225caa15707c6f3c6da9c107465f02f2e02e5e8f1706d
            destination: jars/
          - source: "maven:org.apache.hadoop:hadoop-yarn-server-nodemanager:3.5.0"
            sha256: e019d4b2ee263aa195d338c1184bc3f1d80edd129aab4079e6c412bc69834827
            destination: jars/
          - source: "maven:org.apache.hadoop:hadoop-yarn-server-timelineservice:3.5.0"
            sha256: 6ac7e4b5916dd9e1ec1e9909e635287d3334e38bd1339688ec3f83f067fc8776
            destination: jars/
          - source: "maven:org.apache.hadoop:hadoop-yarn-client:3.5.0"
            sha256: 94f6af470412b3bdc6adcdc5d4c3a8d8485eca456bcc5faff0eda45719d1d744
            destination: jars/
          - source: "maven:org.apache.hadoop:hadoop-mapreduce-client-app:3.5.0"
            sha256: a638ec5832608566d60e9050eb635971ec4bb0b5133b918e6e2c59f129e929eb
            destination: jars/
          - source: "maven:org.apache.hadoop:hadoop-mapreduce-client-jobclient:3.5.0"
            sha256: 6f298ec7b0521b61ef6ce16fa74a9f6332a55a03746d323e13f8aa8d0b79f07e
            destination: jars/
          - source: "maven:org.apache.hadoop:hadoop-mapreduce-client-hs:3.5.0"
            sha256: 4b81faa085e8ee004171082f72898c6479bb05e9032122057d2c169f5a0c06ff
            destination: jars/
          - source: "maven:org.apache.hadoop:hadoop-annotations:3.5.0"
            sha256: f2291ae546bb40bc30d1ea5c527b48b3277b51bfeb3dbd2941a7d6f98c5f37bf
            destination: jars/
          - source: "maven:org.apache.hadoop.thirdparty:hadoop-shaded-protobuf_3_25:1.5.0"
            sha256: b3182ff49abd6c3ee0f0504bcea027434e7f2dfd7b5cc7111c6292ba3e9f3b8e
            destination: jars/
          - source: "maven:org.apache.hadoop.thirdparty:hadoop-shaded-guava:1.5.0"
            sha256: 70d5c152622df6fffbf8836af7833215dc7acdd5d9c881af11b8c0fbf30cdc0a
            destination: jars/
          - source: "maven:com.google.guava:guava:33.4.8-jre"
            sha256: f3d7f57f67fd622f4d468dfdd692b3a5e3909246c28017ac3263405f0fe617ed
            destination: jars/
          - source: "maven:commons-cli:commons-cli:1.9.0"
            sha256: d3d530d0f28fd0fbbffe2b0b338f70e8cb96f1605579e2e3abd4db29cac24e69
            destination: jars/
          - source: "maven:org.apache.commons:commons-math3:3.6.1"
            sha256: 1e56d7b058d28b65abd256b8458e3885b674c1d588fa43cd7d1cbb9c7ef2b308
            destination: jars/
          - source: "maven:org.apache.httpcomponents:httpclient:4.5.13"
            sha256: 6fe9026a566c6a5001608cf3fc32196641f6c1e5e1986d1037ccdbd5f31ef743
            destination: jars/
          - source: "maven:commons-codec:commons-codec:1.15"
            sha256: b3e9f6d63a790109bf0d056611fbed1cf69055826defeb9894a71369d246ed63
            destination: jars/
          - source: "maven:commons-io:commons-io:2.16.1"
            sha256: f41f7baacd716896447ace9758621f62c1c6b0a91d89acee488da26fc477c84f
            destination: jars/
          - source: "maven:commons-net:commons-net:3.9.0"
            sha256: e3c1566f821b84489308cd933f57e8c00dd8714dc96b898bef844386510d3461
            destination: jars/
          - source: "maven:org.apache.commons:commons-collections4:4.4"
            sha256: 1df8b9430b5c8ed143d7815e403e33ef5371b2400aadbe9bda0883762e0846d1
            destination: jars/
          - source: "maven:jakarta.servlet.jsp:jakarta.servlet.jsp-api:2.3.6"
            sha256: e915fa9db7245592460dfaf1a2df9cdfe800cc3976562ed492870db56369dde9
            destination: jars/
          - source: "maven:jakarta.ws.rs:jakarta.ws.rs-api:2.1.6"
            sha256: 4cea299c846c8a6e6470cbfc2f7c391bc29b9caa2f9264ac1064ba91691f4adf
            destination: jars/
          - source: "maven:org.glassfish.jersey.core:jersey-server:2.46"
            sha256: 4e79f6cac34a675798e4626c2517dcc6179dd84ff2ed9165ddec7b8b113256e3
            destination: jars/
          - source: "maven:org.glassfish.jersey.containers:jersey-container-servlet:2.46"
            sha256: 1953e27fa86b95ebc16caa393ce0c3ba3e7c445f2b2793ad5c4bc7d4c0f63a46
            destination: jars/
          - source: "maven:org.glassfish.jersey.inject:jersey-hk2:2.46"
            sha256: 1f5973286b514d758ea1b447aaf844c1cab0d50b77509d123f2bc8fd6db23886
            destination: jars/
          - source: "maven:jakarta.activation:jakarta.activation-api:1.2.1"
            sha256: 8b0a0f52fa8b05c5431921a063ed866efaa41dadf2e3a7ee3e1961f2b0d9645b
            destination: jars/
          - source: "maven:org.eclipse.jetty:jetty-server:9.4.58.v20250814"
            sha256: 608dbd3e1c4184374f02c70704e5d1c9daaded45e6a31d07824f40dac6083ba9
            destination: jars/
          - source: "maven:org.eclipse.jetty:jetty-util:9.4.58.v20250814"
            sha256: 8d591679d318d20c8fb2b1e83900562b3c4571ff7a189696be700293e0204146
            destination: jars/
          - source: "maven:org.eclipse.jetty:jetty-servlet:9.4.58.v20250814"
            sha256: 1c6bb17326147e642c8a41e4657b32bca5057c8958db4da770d09c0904aefcff
            destination: jars/
          - source: "maven:org.eclipse.jetty:jetty-webapp:9.4.58.v20250814"
            sha256: 3f58ac238deb2218140ffa446661c1d1323752bc4b4ae01653d9500c3fca38aa
            destination: jars/
          - source: "maven:ch.qos.reload4j:reload4j:1.2.22"
            sha256: 222f90d3e69541218ef6e70547749d693bd4c1846817e5bd7949b3e28950f99f
            destination: jars/
          - source: "maven:org.apache.commons:commons-configuration2:2.10.1"
            sha256: d5642131fbd7d85e9a4b824c52711528a1dde0a7866dfbd22a8711dbabd9eabc
            destination: jars/
          - source: "maven:org.apache.commons:commons-lang3:3.18.0"
            sha256: 4eeeae8d20c078abb64b015ec158add383ac581571cddc45c68f0c9ae0230720
            destination: jars/
          - source: "maven:org.apache.commons:commons-text:1.14.0"
            sha256: 121fce2282910c8f0c3ba793a5436b31beb710423cbe2d574a3fb7a73c508e92
            destination: jars/
          - source: "maven:org.slf4j:slf4j-api:1.7.36"
            sha256: d3ef575e3e4979678dc01bf1dcce51021493b4d11fb7f1be8ad982877c16a1c0
            destination: jars/
          - source: "maven:org.slf4j:slf4j-reload4j:1.7.36"
            sha256: ae6fdd5c9547896114d5ec7fa7503733b7d2890573d3886fb548b3119c4d3f67
            destination: jars/
          - source: "maven:org.apache.avro:avro:1.11.5"
            sha256: b3c55da4c58304f823f4a2161a308888b9e7b8bc1c7387a4fa3ca1cd48617f93
            destination: jars/
          - source: "maven:com.google.re2j:re2j:1.1"
            sha256: 24ada84d1b5de584e3e84b06f0c7dd562cee6eafe8dea8083bd8eb123823bbe7
            destination: jars/
          - source: "maven:com.google.code.gson:gson:2.9.0"
            sha256: c96d60551331a196dac54b745aa642cd078ef89b6f267146b705f2c2cbef052d
            destination: jars/
          - source: "maven:org.apache.hadoop:hadoop-auth:3.5.0"
            sha256: dd3f8552262124fa13e8b16962d75dc84a6761a3356faf40505af480accc17ad
            destination: jars/
          - source: "maven:com.jcraft:jsch:0.1.55"
            sha256: d492b15a6d2ea3f1cc39c422c953c40c12289073dbe8360d98c0f6f9ec74fc44
            destination: jars/
          - source: "maven:org.apache.curator:curator-client:5.2.0"
            sha256: 345ec409bc026e114e8fd471a9273f631a3a494f0e091b092c1ac94499ddee4f
            destination: jars/
          - source: "maven:org.apache.curator:curator-recipes:5.2.0"
            sha256: 45e755b95763c9db8b8c465098ec72a33ee7c82132145a32dc9844d699c5b7f3
            destination: jars/
          - source: "maven:com.google.code.findbugs:jsr305:3.0.2"
            sha256: 766ad2a0783f2687962c8ad74ceecc38a28b9f72a2d085ee438b7813e928d0c7
            destination: jars/
          - source: "maven:org.apache.zookeeper:zookeeper:3.8.6"
            sha256: a00943a87b9c83379267ebda487be1ddb83e9997a03e59f9199338a033b71ed7
            destination: jars/
          - source: "maven:io.netty:netty-handler:4.1.130.Final"
            sha256: 98c78ec187ca30a4b9775bf6f632f5c9929db6bf06a60e6971f945813880ca0f
            destination: jars/
          - source: "maven:io.netty:netty-transport-native-epoll:4.1.130.Final"
            sha256: 2ebe4278bced6908a13c85a068982b695fd7b07f1eb3dc82c9e7ccab00d3587e
            destination: jars/
          - source: "maven:io.dropwizard.metrics:metrics-core:3.2.4"
            sha256: a083e3f3bdf4173d7065cdd4521964394a840d586bf8653676203d18354a6d2c
            destination: jars/
          - source: "maven:org.apache.commons:commons-compress:1.26.1"
            sha256: 27bb5d40f37c3bb7205b4a0540247df057715e9f6cbbd97d626ab8b50318bb04
            destination: jars/
          - source: "maven:org.bouncycastle:bcprov-jdk18on:1.82"
            sha256: 14cde2fdfaa8890480a8e5b67aceef0c90f96682c1e23c133bafdc9e0b3255ce
            destination: jars/
          - source: "maven:org.apache.kerby:kerb-core:2.0.3"
            sha256: 89247dda5c0e61e8c658ed36109ca6ec662ebae9fa2c40d937466035d023419b
            destination: jars/
          - source: "maven:com.fasterxml.jackson.core:jackson-databind:2.18.6"
            sha256: 45d124736ea29dc374171fc1a8a9958e0f44407c1e0aae0297d8eee267fb592e
            destination: jars/
          - source: "maven:org.codehaus.woodstox:stax2-api:4.2.1"
            sha256: 678567e48b51a42c65c699f266539ad3d676d4b1a5b0ad7d89ece8b9d5772579
            destination: jars/
          - source: "maven:com.fasterxml.woodstox:woodstox-core:5.4.0"
            sha256: dbb958cb89f1d45238b061e146249494ff887f5f42b671a3956e98956e0d5c53
            destination: jars/
          - source: "maven:dnsjava:dnsjava:3.6.1"
            sha256: f9def222ef5c0406216663ca45ca0950781541e22558b217aa779f36fbd24ab5
            destination: jars/
          - source: "maven:org.xerial.snappy:snappy-java:1.1.10.4"
            sha256: 55b30c94e5c4cc2d4b6976916098d0678a8a6cc7427fa8c875621bd94e731ac8
            destination: jars/
          - source: "maven:org.glassfish.jaxb:jaxb-runtime:2.3.9"
            sha256: ba88e5bde7c0d878c3e1f2ec2fcabaf51d201eaf93b3bb9cfecfc1f11b2304d4
            destination: jars/
          - source: "maven:org.apache.httpcomponents:httpcore:4.4.13"
            sha256: e06e89d40943245fcfa39ec537cdbfce3762aecde8f9c597780d2b00c2b43424
            destination: jars/
          - source: "maven:com.fasterxml.jackson.core:jackson-annotations:2.18.6"
            sha256: face5c37bee1f0768f5f198d077fc29d163becca95de9e0f13962c84d1047662
            destination: jars/
          - source: "maven:jakarta.servlet:jakarta.servlet-api:4.0.4"
            sha256: 586e27706c21258f5882f43be06904f49b02db9ac54e345d393fe4a32494d127
            destination: jars/
          - source: "maven:com.google.inject.extensions:guice-servlet:5.1.0"
            sha256: c4138e729be1fc5bef099e5b176df0e0ef680518056c745e391c6c200ed0a0ef
            destination: jars/
          - source: "maven:com.google.inject:guice:5.1.0"
            sha256: 4130e50bfac48099c860f0d903b91860c81a249c90f38245f8fed58fc817bc26
            destination: jars/
          - source: "maven:org.apache.hadoop:hadoop-yarn-common:3.5.0"
            sha256: e2dd7c60847a0e7c168bf2b52bc4d414f7c073c6e04e5b6848d07f63b9642e5f
            destination: jars/
          - source: "maven:org.apache.hadoop:hadoop-yarn-api:3.5.0"
            sha256: da38049beaf2a64a073d1409d0909a9d23354299d62ec334c11d8b4af0291a8a
            destination: jars/
          - source: "maven:jakarta.xml.bind:jakarta.xml.bind-api:2.3.3"
            sha256: c04539f472e9a6dd0c7685ea82d677282269ab8e7baca2e14500e381e0c6cec5
            destination: jars/
          - source: "maven:org.codehaus.jettison:jettison:1.5.4"
            sha256: fc3a68a7c17688ee50817340fef265d8d3f6c192c92bbee00d17f18a6d3dfeda
            destination: jars/
          - source: "maven:org.glassfish.jersey.core:jersey-common:2.46"
            sha256: a2e2aae5e63c4bb55f47508702ebecc3598802e758de75d92c7bda985bc6415f
            destination: jars/
          - source: "maven:org.glassfish.jersey.core:jersey-client:2.46"
            sha256: 97318a81535314bf9a3ef7ed92ccdd62d42000971fea74807f3668afc95aa694
            destination: jars/
          - source: "maven:org.eclipse.jetty:jetty-util-ajax:9.4.58.v20250814"
            sha256: 185430a2eafcdffba18204dbf51cb18436ab4ca09b74d97c1dc13abbadd9704b
            destination: jars/
          - source: "maven:org.apache.hadoop:hadoop-yarn-server-common:3.5.0"
            sha256: 73b7d807c5f55b66661c4b446ad31ecd2d36d04d7d72ca315333ca86c4d97960
            destination: jars/
          - source: "maven:org.apache.hadoop:hadoop-yarn-server-applicationhistoryservice:3.5.0"
            sha256: 6ccd62989ac2903f1a676a16b1d9aa6338d6001f729f84db91d9cfc9c30889a2
            destination: jars/
          - source: "maven:org.apache.hadoop:hadoop-yarn-server-web-proxy:3.5.0"
            sha256: 3d0fbfedf518b811c8b47f6f92974a5ff35ace008522ab1a92ba34ee11274673
            destination: jars/
          - source: "maven:org.fusesource.leveldbjni:leveldbjni-all:1.8"
            sha256: c297213b0e6f9392305952753f3099a4c02e70b3656266fe01867e7b6c160ffe
            destination: jars/
          - source: "maven:org.eclipse.persistence:org.eclipse.persistence.moxy:2.7.14"
            sha256: ac389edaf2f10aa301db75c1289b7ec7a702173aa9a392edf7b48f364fb703ed
            destination: jars/
          - source: "maven:jakarta.json:jakarta.json-api:1.1.6"
            sha256: bc58a73d5ecb828f1cfaa8089f471f1d8e26280dc30fe5df242a191100769782
            destination: jars/
          - source: "maven:org.glassfish:javax.json:1.1.4"
            sha256: 17fdeb7e22375a7fb40bb0551306f6dcf2b5743078668adcdf6c642c9a9ec955
            destination: jars/
          - source: "maven:org.apache.hadoop:hadoop-registry:3.5.0"
            sha256: 33fdbadd3b4532b4fd232f112831ae6035479b18d1f9a695de399032e476819b
            destination: jars/
          - source: "maven:org.eclipse.jetty.websocket:javax-websocket-server-impl:9.4.58.v20250814"
            sha256: 6408fd9382170301597270694bc604e093a44c390875447576a77b6be8eaa705
            destination: jars/
          - source: "maven:net.java.dev.jna:jna:5.2.0"
            sha256: 0271ae7fc162a5e69c337f36d86fdb94a8a232c5c42a80d8a7424071addd1fdc
            destination: jars/
          - source: "maven:org.glassfish.jersey.media:jersey-media-json-jettison:2.46"
            sha256: 0f818ee4f4d583dfb1361a5a2ad89ced8c54f902a1ccd33a12bdf8fb389e3117
            destination: jars/
          - source: "maven:com.fasterxml.jackson.core:jackson-core:2.18.6"
            sha256: e7e1bfa50f0a79db37e6aa37db111cf03aebf4a484b359d21127ab43ab2398c6
            destination: jars/
          - source: "maven:org.apache.commons:commons-csv:1.9.0"
            sha256: c418d6aab4db4f1f70983d355de8d7c1e755c754820a92294da2e5f5081022cc
            destination: jars/
          - source: "maven:org.eclipse.jetty.websocket:websocket-client:9.4.58.v20250814"
            sha256: fdb8648fb1139ab001c8d5ebc4f3ab5baf007f48bd86ec2969c504ac3011f878
            destination: jars/
          - source: "maven:org.jline:jline:3.9.0"
            sha256: d2b986fd15d05e0b900faba776c1de9b4dc4a4fcdfeaa12a8ab8fb2b290ed527
            destination: jars/
          - source: "maven:org.apache.hadoop:hadoop-mapreduce-client-common:3.5.0"
            sha256: 24db16a3def573251766389952e672c2fcfa12691220c4d00bd0cf719291e6cc
            destination: jars/
          - source: "maven:org.apache.hadoop:hadoop-mapreduce-client-shuffle:3.5.0"
            sha256: 536a622e516294001bef812c8dfeb0cd16ccdbfa2245758a6ace3d221bc834fe
            destination: jars/
          - source: "maven:org.apache.hadoop:hadoop-hdfs:3.5.0"
            sha256: 1267508c98bc560e52b62785417c1618b1b1ce9f8552d0fbef823f26b9b6b651
            destination: jars/
          - source: "maven:com.google.guava:failureaccess:1.0.3"
            sha256: cbfc3906b19b8f55dd7cfd6dfe0aa4532e834250d7f080bd8d211a3e246b59cb
            destination: jars/
          - source: "maven:org.jspecify:jspecify:1.0.0"
            sha256: 1fad6e6be7557781e4d33729d49ae1cdc8fdda6fe477bb0cc68ce351eafdfbab
            destination: jars/
          - source: "maven:commons-logging:commons-logging:1.2"
            sha256: daddea1ea0be0f56978ab3006b8ac92834afeefbd9b7e4e6316fca57df0fa636
            destination: jars/
          - source: "maven:jakarta.annotation:jakarta.annotation-api:1.3.5"
            sha256: 85fb03fc054cdf4efca8efd9b6712bbb418e1ab98241c4539c8585bbc23e1b8a
            destination: jars/
          - source: "maven:org.glassfish.hk2.external:jakarta.inject:2.6.1"
            sha256: 5e88c123b3e41bca788b2683118867d9b6dec714247ea91c588aed46a36ee24f
            destination: jars/
          - source: "maven:jakarta.validation:jakarta.validation-api:2.0.2"
            sha256: b42d42428f3d922c892a909fa043287d577c0c5b165ad9b7d568cebf87fc9ea4
            destination: jars/
          - source: "maven:org.glassfish.jersey.containers:jersey-container-servlet-core:2.46"
            sha256: e9be12ee694f541f4acfe29b45b22f03568a2f28fc644f968399186590f8180b
            destination: jars/
          - source: "maven:org.glassfish.hk2:hk2-locator:2.6.1"
            sha256: febc668deb9f2000c76bd4918d8086c0a4c74d07bd0c60486b72c6bd38b62874
            destination: jars/
          - source: "maven:org.javassist:javassist:3.30.2-GA"
            sha256: eba37290994b5e4868f3af98ff113f6244a6b099385d9ad46881307d3cb01aaf
            destination: jars/
          - source: "maven:javax.servlet:javax.servlet-api:3.1.0"
            sha256: af456b2dd41c4e82cf54f3e743bc678973d9fe35bd4d3071fa05c7e5333b8482
            destination: jars/
          - source: "maven:org.eclipse.jetty:jetty-http:9.4.58.v20250814"
            sha256: 8f49b8583fc8dbbfe3a0ba80a04c97df64ebabca2981b56ee403c989aba9d4da
            destination: jars/
          - source: "maven:org.eclipse.jetty:jetty-io:9.4.58.v20250814"
            sha256: f55b2cc7c05244fd7b1773e99979b740002b0186e45b8a688243d89c7006fe21
            destination: jars/
          - source: "maven:org.eclipse.jetty:jetty-security:9.4.58.v20250814"
            sha256: 301548ebf008551a3a4312b04df0ea0468acc2780f863b83cc9cf0d668e62252
            destination: jars/
          - source: "maven:org.eclipse.jetty:jetty-xml:9.4.58.v20250814"
            sha256: 2fc7f7364ec009fe2bbae574554994cef16c4230de170bd6be51ecd6f6bb95d3
            destination: jars/
          - source: "maven:com.nimbusds:nimbus-jose-jwt:10.4"
            sha256: 6f13f3480ddc53d820d276f582f54843cff1daf5c6e35e534947e9de7723b46b
            destination: jars/
          - source: "maven:org.apache.curator:curator-framework:5.2.0"
            sha256: 9a6b6ec713bd4145fa6912f2197a1f642806c10d4ba87561dfec551f6eaec4f1
            destination: jars/
          - source: "maven:org.apache.kerby:kerb-util:2.0.3"
            sha256: 59da956d1c65f5ddfe43606ccfcccd1a4508936fb726d01b2f3753b292b97b34
            destination: jars/
          - source: "maven:org.apache.zookeeper:zookeeper-jute:3.8.6"
            sha256: 640777a745364b617d05a0309cd2edc5d725d76f9d93e2b29f07561da9575efb
            destination: jars/
          - source: "maven:org.apache.yetus:audience-annotations:0.12.0"
            sha256: ffb101fc066360ff3c77457c927fd7967fb096a6ee9e046ab7071447d8208efc
            destination: jars/
          - source: "maven:io.netty:netty-common:4.1.130.Final"
            sha256: 53921f28dd5a352b1bed0e1cbcc54d013dc60ffebeae9b2b1e53eabef317e581
            destination: jars/
          - source: "maven:io.netty:netty-resolver:4.1.130.Final"
            sha256: 48c5b218a89d184e1b601d46433957f515fcefdb4464182b1348bce4f5a18f35
            destination: jars/
          - source: "maven:io.netty:netty-buffer:4.1.130.Final"
            sha256: 00a522b67ea35cb7b4dd9cf27f85c6c58f5e306785aa045302e5f6b2d4944a87
            destination: jars/
          - source: "maven:io.netty:netty-transport:4.1.130.Final"
            sha256: 1bf573266d271f856705a9984d25449c56a1d73c02a16af12033ceccfe555dbb
            destination: jars/
          - source: "maven:io.netty:netty-transport-native-unix-common:4.1.130.Final"
            sha256: cf5efc4168597d7cd14695b469418cac2a1134533f9a0c82ef0538d796fd39e1
            destination: jars/
          - source: "maven:io.netty:netty-codec:4.1.130.Final"
            sha256: 52636bc29bd62120b97bbe5d1d21eab9b1cb2bef8efbb54d2221c5f3fa08d8cd
            destination: jars/
          - source: "maven:io.netty:netty-transport-classes-epoll:4.1.130.Final"
            sha256: 1c352508d70aca1ccc3068daac907ad1e9d8dc68b07148d57426730bf0d0c8b6
            destination: jars/
          - source: "maven:org.apache.kerby:kerby-pkix:2.0.3"
            sha256: aec2d810b0ad3ff939bd4c70ebfce96539642c20f52cb3fbe4852dc827fec2c9
            destination: jars/
          - source: "maven:org.glassfish.jaxb:txw2:2.3.9"
            sha256: 973018b87af911ecf6e6d861dd0d6a477e4d8ae6a883ec5d073d3df1330b87f0
            destination: jars/
          - source: "maven:com.sun.istack:istack-commons-runtime:3.0.12"
            sha256: 27d85fc134c9271d5c79d3300fc4669668f017e72409727c428f54f2417f04cd
            destination: jars/
          - source: "maven:com.sun.activation:jakarta.activation:1.2.2"
            sha256: 02156773e4ae9d048d14a56ad35d644bee9f1052a791d072df3ded3c656e6e1a
            destination: jars/
          - source: "maven:aopalliance:aopalliance:1.0"
            sha256: 0addec670fedcd3f113c5c8091d783280d23f75e3acb841b61a9cdb079376a08
            destination: jars/
          - source: "maven:com.fasterxml.jackson.module:jackson-module-jaxb-annotations:2.18.6"
            sha256: 2dc34753e42a7d441edf10e196914a4cc26a55b7a425f6ff451485db5b670b91
            destination: jars/
          - source: "maven:com.fasterxml.jackson.jaxrs:jackson-jaxrs-json-provider:2.18.6"
            sha256: 916da289e452b163da8b80b71cd81b9669ef557a4daf01802d1c8fdabda75fd4
            destination: jars/
          - source: "maven:net.jodah:failsafe:2.4.4"
            sha256: ac3f916e536db9a69f93706f778e90e2be476bdebea0c45cca6d9675ee99ec30
            destination: jars/
          - source: "maven:org.glassfish.hk2:osgi-resource-locator:1.0.3"
            sha256: aab5d7849f7cfcda2cc7c541ba1bd365151d42276f151c825387245dfde3dd74
            destination: jars/
          - source: "maven:javax.cache:cache-api:1.1.1"
            sha256: 9f34e007edfa82a7b2a2e1b969477dcf5099ce7f4f926fb54ce7e27c4a0cd54b
            destination: jars/
          - source: "maven:org.ehcache:ehcache:3.8.2"
            sha256: 55bed52234c3c504b9c18b921af23064d9d75028283fd93d9ff5bff11eec023f
            destination: jars/
          - source: "maven:com.github.ben-manes.caffeine:caffeine:2.9.3"
            sha256: 1e0a7bbef1dd791653143f3f05d0e489934bf5481e58a87c9e619cd46b68729b
            destination: jars/
          - source: "maven:com.zaxxer:HikariCP:4.0.3"
            sha256: 7c024aeff1c1063576d74453513f9de6447d8e624d17f8e27f30a2e97688c6c9
            destination: jars/
          - source: "maven:de.ruedigermoeller:fst:2.50"
            sha256: b6ae5b90d5825070d2f82ac61417090fce8ed7e56348a3e86a2026774e8ba56a
            destination: jars/
          - source: "maven:org.bouncycastle:bcpkix-jdk18on:1.82"
            sha256: bdc723e20834832ac6af136cb5b5ff05e43b71d4fa151cc6510d9212ee086e63
            destination: jars/
          - source: "maven:org.eclipse.persistence:org.eclipse.persistence.core:2.7.14"
            sha256: 1d8cdd8d2c711bd7ccf3eeb6583cdcdd966fc596f8711ce88499fc9746e2ae99
            destination: jars/
          - source: "maven:commons-lang:commons-lang:2.6"
            sha256: 50f11b09f877c294d56f24463f47d28f929cf5044f648661c0f0cfbae9a2f49c
            destination: jars/
          - source: "maven:commons-daemon:commons-daemon:1.0.13"
            sha256: fd63b583fd3e8baeae22efacbd5a4f91c1fd97f56248e62e2615efa7b81daeaa
            destination: jars/
          - source: "maven:org.eclipse.jetty:jetty-annotations:9.4.58.v20250814"
            sha256: 3fb094784c6ac6305ada43977f11c547c47fa5c4d8e321908d60ca645c0d6943
            destination: jars/
          - source: "maven:org.eclipse.jetty.websocket:javax-websocket-client-impl:9.4.58.v20250814"
            sha256: a4be0f44e1fba92de4fd508959d9c2bfd3d9a276a66ebc93e7578caab464f448
            destination: jars/
          - source: "maven:org.eclipse.jetty.websocket:websocket-server:9.4.58.v20250814"
            sha256: 65d12c067efb72f9e2cf45bf5200e768218d1a69dc10ac3b7240ed0741423653
            destination: jars/
          - source: "maven:javax.websocket:javax.websocket-api:1.0"
            sha256: dd93009fb5aa3798bcd9ab0492a292ddae0f0b1ed2e45a75867a9925c90e747a
            destination: jars/
          - source: "maven:org.glassfish.jersey.media:jersey-media-jaxb:2.46"
            sha256: 2ed23f5f2a9f3c4446a7db15365eaafbed2f429faf37f9d91a97c29e6b0bd2da
            destination: jars/
          - source: "maven:org.eclipse.jetty:jetty-client:9.4.58.v20250814"
            sha256: 629371e5f65f321832930538bd485e5fd637d180412ea75f592881921e2d4b83
            destination: jars/
          - source: "maven:org.eclipse.jetty.websocket:websocket-common:9.4.58.v20250814"
            sha256: 07c62b7ceaff2d7160aff98b912f28da9f2c66ed7adec972e39af5176afec1ae
            destination: jars/
          - source: "maven:io.netty:netty-codec-http:4.1.130.Final"
            sha256: 5b6addc1df7b3397a193bd6544a8bfdb18ecac99fd13bee4ec75b1781a664e5e
            destination: jars/
          - source: "maven:io.netty:netty-transport-native-epoll:jar:linux-x86_64:4.1.130.Final"
            sha256: d5d4611cb667eb215667c65aabfc75f8d9ef24de2a3e3a32eb28204f9c2a7a30
            destination: jars/
          - source: "maven:org.apache.hadoop:hadoop-mapreduce-client-core:3.5.0"
            sha256: 59cd4a0ae2c7d504336883ab4b1e6b4307eaf82105f05f8c527ec43a792aeaed
            destination: jars/
          - source: "maven:org.glassfish.hk2.external:aopalliance-repackaged:2.6.1"
            sha256: bad77f9278d753406360af9e4747bd9b3161554ea9cd3d62411a0ae1f2c141fd
            destination: jars/
          - source: "maven:org.glassfish.hk2:hk2-api:2.6.1"
            sha256: c2cb80a01e58440ae57d5ee59af4d4d94e5180e04aff112b0cb611c07d61e773
            destination: jars/
          - source: "maven:org.glassfish.hk2:hk2-utils:2.6.1"
            sha256: 30727f79086452fdefdab08451d982c2082aa239d9f75cdeb1ba271e3c887036
            destination: jars/
          - source: "maven:org.apache.kerby:kerby-config:2.0.3"
            sha256: 5137cab8fd70ce322f92a6ab7678f63d2660dab2c14d339dabae9f8e14067d06
            destination: jars/
          - source: "maven:org.apache.kerby:kerb-crypto:2.0.3"
            sha256: 9e368bdc1e8a22e87c775e42d0a15599bdd9e16954f55a964f42ff1d9f94adb2
            destination: jars/
          - source: "maven:org.apache.kerby:kerby-asn1:2.0.3"
            sha256: 3f1532d2bfa0dd6fec171744a07990c0046e0f2f0f65ca21780b408a3827dbd2
            destination: jars/
          - source: "maven:org.apache.kerby:kerby-util:2.0.3"
            sha256: 65afc7a01a6d43b7db9e0a6768a750607fd318656da10a7f654414a5ccf5dc8a
            destination: jars/
          - source: "maven:com.fasterxml.jackson.jaxrs:jackson-jaxrs-base:2.18.6"
            sha256: 5f3842467dfc94eac99fd5a884fd75bfb9114b353ecfc7df58d74f6983c3d02c
            destination: jars/
          - source: "maven:org.objenesis:objenesis:2.5.1"
            sha256: b043f03e466752f7f03e2326a3b13a49b7c649f8f2a2dc87715827e24f73d9c6
            destination: jars/
          - source: "maven:org.bouncycastle:bcutil-jdk18on:1.82"
            sha256: 4420691958ad1c0ba275a6d6d8a6317adbdbdc9277055b6a72aa89c88cda8c7d
            destination: jars/
          - source: "maven:org.eclipse.persistence:org.eclipse.persistence.asm:9.6.0"
            sha256: 01922c2c64b1f9700d86495eb2a81564bd7c46f30457e7bd608c467636b58216
            destination: jars/
          - source: "maven:org.eclipse.jetty:jetty-plus:9.4.58.v20250814"
            sha256: 726fcc1d0591545f55390df270537f87a7e0445beec094c207385b7edbd0a46d
            destination: jars/
          - source: "maven:javax.annotation:javax.annotation-api:1.3.2"
            sha256: e04ba5195bcd555dc95650f7cc614d151e4bcd52d29a10b8aa2197f3ab89ab9b
            destination: jars/
          - source: "maven:org.ow2.asm:asm-commons:9.7.1"
            sha256: 9a579b54d292ad9be171d4313fd4739c635592c2b5ac3a459bbd1049cddec6a0
            destination: jars/
          - source: "maven:javax.websocket:javax.websocket-client-api:1.0"
            sha256: 0102ee41121ed7b8834f1efc6ef1a0dbaf610c1ad8f0d941ad721662b17bd27e
            destination: jars/
          - source: "maven:org.eclipse.jetty.websocket:websocket-servlet:9.4.58.v20250814"
            sha256: db565e9e11305199545aea9905077e7a89ba1cc747aada99435e6463fc56bf71
            destination: jars/
          - source: "maven:org.eclipse.jetty.websocket:websocket-api:9.4.58.v20250814"
            sha256: 213d146065ebf2cbfa8a9c06b4cdfe79f94c0af3f93c15d9e67c0e3af015067f
            destination: jars/
          - source: "maven:org.eclipse.jetty:jetty-jndi:9.4.58.v20250814"
            sha256: 78b9ad4290841ade1d9f98ca46ce72ea1a0f4062f6bb8825989021c4bc56f91c
            destination: jars/
          - source: "maven:org.ow2.asm:asm-tree:9.7.1"
            sha256: 9929881f59eb6b840e86d54570c77b59ce721d104e6dfd7a40978991c2d3b41f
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
          # The address of the service comes first, as it also finds a name node that has moved.
          - &hdfs
            path: hdfs
            text: "{starling.service.{package.hdfs}},{starling.endpoints.{package.hdfs}}"
          - path: manager
            text: |
              client={starling.host}:{starling.port.client}
              scheduler={starling.host}:{starling.port.scheduler}
              tracker={starling.host}:{starling.port.tracker}
              web={starling.host}:{starling.port.web}
          - &log
            path: conf/log4j.properties
            text: |
              log=INFO
              log4j.rootLogger=${log},out
              log4j.logger.http.requests=WARN
              log4j.logger.org.apache.hadoop.mapreduce.Job=INFO
              log4j.logger.org.apache.hadoop.util.NativeCodeLoader=ERROR
              log4j.appender.out=org.apache.log4j.ConsoleAppender
              log4j.appender.out.target=System.err
              log4j.appender.out.layout=org.apache.log4j.PatternLayout
              log4j.appender.out.layout.ConversionPattern=%p %m (%c{1})%n
          - { path: start.sh, text: "{package.manager}" }
        process: { command: [sh, start.sh] }
        env: &env
          YARN: "{package.base}"
          HDFS: "{package.hdfs}"
          HEAP: "{package.heap}"
          CORES: "{package.cores}"
          MEMORY: "{package.memory}"
          CONTAINER: "{package.containerMemory}"
          JAVA_TOOL_OPTIONS: "{package.java}"
        ports:
          [{ name: client }, { name: scheduler }, { name: tracker }, { name: admin }, { name: web }]
        resources: { cpu: 300, memory: "{package.managerMemory}" }
        checks: [{ type: tcp, port: client, interval: 2s, grace: 10m }]
  - id: "{package.name}-history"
    needs: ["{package.name}"]
    update: { order: stop-first, healthyDeadline: 20m, progressDeadline: 20m }
    services: [{ name: "{package.base}-history", port: history, listen: 19888 }]
    tasks:
      - name: history
        artifacts: *hadoop
        files:
          - *hadoop-sh
          - *hdfs
          - &manager
            path: manager
            onChange: nothing
            text: |
              client={starling.service.{package.base}}
              scheduler={starling.service.{package.base}-scheduler}
              tracker={starling.service.{package.base}-tracker}
              web={starling.service.{package.base}-web}
          - *log
          - { path: start.sh, text: "{package.history}" }
          - { path: WordCount.java, text: "{package.wordCount}" }
          - { path: commands/submit, text: "{package.submit}" }
          - path: commands/wordcount
            text: exec sh commands/submit WordCount.java "$@"
          - path: commands/application
            text: . ./hadoop.sh; run org.apache.hadoop.yarn.client.cli.ApplicationCLI application "$@"
          - path: commands/logs
            text: . ./hadoop.sh; run org.apache.hadoop.yarn.client.cli.LogsCLI "$@"
          # It ends with 0 if there is a node manager.
          - path: commands/status
            text: |
              . ./hadoop.sh
              run org.apache.hadoop.yarn.client.cli.NodeCLI -list | awk '{ print } /RUNNING/ { n++ } END { exit !n }'
        process: { command: [sh, start.sh] }
        env: *env
        ports: [{ name: history }, { name: jobs }, { name: jobsadmin }]
        resources: { cpu: 200, memory: 1024 }
        checks: [{ type: tcp, port: jobs, interval: 2s, grace: 10m }]
  - id: "{package.name}-nodes"
    count: "{package.nodes}"
    needs: ["{package.name}"]
    # They may fill their nodes, where there is no room for one more.
    update: { order: stop-first, healthyDeadline: 20m, progressDeadline: 20m }
    tasks:
      - name: node
        artifacts: *hadoop
        files:
          - *hadoop-sh
          - *hdfs
          - *log
          - *manager
          - { path: start.sh, text: "{package.node}" }
        process: { command: [sh, start.sh] }
        env: *env
        ports: [{ name: node }, { name: localizer }, { name: shuffle }, { name: web }]
        resources: { cpu: "{package.nodeCpu}", memory: "{package.nodeMemory}" }
        checks: [{ type: tcp, port: web, interval: 2s, grace: 10m }]
        stopGrace: 30s
ready: |
  YARN is ready. `starling package run {package.name} wordcount /in.txt /counts` counts the words of a file in HDFS, and
  `starling package run {package.name} submit @program.jar` runs a program of yours.
  It has no authentication. Anyone who reaches it can run programs on its nodes.
