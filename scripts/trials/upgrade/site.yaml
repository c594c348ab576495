# This service has an instance on each machine, and keeps connections open.
id: site
count: 4
tasks:
  - name: server
    process:
      command: [sh, -c, "exec python3 -m http.server --protocol HTTP/1.1 $PORT_HTTP 2>/dev/null"]
    resources: { cpu: 100, memory: 64 }
    ports: [{ name: http }]
    checks: [{ type: tcp, port: http, interval: 2s }]
services: [{ name: site, port: http }]
update: { minHealthyTime: 1s }
