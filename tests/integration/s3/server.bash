# server.py for stories. $s3 is its folder, and $bucket the URL of its bucket.

load "$CELL_TOP/tests/lib/until"

s3_start() {
	s3=$BATS_TEST_TMPDIR/s3
	mkdir -p "$s3"/{bucket,uploads}
	: >"$s3/faults"
	env -C "$s3" /usr/bin/python3 "$CELL_TOP/tests/integration/s3/server.py" 2>"$s3/log" 3>&- &
	s3_pid=$!
	until_so 30 test -s "$s3/port"
	export bucket
	bucket=http://127.0.0.1:$(cat "$s3/port")/bucket
	unset "${!AWS_@}"
}

s3_stop() { kill "$s3_pid"; }

s3_faults() { printf '%s\n' "$@" >"$s3/faults"; }
s3_has_no_uploads() { [ -z "$(ls "$s3/uploads")" ]; }
# s3_count PATH: blob's objects. The probe of a running check may lie beside them.
s3_count() { find "$s3/bucket/$1/contents" -type f | wc -l; }
