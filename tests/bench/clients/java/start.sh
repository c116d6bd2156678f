#!/bin/sh
# The benchmark's client or its gRPC server, by the name of this file.
set -eu
here=$(dirname "$0")
case ${0##*/} in
client) main=Load ;;
*) main=Grpc ;;
esac
exec java -XX:+UseSerialGC -Xmx512m -cp "$here/classes:$here/lib/*" "$main" "$@"
