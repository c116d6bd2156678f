#!/usr/bin/env bats
# Python's XGBoost judges ml::train. `make check-train` runs this.
# shellcheck disable=SC2086,SC2154 # lists of words, which the helpers set

load "$CELL_TOP/tests/integration/ml/churn"

setup() {
	compile_setup
	node_start
}
teardown() { node_stop; }

# table_make PROGRAM SET: the table PROGRAM/sample. It sets $expected.
table_make() {
	project_enter "$dir/$1" "$1"
	expected=$(OMP_NUM_THREADS=1 /usr/bin/python3 "$BATS_TEST_DIRNAME/train.py" "$2")
	cellc --start $flags -o table table.c $libs
	cell -q db put "$1/sample" --csv <table.csv
}

@test "the AUC is within 0.01 of Python's" {
	for set in breast_cancer diabetes digits; do
		table_make "${set/_/-}" $set
		score=$(cell ml train --json "${set/_/-}/sample" | jq .auc)
		echo "# $set: $score, and Python has $expected" >&3
		jq -en "$score - $expected | fabs < 0.01"
	done
}

@test "the newest XGBoost, and that of Debian 13, train and read an old model" {
	for version in '' ==3.0.0; do
		folder=$CELL_BUILD/real/xgboost${version#==}
		[ -d "$folder" ] || pip -q install --no-deps --target "$folder" "xgboost-cpu$version"
		run -0 env LD_DEBUG=libs LD_LIBRARY_PATH=$folder/xgboost/lib "$CELL_BUILD/tests/unit/ml/fit_test"
		[[ $output == *"calling init: $folder/xgboost/lib/libxgboost.so"* ]]
	done
}

@test "a million rows stay within the memory limit, and a kill in the fit loses nothing" {
	table_make large "${ROWS:=1000000}x30"
	script -qec 'stty cols 100; cell ml train sample' screen >/dev/null
	grep -Eq 'fitting \[#+ +\] [0-9]+/200' screen
	[ "$(shown '.serving | .trained_rows + .held_out_rows' sample)" = "$ROWS" ]
	peak_kib=$(for pid in $(node_pids ml); do
		awk '/^VmHWM/ { print $2 }' "/proc/$pid/status"
	done | sort -n | tail -1)
	echo "# $ROWS rows: $((peak_kib >> 10)) MiB, $(shown .serving.took_ms sample) ms" >&3
	# The features alone take the first. A run may use the second.
	((peak_kib > ROWS * 120 / 1024 && peak_kib < 1 << 20))

	script -qfc 'stty cols 100; cell ml train sample' again </dev/null &>/dev/null 3>&- &
	until_so 600 grep -qs fitting again
	node_kill ml
	until_so 60 health_says 'was interrupted'
	[ "$(shown '[.versions[].state] | join(" ")' sample)" = serving ]
}
