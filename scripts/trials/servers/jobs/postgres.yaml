# Debian's PostgreSQL. SIGINT is its fast shutdown.
id: postgres-MACHINE
constraints: [{ attribute: node.name, operator: "=", value: MACHINE }]
volumes: [{ name: data, size: 512 }]
tasks:
  - name: main
    process:
      command:
        - sh
        - -ec
        - |
          cd $DATA
          [ -d db ] || cp -r /usr/share/empty-database db
          chmod 700 db
          touch db/postgresql.conf db/pg_ident.conf
          echo 'host all all all trust' >db/pg_hba.conf
          exec /usr/lib/postgresql/*/bin/postgres -D db -h $HOST -p $PORT_SQL -k '' 2>>postgres.notes
      user: unprivileged
    env: { TRIAL_KIND: postgres, DATA: "{starling.volume.data}" }
    stopSignal: SIGINT
    stopGrace: 2m
    ports: [{ name: sql }]
    resources: { cpu: 200, memory: 256 }
services: [{ name: postgres-MACHINE, port: sql, listen: 5432 }]
