# What each program of Spark has to know. Executors inherit it from their worker.
spark=$(echo "$PWD"/pyspark-[0-9]*)
export SPARK_HOME=$spark/deps SPARK_SCALA_VERSION=2.13 SPARK_CONF_DIR=$PWD/conf SPARK_LOCAL_IP=$HOST
export JAVA_HOME=$PWD/lib/jvm PATH=$PWD/bin:$PATH PYSPARK_PYTHON=python3 SPARK_LOCAL_DIRS=$PWD/scratch
export PYTHONPATH=$spark:$PWD/site-packages SPARK_DAEMON_MEMORY=256m
if [ -e conf/auth.conf ] && [ ! -e conf/spark-defaults.conf ]; then ln -sf auth.conf conf/spark-defaults.conf; fi

run() { exec "$SPARK_HOME/bin/spark-class" "org.apache.spark.deploy.$@"; }
