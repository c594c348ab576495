# The SQL client of Flink. It ends with 0 even if a statement of a file has failed, so this looks at what it prints.
. ./client.sh
sql() { bash pyflink/bin/sql-client.sh embedded "$@"; }
case " $* " in
  *' -f '* | *' --file '*) ;;
  *) sql "$@"; exit ;;
esac
printed=$(mktemp scratch/sql.XXXXXX)
trap 'rm -f "$printed" "$printed.ended"' EXIT
{ sql "$@" && touch "$printed.ended"; } | tee "$printed"
# Errors are red, and rows that have the same word are not.
[ -e "$printed.ended" ] && ! grep -qF '[31;1m[ERROR]' "$printed"
