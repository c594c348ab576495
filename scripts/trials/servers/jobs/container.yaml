# It needs 30 s to stop, and notes what happens in its volume.
id: container-MACHINE
constraints: [{ attribute: node.name, operator: "=", value: MACHINE }]
volumes: [{ name: data, size: 16 }]
tasks:
  - name: main
    docker:
      image: local/busybox:1
      pull: never
      args:
        - sh
        - -c
        - |
          exec >>$NOTES
          echo start
          trap 'echo signal; sleep 30; nc -w 10 198.51.100.254 80 -e true && echo network; echo done; exit' USR1
          httpd -p 80 -h /www; httpd -p 81 -h /www
          sleep 99999 & wait
    env: { TRIAL_KIND: container, NOTES: "{starling.volume.data}/container.notes" }
    beforeStop: [sh, -c, echo hook >>$NOTES]
    stopSignal: SIGUSR1
    stopGrace: 3m
    ports: [{ name: http, container: 80 }, { name: published, container: 81, host: 8081 }]
    resources: { cpu: 100, memory: 32 }
    limits: { memory: 64 }
services: [{ name: container-MACHINE, port: http, listen: 80 }]
