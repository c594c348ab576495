# `status.sh health` is the alert check. With any other argument, it is the handoff of a NameNode or a DataNode.
. ./hadoop.sh
if [ "$1" = health ]; then
  set -- health $(places web)
elif [ "${PORT_DATA:-}" ]; then
  [ -e conf/Status.class ] || lib/jvm/bin/javac -J$small -J-Xmx64m -d conf Status.java
  set -- blocks $(places web)
else
  set -- peers $(places web | tr ' ' '\n' | sed "$((STARLING_SLOT + 1))d")
fi
unset JAVA_TOOL_OPTIONS
exec lib/jvm/bin/java $small -XX:+UseSerialGC -Xmx16m -cp conf Status "$@"
