#!/usr/bin/env bats
# ml::model with real models, judged by Python's onnxruntime and by MLServer.
# shellcheck disable=SC2086,SC2154 # lists of words, which the helpers set

load ml_model/mlserver
load "$CELL_TOP/tests/lib/follow"

setup_file() {
	local flags
	runtime_get
	suite_start 'resolver = nucleus' 'gateway = gateway' 'spawn = nucleus'
	"$ML_PYTHON" "$BATS_TEST_DIRNAME/ml_model/export.py" minilm
	cp "$BATS_TEST_DIRNAME/ml_model/compare.c" .
	compile_setup
	cellc $flags -o compare compare.c $libs
}

teardown_file() {
	runtime_remove
	node_stop
}

setup() {
	compile_setup
	cell ml runtime "$runtime"
	cd "$dir/suite" || return
}

teardown() { mlserver_stop; }

report() { tee -a "${RESULTS:-/dev/null}"; }
# mib CELL: the memory of all its instances, with shared pages counted once
mib() {
	for pid in $(node_pids "$1"); do
		cat "/proc/$pid/smaps_rollup"
	done | awk '/^Pss:/ { n += $2 } END { print int(n / 1024) }'
}
version() { b2sum -l 256 "$@" | cut -c -12 | tr -d '\n'; }

@test "scikit-learn's models and all-MiniLM-L6-v2 agree with Python, alone and in batches" {
	./compare logistic forest minilm >out || { cat out; false; }
	cell ml list | cat out - | report
	for name in logistic forest minilm; do
		[ "$(loaded $name '.batching == "on" and .runs < .calls')" = true ]
	done
}

@test "four deployed instances share one copy of all-MiniLM-L6-v2" {
	project_enter "$dir/embed" embed
	cp ../suite/minilm.onnx .
	cat >embed.c <<-'C'
		[[cell::service("embed")]];
		struct [[ml::model("minilm.onnx")]] text { int64_t input_ids, attention_mask, token_type_ids; };
		[[cell::handler]] static int run(struct cell_call *call)
		{
			return text_predict(call, &(struct text){ 101, 1, 0 }, &(struct text_prediction){ 0 });
		}
	C
	printf '[cell]\nexec = embed\n[uses]\nml = app\n' >embed.cell
	cellc $flags -o embed embed.c $main $libs
	cell -q retire ml
	cell deploy . --instances 1
	one=$(($(mib ml) + $(mib embed)))
	cell scale embed 4
	cell call embed run '{}'
	[ "$(node_pids embed | wc -l)" = 4 ]
	four=$(($(mib ml) + $(mib embed)))
	echo "the cell ml with one instance: $one MiB; with four: $four MiB" | report
	[ $((four - one)) -lt 20 ]
}

@test "the same programs run on MLServer, and its absence shows" {
	for name in logistic fraud; do
		mlserver_add "$name-$(version $name.onnx)" $name.onnx
	done
	for name in lookup person; do
		mlserver_add "$name-$(version lookup.{onnx,data})" lookup.onnx
	done
	mlserver_start
	run ! cell ml runtime "$mlserver" --token-secret inference
	cell -q secret set inference --cell ml <<<sesame
	cell ml runtime "$mlserver" --token-secret inference
	run -1 ./compare forest
	[[ $output == *"has no model 'forest-$(version forest.onnx)'"* ]]
	run -1 ./suite personal
	[[ $output == *--allow-personal* ]]
	cell ml runtime "$mlserver" --token-secret inference --allow-personal
	./compare logistic
	./suite lone lookups personal
	cell ml list
	[ "$(loaded logistic .batching)" = on ]

	mlserver_stop
	run -1 ./suite lone
	run ! cell health --json
	[[ $output == *'inference server'* ]]
	mlserver_start
	./suite lone
	cell health
}

@test "the example of the manual runs as typed" {
	cd "$dir" || return
	compile_by_make
	# skl2onnx imports a module that the newest scikit-learn warns of.
	PYTHONWARNINGS=ignore::UserWarning PATH=${ML_PYTHON%/*}:$PATH follow ml-model.7 EXAMPLES
}
