#!/usr/bin/env bash
# Predictions of a small model: Cell, the bare library, and MLServer.
# shellcheck disable=SC2086,SC2154 # variables of tests/lib; lists of words
set -e -o pipefail

usage() {
	cat <<'TXT'
usage: O=BUILD ML_PYTHON=PATH [ONNXRUNTIME=FOLDER] tests/bench/ml.sh [-h] [-q]

Prints the time of a lone prediction, and the rate of 64 callers. `make bench-ml` installs
MLServer, and runs this.

  -q   few calls: does it work?
TXT
}

calls=20000 seconds=10
while getopts hq option; do
	case $option in
	h) usage; exit 0 ;;
	q) calls=1000 seconds=2 ;;
	*) usage >&2; exit 2 ;;
	esac
done

CELL_TOP=$(cd "$(dirname "$0")/../.." && pwd)
CELL_BUILD=$(cd "$CELL_TOP" && realpath "${O:-build}")
PATH=$CELL_BUILD/bin:$PATH
# shellcheck disable=SC1090 # what bats has
load() { . "$1.bash"; }
bats_require_minimum_version() { :; }
skip() { echo "ml: not measured: $1"; exit 0; }
load "$CELL_TOP/tests/real/ml_model/mlserver"

trap 'mlserver_stop; runtime_remove; node_stop' EXIT
compile_setup
runtime_get
runtime_needed
node_start
cell ml runtime "$runtime" >/dev/null
models_project "$dir/bench" bench
"$ML_PYTHON" "$CELL_TOP/tests/real/ml_model/export.py"
cp "$CELL_TOP/tests/bench/ml_calls.c" .
cellc --start $flags -O2 -o calls ml_calls.c $libs \
	-isystem "$(find "$ONNXRUNTIME/include" -name onnxruntime_c_api.h -printf %h -quit)" \
	-L"$ONNXRUNTIME/lib" -Wl,-rpath,"$ONNXRUNTIME/lib" -lonnxruntime

echo "ml: $(nproc) CPUs, load $(cut -d ' ' -f 1 /proc/loadavg)"
./calls "$calls"

mlserver_add plain logistic.onnx
mlserver_add batched logistic.onnx 'max_batch_size: 32, max_batch_time: 0.005'
mlserver_start
cat >post.lua <<'LUA'
wrk.method = "POST"
wrk.headers["Content-Type"] = "application/json"
wrk.body = '{"inputs":[{"name":"X","datatype":"FP32","shape":[1,4],"data":[5,3,4,1]}]}'
LUA
for name in plain batched; do
	wrk -t 1 -c 64 -d "$seconds" -s post.lua "$mlserver/v2/models/$name/infer" | awk -v name="$name" '
		/Non-2xx/ { print; exit 1 }
		/^Requests\/sec/ { printf "64 callers, MLServer, %-8s %9.0f a second\n", name, $2 }'
done
