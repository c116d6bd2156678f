#!/bin/sh
# Run the runtime's unit tests with Debian's protobuf, and with the newest.
set -eu

out=$CELL_BUILD/tests/clients/python
status=0
for path in "$out/app" "$out/app:$out/newest"; do
	report=$(PYTHONPATH=$path /usr/bin/python3 -B -m unittest discover -vb -s clients/python/tests 2>&1) ||
		status=1
	printf 'PYTHONPATH=%s\n%s\n' "$path" "$report" |
		sed -E 's/^(.*) \.\.\. ok$/ok - \1/; s/^(.*) \.\.\. (FAIL|ERROR)$/not ok - \1/'
done
exit $status
