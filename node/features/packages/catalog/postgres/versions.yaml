# scripts/add-version.ts adds a version.
- version: "18.6"
  from: ["18.4"]
  artifacts:
    - source: conda:conda-forge/linux-64/libpq-18.6-h3883810_3.conda
      sha256: 60fa3b973f6f68a367171336382d801404ee7b38c987c3b6a55c207086f736de
    - source: conda:conda-forge/linux-64/postgresql-18.6-hcb5e64f_3.conda
      sha256: e764d45ed304b00810b66aed3dda1cabfe81e724455ad91217fcb83fc3f9f5c5
- version: "18.4"
  from:
    - "18.6"
  artifacts:
    - source: conda:conda-forge/linux-64/libpq-18.4-hd5a49e9_0.conda
      sha256: 076742d4a9fa88711c5fc6726b967e6a03b5060e669aa03288c684a7ae03583b
    - source: conda:conda-forge/linux-64/postgresql-18.4-h3dddfe3_0.conda
      sha256: fa1c0092d986dc9ded832c0c2be18565626cebba40193a0045767da952a8c438
