# `status.sh health` is the alert check. With any other argument, it is the handoff.
. ./hadoop.sh
if [ "$1" = health ]; then
  set -- health $(places web)
else
  set -- peers $(places web | tr ' ' '\n' | sed "$((STARLING_SLOT + 1))d")
fi
unset JAVA_TOOL_OPTIONS
exec lib/jvm/bin/java $small -XX:+UseSerialGC -Xmx16m -cp conf Status "$@"
