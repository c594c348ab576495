#!/bin/bash
# application.sh writes the repository of a small shop into the current directory, and gives the engine its base image.
# A version whose name begins with "bad" answers requests, and never passes its health check.
set -euo pipefail

psql=$(find /usr/lib/postgresql -name psql | tail -n 1)
base=$(mktemp -d)
trap 'rm -rf "$base"' EXIT
"$(dirname "$0")/../../testbed/image.sh" "${DOCKER_HOST#unix://}" local/busybox:1
ldd "$psql" /usr/bin/curl | grep -o '/[^ ]*\.so[^ :]* ' | sort -u | xargs cp --parents -L -t "$base"
install -D -t "$base/bin" "$psql" /usr/bin/curl
printf 'FROM local/busybox:1\nCOPY . /\n' | docker build -q -t local/base:1 -f - "$base"

script() { { echo '#!/bin/sh -e' && cat; } | install -D /dev/stdin "$1"; }
printf 'FROM local/base:1\nWORKDIR /app\nCOPY . .\n' >Dockerfile
script sql <<'END'
PGPASSWORD=$(cat /run/secrets/db-app-password) PGCONNECT_TIMEOUT=5 exec psql -XAtq "$DATABASE_URL" -c "$1"
END
script migrate <<'END'
./sql 'create table if not exists orders (id serial, item text, shipped_by text)'
END
script worker <<'END'
trap exit TERM
while sleep 1; do ./sql "update orders set shipped_by = '$(cat VERSION)' where shipped_by is null" || true; done
END
script web <<'END'
trap exit TERM
if grep -q ^bad VERSION; then echo "error: $(cat VERSION) cannot read its settings"; else touch www/healthz; fi
httpd -f -p 8000 -h www &
wait
END
script www/cgi-bin/index.cgi <<'END'
[ -z "$QUERY_STRING" ] || /app/sql "insert into orders (item) values ('$(echo "$QUERY_STRING" | tr -cd a-z)')"
rows=$(/app/sql "select current_user || ':' || coalesce(string_agg(' ' || item || '/' || shipped_by, '' order by id), '') from orders")
printf 'Content-Type: text/plain\r\n\r\n%s %s' "$(cat /app/VERSION)" "$rows"
END
