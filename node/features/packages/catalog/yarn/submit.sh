# `submit Program.java ARGUMENTS…` compiles a program and runs it. `submit program.jar [CLASS] ARGUMENTS…` runs one as
# `hadoop jar` does.
set -eu
. ./hadoop.sh
program=${1:?name your program, as in: submit @program.jar, or submit @Program.java}
case $program in *.java)
  shift
  built=$(mktemp -d scratch/build.XXXXXX)
  trap 'rm -rf "$built"' EXIT
  lib/jvm/bin/javac -J-Xmx256m -proc:none -cp 'jars/*' -d "$built/classes" "$program"
  package=$(sed -n 's/^package *\([^; ]*\).*/\1./p' "$program")
  lib/jvm/bin/jar cfe "$built/program.jar" "$package$(basename "$program" .java)" -C "$built/classes" .
  set -- "$built/program.jar" "$@"
esac
run org.apache.hadoop.util.RunJar "$@"
