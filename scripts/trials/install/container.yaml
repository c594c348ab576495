# The agent in the image starts this container on the engine outside it, with a volume, a secret and an address.
id: web
volumes: [{ name: data, size: 16 }]
tasks:
  - name: server
    docker:
      image: local/busybox:1
      args: [sh, -c, "cp /password $VOLUME_DATA/ && exec httpd -f -p 80 -h $VOLUME_DATA"]
    ports: [{ name: http, container: 80 }]
    files: [{ path: /password, text: "{starling.secret.password}" }]
    stopGrace: 1s
services: [{ name: web, port: http }]
update: { minHealthyTime: 1s }
