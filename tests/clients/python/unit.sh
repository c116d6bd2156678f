#!/bin/sh
# Run the runtime's unit tests with Debian's Python and protobuf, and with the newest of each.
set -eu

out=$CELL_BUILD/tests/clients/python
status=0

# run_with PYTHON PYTHONPATH
run_with() {
	report=$(PYTHONPATH=$2 "$1" -B -m unittest discover -vb -s clients/python/tests 2>&1) || status=1
	printf 'PYTHONPATH=%s %s\n%s\n' "$2" "$1" "$report" |
		sed -E 's/^(.*) \.\.\. ok$/ok - \1/; s/^(.*) \.\.\. (FAIL|ERROR)$/not ok - \1/'
}

run_with /usr/bin/python3 "$out/app"
run_with /usr/bin/python3 "$out/app:$out/newest"
run_with "$out/python3.15" "$out/app:$out/newest"
exit $status
