# scripts/add-version.ts adds a version.
- version: "3.5.0"
  from: ["3.4.2"]
  artifacts:
    - source: maven:org.apache.hadoop:hadoop-hdfs:jar:tests:3.5.0
      destination: web/
      sha256: afcb2a1a357b531bde29197adfc9cac4ed8e1e46ee3cdb1385d0ecdd16a520b2
    - source: maven:org.apache.hadoop:hadoop-client-api:3.5.0
      destination: jars/
      sha256: cc59446ec9ebaceae56fdb8d8c21477766dc5d426325642151c796bec5c4e6b7
    - source: maven:org.apache.hadoop:hadoop-client-runtime:3.5.0
      destination: jars/
      sha256: b7db3e60c5df1cd37c2995b3e0142e57487260706834e5325bbe0a5e683eedf1
    - source: maven:org.apache.hadoop:hadoop-client-minicluster:3.5.0
      destination: jars/
      sha256: 06772d24529e59939915979b3edba204d367750ef7dc5120411f35221dd4818c
- version: 3.4.2
  from: []
  artifacts:
    - source: maven:org.apache.hadoop:hadoop-hdfs:jar:tests:3.4.2
      destination: web/
      sha256: 5bf71648784a613961ec39d9f4e4847fb5d1b16a9ab375901293ef37c17d85dc
    - source: maven:org.apache.hadoop:hadoop-client-api:3.4.2
      destination: jars/
      sha256: 607c0299f4df33013bd0a0f37c8cf255c635bbaddd247b8fec68c210cc17d19f
    - source: maven:org.apache.hadoop:hadoop-client-runtime:3.4.2
      destination: jars/
      sha256: 18d071c7f72f8a946677b398a57af9c7afa2dd41a81023c310f99373fec200b3
    - source: maven:org.apache.hadoop:hadoop-client-minicluster:3.4.2
      destination: jars/
      sha256: ae2406c544825b7734b8aad4f87eff60d9ec422284f0b16c2856032083b63c77
