# `submit [OPTIONS] program.jar ARGUMENTS…` is `flink run`. A program that is one file of Java is compiled first.
set -eu
. ./client.sh
built=$(mktemp -d scratch/build.XXXXXX)
trap 'rm -rf "$built"' EXIT

compile() {
  lib/jvm/bin/javac -J-Xmx256m -proc:none -cp 'pyflink/lib/*' -d "$built/classes" "$1" >&2
  package=$(sed -n 's/^package *\([^; ]*\).*/\1./p' "$1")
  lib/jvm/bin/jar cfe "$built/program.jar" "$package$(basename "$1" .java)" -C "$built/classes" .
}

for word; do
  shift
  case $word in *.java) [ -e "$built/program.jar" ] || { compile "$word"; word=$built/program.jar; } ;; esac
  set -- "$@" "$word"
done
flink run "$@"
