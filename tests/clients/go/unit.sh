#!/bin/sh
# Run the unit tests of clients/go, which `make clients-go` has built.
set -eu

status=0
output=$("$CELL_BUILD/tests/clients/go/unit" -test.v -test.timeout 100s 2>&1) || status=$?
printf '%s\n' "$output" | sed -e '/^=== /d; /^ \{1,\}--- PASS/d; /^PASS$/d' \
	-e 's/^--- PASS:/ok/; s/^--- FAIL:/not ok/; s/^--- SKIP:/not ok/'
exit "$status"
