/** The files of a stack with stand-in images. Its database and its cache declare no port, as in most real files. */
import { image } from '../../testbed/docker-engine.ts'

const compose = `x-quick: &quick
  stop_grace_period: 1s
  restart: unless-stopped

services:
  web:
    <<: *quick
    build: { context: ./web, args: { GREETING: "\${GREETING:-hello}" } }
    ports: ["\${WEB_PORT:?}:80"]
    env_file: web.env
    environment: [CACHE_URL=http://Fast_Cache:7000]
    volumes: [./public:/www/public:ro, ./log:/log, uploads:/uploads]
    depends_on:
      my_db: { condition: service_healthy }
      migrate: { condition: service_completed_successfully }

  my_db:
    <<: *quick
    image: shop/db:1
    container_name: database
    read_only: true
    volumes: [data:/var/db]
    secrets: [db_password]
    healthcheck: { test: test -e /var/db/up, interval: 1s }
    deploy: { placement: { constraints: [node.hostname == n2] } }

  migrate:
    image: ${image}
    command: sh /migrate.sh
    configs: [{ source: migration, target: /migrate.sh }]
    volumes: [uploads:/uploads]
    depends_on: { my_db: { condition: service_healthy } }

  cache:
    <<: *quick
    image: ${image}
    command: sh /start.sh
    configs: [{ source: start, target: /start.sh }]
    networks: { default: { aliases: [Fast_Cache] } }
    deploy: { replicas: 2, resources: { limits: { memory: 32M } } }

  debug:
    <<: *quick
    image: ${image}
    command: sleep 1000
    profiles: [tools]

volumes: { data: , uploads: }
secrets: { db_password: { file: ./password.txt } }
configs:
  start: { content: "port=70; exec httpd -f -h /www -p $\${port}00" }
  migration: { file: ./migrate.sh }
`

export const shopFiles = {
  'compose.yaml': compose,
  '.env': 'WEB_PORT=8080\n',
  'web.env': 'COLOUR="deep blue"\n',
  'migrate.sh': `${fetching('my_db', 5432, 'up')} | grep ready >>/uploads/migrated\n`,
  'password.txt': 'first',
  'public/note.txt': 'from the host',
  'web/Dockerfile': `FROM ${image}
ARG GREETING
COPY page.txt /www/page.txt
ENV GREETING=$GREETING
CMD ["httpd", "-f", "-h", "/www"]
`,
  'web/page.txt': 'first page',
  // Only its EXPOSE tells the port. It is healthy two seconds after its start, and cannot write as root could.
  'db/Dockerfile': `FROM ${image}
COPY --chown=65534 seed /var/db/seed
USER 65534
EXPOSE 5432
CMD ["sh", "/var/db/seed"]
`,
  'db/seed':
    'rm -f /var/db/up; sleep 2; echo ready >/var/db/up; exec httpd -f -h /var/db -p 5432\n',
}

/** A script that fetches a file by HTTP. The programs of the stand-in image cannot look up names by themselves. */
export function fetching(name: string, port: number, path: string): string {
  const address = `$(nslookup ${name} | awk '/^Address/ { last = $2 } END { print last }')`
  return `printf 'GET /${path} HTTP/1.0\\r\\n\\r\\n' | nc ${address} ${port} | tail -n 1`
}
