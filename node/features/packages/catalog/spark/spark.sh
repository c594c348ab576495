# What each program of Spark has to know. Executors inherit it from their worker.
export SPARK_HOME=$PWD/pyspark-4.3.0/deps SPARK_SCALA_VERSION=2.13 SPARK_CONF_DIR=$PWD/conf SPARK_LOCAL_IP=$HOST
export JAVA_HOME=$PWD/lib/jvm PATH=$PWD/bin:$PATH PYSPARK_PYTHON=python3 SPARK_LOCAL_DIRS=$PWD/scratch
export PYTHONPATH=$PWD/pyspark-4.3.0:$PWD/site-packages SPARK_DAEMON_MEMORY=256m

run() { exec "$SPARK_HOME/bin/spark-class" "org.apache.spark.deploy.$@"; }
