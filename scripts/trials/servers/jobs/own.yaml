id: own-MACHINE
constraints: [{ attribute: node.name, operator: "=", value: MACHINE }]
tasks:
  - name: main
    process:
      command: [sh, -c, "echo own >index.html; exec busybox httpd -f -p $PORT_HTTP"]
      ownAddress: true
    env: { TRIAL_KIND: own }
    ports: [{ name: http }]
    resources: { cpu: 50, memory: 32 }
services: [{ name: own-MACHINE, port: http, listen: 80 }]
