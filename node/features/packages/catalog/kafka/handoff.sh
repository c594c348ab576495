# Runs Handoff.java, which is compiled once.
set -eu
# The task has memory for one such program at a time.
exec 9> handoff.lock
flock 9
java="lib/jvm/bin/java -Xmx96m -XX:+UseSerialGC -XX:TieredStopAtLevel=1"
if [ ! -d handoff ]; then
  $java com.sun.tools.javac.Main -proc:none -cp "$(echo jars/kafka-clients-*)" -d "handoff.$$" Handoff.java
  mv "handoff.$$" handoff
fi
code=0
$java -cp 'handoff:jars/*' Handoff "$HOST:$PORT_BROKER" "$STARLING_SLOT" "$@" || code=$?
# A broker registers only when it starts.
if [ "$code" = 4 ]; then kill -9 "$(cat broker.pid)"; fi
exit "$code"
