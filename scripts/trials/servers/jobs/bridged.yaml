# Two containers with `network: bridge` get no address of their own, and stay on docker0.
id: bridged-MACHINE
constraints: [{ attribute: node.name, operator: "=", value: MACHINE }]
tasks:
  - name: main
    docker: { image: "local/busybox:1", pull: never, network: bridge, args: [httpd, -f, -h, /www] }
    env: { TRIAL_KIND: bridged }
    ports: [{ name: http, container: 80 }]
    resources: { cpu: 50, memory: 32 }
  - name: other
    docker: { image: "local/busybox:1", pull: never, network: bridge, args: [sleep, "99999"] }
    resources: { cpu: 50, memory: 32 }
services: [{ name: bridged-MACHINE, port: http, listen: 80 }]
