#!/bin/sh
# The conformance client. Under the name client-async, it uses futures.
set -eu
here=$(dirname "$0")
exec java "@$here/quick.args" -cp "$here/classes:/usr/share/java/protobuf.jar" ConformanceCaller "${0##*-}"
