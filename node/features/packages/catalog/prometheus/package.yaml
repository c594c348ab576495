package: prometheus
version: 2.34.0-5
description: Prometheus with the metrics of all agents, a dashboard and alert rules
licence: Apache-2.0
options:
  days: { type: integer, default: 15, min: 1, max: 3650, description: retention time of metrics }
  disk: { type: integer, default: 2048, min: 256, description: MiB of the volume }
  memory: { type: integer, default: 512, min: 128, description: memory in MiB }
  alertmanager:
    {
      type: text,
      default: "",
      pattern: "([A-Za-z0-9.-]+:[0-9]+)?",
      description: "HOST:PORT of an Alertmanager that receives the alerts",
    }
values:
  alerts: { file: alerts.yaml }
  panels: { file: dashboard.json }
  page: { file: dashboard.html }
jobs:
  - id: "{package.name}"
    volumes: [{ name: data, size: "{package.disk}" }]
    services: [{ name: "{package.base}", port: http, listen: 9090 }]
    tasks:
      - name: server
        artifacts:
          - {
              source: "conda:conda-forge/linux-64/prometheus-2.34.0-ha8f183a_0.tar.bz2",
              sha256: 8fa3d0b91d722c2e98ce9f74f497f9e5a7134f60cd9454766a84bd887b948954,
            }
        files:
          - { path: alerts.yaml, text: "{package.alerts}" }
          - { path: user/dashboard.json, text: "{package.panels}" }
          # Prometheus answers with this file where its own pages would be.
          - { path: static/react/index.html, text: "{package.page}" }
          - path: commands/get
            text: |
              # The answer of Prometheus to a path, such as '/api/v1/query?query=up'.
              exec bash -c 'exec 3<>"/dev/tcp/$HOST/$PORT_HTTP" && printf "GET %s HTTP/1.0\r\n\r\n" "$0" >&3 &&
                sed "1,/^\r*$/d" <&3 && echo' "$1"
          - path: commands/status
            text: exec sh commands/get /-/healthy
          - path: start.sh
            text: |
              set -eu
              case $ALERTMANAGER in
                ?*) managers="{ static_configs: [{ targets: ['$ALERTMANAGER'] }] }" ;;
                *) managers= ;;
              esac
              # The agent of this node passes on what all others say, so nothing else has to be reached.
              (umask 077 && printf %s "$STARLING_TOKEN" > token)
              cat > prometheus.yml <<END
              global: { scrape_interval: 15s, evaluation_interval: 15s }
              rule_files: [alerts.yaml]
              alerting: { alertmanagers: [$managers] }
              scrape_configs:
                - job_name: starling
                  authorization: { credentials_file: token }
                  http_sd_configs:
                    - { url: "$STARLING_API/v1/nodes/http_sd", authorization: { credentials_file: token } }
                # Services with the tag metrics.
                - job_name: services
                  http_sd_configs:
                    - { url: "$STARLING_API/v1/services/http_sd", authorization: { credentials_file: token } }
                  relabel_configs:
                    - { source_labels: [__meta_starling_tags], regex: ".*,metrics,.*", action: keep }
                    - { source_labels: [__meta_starling_service], target_label: service }
              END
              exec bin/prometheus --config.file=prometheus.yml --storage.tsdb.path="$VOLUME_DATA" \
                --storage.tsdb.retention.time={package.days}d --web.listen-address="$HOST:$PORT_HTTP" --web.user-assets=user
        process: { user: unprivileged, command: [sh, start.sh] }
        env: { ALERTMANAGER: "{package.alertmanager}" }
        ports: [{ name: http }]
        resources: { cpu: 200, memory: "{package.memory}" }
        checks: [{ type: http, path: /-/ready, port: http, interval: 2s, grace: 2m }]
        stopGrace: 30s
ready: |
  Prometheus is ready. Its page shows jobs, nodes and alerts: `starling services {package.base}` says where.
  Services with the tag `metrics` are measured, too. Tasks reach it at {package.base}:9090.
