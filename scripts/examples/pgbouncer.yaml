# PgBouncer for the postgres package. It holds queries while there is no primary, so sessions survive a planned restart.
# The nodes need Debian's package pgbouncer. Clients connect to pgbouncer:5432.
id: pgbouncer
count: 2
services: [{ name: pgbouncer, port: postgres, listen: 5432 }]
tasks:
  - name: pooler
    process: { user: unprivileged, command: [sh, start.sh] }
    ports: [{ name: postgres }]
    checks: [{ type: tcp, port: postgres, for: readiness, interval: 2s }]
    resources: { cpu: 100, memory: 64 }
    files:
      # Add your own databases and users to these two files.
      - path: databases.ini
        template: true
        onChange: nothing
        text: |
          [databases]
          {{- range service "postgres" }}
          postgres = host={{ .Address }} port={{ .Port }}
          {{- end }}
      - path: users.txt
        template: true
        onChange: nothing
        text: |
          "postgres" "{{ {starling.secret.postgres-password} | replaceAll "\"" "\"\"" }}"
      - path: pgbouncer.ini
        text: |
          %include loaded.ini
          [pgbouncer]
          listen_addr = {starling.host}
          listen_port = {starling.port.postgres}
          unix_socket_dir =
          auth_type = scram-sha-256
          auth_file = loaded-users.txt
          pool_mode = transaction
          server_login_retry = 1
          ; A machine that has died closes no connection.
          tcp_user_timeout = 10000
          tcp_keepidle = 5
          tcp_keepintvl = 2
          log_connections = 0
          log_disconnections = 0
      - path: start.sh
        text: |
          until cat databases.ini > loaded.ini && grep -q host= loaded.ini; do sleep 1; done
          last=$(cat loaded.ini)
          # PostgreSQL takes a new password when its primary restarts, so PgBouncer takes it only then.
          umask 077
          load_users() { cat users.txt > next-users.txt && mv next-users.txt loaded-users.txt; }
          load_users
          # A primary leaves its service 2 s before it stops. USR1 pauses PgBouncer, HUP reloads it, and USR2 resumes it.
          while sleep 0.2; do
            now=$(cat databases.ini)
            case $now in
              "$last") ;;
              *host=*) echo "$now" > loaded.ini && load_users && kill -HUP $$ && sleep 0.2 && kill -USR2 $$ ;;
              *) kill -USR1 $$ ;;
            esac
            last=$now
          done &
          exec /usr/sbin/pgbouncer pgbouncer.ini
