package: redis
version: 8.8.0-1
description: An in-memory key-value store, with persistence in a volume
licence: AGPL-3.0, or RSALv2, or SSPLv1
options:
  memory: { type: integer, default: 256, min: 16, description: MiB for the data }
  disk: { type: integer, default: 1024, min: 64, description: MiB of the volume }
values:
  limit: { sum: [memory, 64] }
secrets: ["{package.name}-password"]
jobs:
  - id: "{package.name}"
    fixedCount: each instance would have other data; install another one with --as NAME
    volumes: [{ name: data, size: "{package.disk}" }]
    services: [{ name: "{package.base}", port: redis, listen: 6379 }]
    tasks:
      - name: server
        artifacts:
          - {
              source: "conda:conda-forge/noarch/ca-certificates-2026.10.18-hbd8a1cb_0.conda",
              sha256: d65aa0c8990f34e1e86e6b505c8a149fea6cfbfcccef087a77c0bcb0b4fbe159,
            }
          - {
              source: "conda:conda-forge/linux-64/libgcc-16.2.0-ha9f2e26_7.conda",
              sha256: e031634c3a928f9594eba868bc46ef5230d6571a364a0c63215b06c4563bfcea,
            }
          - {
              source: "conda:conda-forge/linux-64/openssl-3.6.5-h781a0a9_0.conda",
              sha256: 9c1533f1cf784f0e250919c0c9762d0b0e6bc727a79290ffb7cea1ceca1d038c,
            }
          - {
              source: "conda:conda-forge/linux-64/libstdcxx-16.2.0-h934c35e_7.conda",
              sha256: fa7018298629fc429971fffd6ecba3d27a7b02e4e890d6a93ea01ffebe8cb745,
            }
          - {
              source: "conda:conda-forge/linux-64/libjemalloc-5.3.1-hecca717_0.conda",
              sha256: 9e78408138551505e8ca0fe17e2d650a7feb7bb77451302a9820ae9a19e9cb79,
            }
          - {
              source: "conda:conda-forge/linux-64/redis-server-8.8.0-h9a70dda_0.conda",
              sha256: 5b3e688329464e616cb933e24486ddb267390a742d37a4a72be98ddf586f51a7,
            }
        # The settings come by the standard input, so the password stands neither in a file nor in the list of processes.
        process:
          command:
            - sh
            - -c
            - |
              exec bin/redis-server - <<END
              bind $HOST
              port $PORT_REDIS
              requirepass $PASSWORD
              dir $VOLUME_DATA
              appendonly yes
              maxmemory {package.memory}mb
              END
        files:
          - path: commands/cli
            text: exec bin/redis-cli -h $HOST -p $PORT_REDIS -a "$PASSWORD" --no-auth-warning "$@"
          - path: commands/status
            text: exec sh commands/cli ping
        env: { PASSWORD: { secret: "{package.name}-password" } }
        ports: [{ name: redis }]
        resources: { cpu: 200, memory: "{package.limit}" }
        checks: [{ type: tcp, port: redis, interval: 2s }]
ready: |
  Redis is ready. Tasks reach it at {package.base}:6379, and `starling services` shows where else it is.
  Its password is the secret {package.name}-password.
