# scripts/add-version.ts adds a version.
- version: "4.3.0"
  from: ["4.2.1"]
  artifacts:
    - source: pypi:pyspark==4.3.0
      sha256: e8c517948eff7088a7aa07449aa8eafa4a15a8d50319de2525a6fd26622476c6
- version: 4.2.1
  from:
    - 4.3.0
  artifacts:
    - source: pypi:pyspark==4.2.1
      sha256: d79b7c8ee41e66a9202fe6f600ca90b931ca571ae9dbdf31c58d2672e5102da0
