# yaml-language-server: $schema=http://127.0.0.1:4600/v1/job-schema.json
id: node-report
type: system             # one instance per node, including nodes that join later
tasks:
  - name: main
    process:
      command: [sh, -c, 'while true; do echo "$STARLING_NODE: $(uptime)"; sleep 10; done']
    resources:
      cpu: 20            # millicores: 1000 is one core
      memory: 16         # MiB
# constraints:           # only on nodes started with --labels zone=eu-1
#   - { attribute: label.zone, operator: "=", value: eu-1 }
