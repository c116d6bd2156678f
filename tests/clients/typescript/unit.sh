#!/bin/sh
# The unit tests of the runtime, and the tests of generated code.
set -eu

cd "$CELL_BUILD/tests/clients/typescript"
exec node --test --test-reporter=tap runtime/test/*.test.js dist/*.test.js
