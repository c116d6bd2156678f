#!/bin/sh
# Run the unit tests of clients/java.
set -eu
cd "$CELL_BUILD/tests/clients/java"
exec java @quick.args -cp classes:/usr/share/java/protobuf.jar:/usr/share/java/junit4.jar UnitTests
