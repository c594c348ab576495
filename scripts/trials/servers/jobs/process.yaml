# It needs 15 s to stop, and notes what happens in its volume.
id: process-MACHINE
constraints: [{ attribute: node.name, operator: "=", value: MACHINE }]
volumes: [{ name: data, size: 16 }]
tasks:
  - name: main
    process:
      command:
        - sh
        - -c
        - |
          exec >>$NOTES
          echo start
          trap 'echo signal; sleep 15; busybox nc -w 10 198.51.100.254 80 -e true && echo network; echo done; exit' INT
          echo process >index.html; busybox httpd -p $PORT_HTTP
          sleep 99999 & wait
    env: { TRIAL_KIND: process, NOTES: "{starling.volume.data}/process.notes" }
    beforeStop: [sh, -c, echo hook >>$NOTES]
    stopSignal: SIGINT
    stopGrace: 3m
    ports: [{ name: http }]
    resources: { cpu: 100, memory: 32 }
    limits: { memory: 64 }
services: [{ name: process-MACHINE, port: http, listen: 80 }]
