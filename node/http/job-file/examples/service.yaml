# yaml-language-server: $schema=http://127.0.0.1:4600/v1/job-schema.json
id: web                  # shop/web would be the job web in the folder shop
count: 2                 # how many instances run; `starling scale web 5` changes it
tasks:
  - name: server
    process:             # or docker: { image: nginx:1.27 }
      command: [python3, -m, http.server, "{starling.port.http}"]
    ports:
      - name: http       # a free host port; add host: 8080 for a fixed one
    env:
      LOG_LEVEL: info
    resources:
      cpu: 100           # millicores: 1000 is one core
      memory: 64         # MiB
    checks:
      - type: http       # a health check; other types include tcp and command
        port: http
        path: /
services:
  - name: web            # `starling services web` lists its instances
    port: http
update:
  minHealthyTime: 10s    # a new instance must be healthy this long before it replaces an old one
