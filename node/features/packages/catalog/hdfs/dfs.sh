# `hdfs dfs`. The commands that read files of this machine take their names as URLs, so those of the caller are escaped.
. ./names.sh
readsFiles=
for word; do
  shift
  case $word in
    -put | -copyFromLocal | -moveFromLocal | -appendToFile) readsFiles=yes ;;
    files-*/*) [ -z "$readsFiles" ] || word=$(printf %s "$word" | od -An -v -tx1 | tr -d '\n' | sed 's/ 2f/\//g; s/ /%/g') ;;
  esac
  set -- "$@" "$word"
done
run org.apache.hadoop.fs.FsShell "$@"
