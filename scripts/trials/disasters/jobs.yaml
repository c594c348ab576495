# The jobs that the operator's pages speak of. The trial puts the digest of a pushed file in the place of DIGEST.
id: db
volumes: [{ name: data, size: 16, copies: 2, every: 1m }]
tasks:
  - {
      name: main,
      process:
        { command: [sh, -c, 'echo "$STARLING_NODE" >>"$VOLUME_DATA/starts"; exec sleep infinity'] },
    }
update: { minHealthyTime: 1s }
---
id: ledger
singleton: true
tasks:
  - { name: main, process: { command: [sleep, infinity] } }
update: { minHealthyTime: 1s }
---
id: web
count: 0
spread: [{ attribute: label.rack }]
tasks:
  - name: server
    process:
      { command: [sh, -c, 'echo "$(cat pushed) $WORD" >page; exec busybox httpd -f -p $PORT_HTTP'] }
    artifacts: [{ sha256: DIGEST, destination: pushed }]
    env: { WORD: { secret: word } }
    ports: [{ name: http }]
services: [{ name: web, port: http }]
update: { minHealthyTime: 1s }
