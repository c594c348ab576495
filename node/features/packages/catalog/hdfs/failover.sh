# Watches the name node beside it, and votes with the others on which of them is active.
. ./names.sh
controller=org.apache.hadoop.hdfs.tools.DFSZKFailoverController
# Hadoop's build leaves out each class whose name begins with Test. The client of ZooKeeper needs this one.
echo 'package org.apache.hadoop.shaded.org.apache.zookeeper; public interface Testable {}' > Testable.java
lib/jvm/bin/javac -d conf Testable.java
# This makes their place in ZooKeeper, and refuses if it is there.
run $controller -formatZK -nonInteractive
serve $small -Xmx64m $controller
