# The settings of the programs that people submit. These run beside the job manager, so they need not look for it.
. ./flink.sh
configure <<END
env.java.opts.client: -Xmx${CLIENT}m -XX:TieredStopAtLevel=1
# Hadoop uses the classes of a program after its end, of which Flink would print a stack trace.
classloader.check-leaked-classloader: false
END

flink() { bash pyflink/bin/flink "$@"; }
