# yaml-language-server: $schema=http://127.0.0.1:4600/v1/job-schema.json
# Three instances of a loop that says hello. Submit it with: scripts/starling run scripts/examples/hello.yaml
id: hello
count: 3
tasks:
  - name: greeter
    process:
      command:
        [
          /bin/sh,
          -c,
          'while true; do echo "hello from $STARLING_NODE, slot $STARLING_SLOT"; sleep 2; done',
        ]
    resources: { cpu: 50, memory: 16 }
