# This job uses what the unit could break: limits, another user, a volume, a secret, a guard, and an address.
id: web
singleton: true
volumes: [{ name: data, size: 16 }]
tasks:
  - name: server
    process:
      user: unprivileged
      command:
        [
          sh,
          -c,
          "cd $VOLUME_DATA; echo start >>starts; echo $$ >pid; exec busybox httpd -f -p $PORT_HTTP",
        ]
    resources: { cpu: 100, memory: 32 }
    ports: [{ name: http }]
    files: [{ path: password, text: "{starling.secret.password}" }]
services: [{ name: web, port: http, nodePort: 30080 }]
update: { minHealthyTime: 1s }
