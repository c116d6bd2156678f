#!/usr/bin/env bats
# A model is part of its release. STRATEGY=canary takes two minutes longer.
# shellcheck disable=SC2030,SC2031,SC2034,SC2086,SC2154 # variables of the helpers; lists of words

load model/story
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/consensus"
load "$CELL_TOP/tests/lib/deploy"

setup_file() { runtime_get; }
teardown_file() { runtime_remove; }

setup() {
	compile_setup
	runtime_needed
}

teardown() {
	shop_callers_end || true
	mesh_stop
}

# release MODEL [OPTION...]
release() {
	cp "$1.onnx" model.onnx
	cellc --start $flags -o scorer scorer.c $main $libs
	cell deploy . "${@:2}"
}
score() { cell call scorer judge '{}' | jq .score; }
# resident CELL: the KiB of each instance on this node
resident() { for pid in $(node_pids "$1"); do awk '/^VmRSS/ { print $2 }' "/proc/$pid/status"; done; }
calls_pass() { [ "$(loaded large .calls)" -gt "$1" ]; }

@test "a model reaches the node with the label, and is replaced under load without a lost call" {
	conf[2]='labels = models=yes'
	shop_mesh
	mesh_on 2 cell ml runtime "$runtime"
	models_project "$BATS_TEST_TMPDIR/scorer" scorer
	printf '%s\n' '[cell]' 'exec = scorer' '[uses]' 'ml = app' '[serves]' 'remote = */*' \
		'[deploy]' 'requires = models=yes' 'wait = 200ms' >scorer.cell
	release fraud --instances 3
	[ "$(score)" = 321 ]

	# The three instances share one copy of 16 MiB.
	shop_at 2
	[ "$(loaded large .cell)" = scorer ]
	[ "$(resident scorer | awk '$1 < 10000' | wc -l)" = 3 ]
	steady_caller scorer cell.scorer.v1.Scorer/Judge '' 8 5 "$BATS_TEST_TMPDIR/stop" 3>&- &
	shop_pids+=($!)
	until_so 60 calls_pass 100

	shop_at 1
	release better ${STRATEGY:+--strategy $STRATEGY}
	[ "$(score)" = 642 ]
	run ! release unknown
	[[ $output == *NoSuchOperator* ]]
	[ "$(score)" = 642 ]
	cell rollout undo scorer
	[ "$(score)" = 321 ]

	shop_at 2
	cell -q retire ml
	until_so 60 calls_pass 100
	node_kill ml
	until_so 60 calls_pass 100
	shop_callers_end
}

has_instances() { [ "$(node_pids busy | wc -l)" = "$1" ]; }

@test "a slow load may take its time, and autoscaling counts the CPU time of the model" {
	mesh_up 1
	cell ml runtime "$runtime"
	models_project "$BATS_TEST_TMPDIR/busy" busy
	cat >busy.c <<-'C'
		[[cell::service("busy")]];
		struct [[ml::model("loop.onnx")]] loop { int64_t n; };
		[[cell::handler]] static int run(struct cell_call *call)
		{
			return loop_predict(call, &(struct loop){ 20000 }, &(struct loop_prediction){ 0 });
		}
	C
	printf '[uses]\nml = app\n' >busy.cell
	cellc --start $flags -o busy busy.c $main $libs
	pid=$(node_pids ml)
	kill -STOP "$pid"
	{ until_so 60 has_instances 1 && sleep 11; kill -CONT "$pid"; } 3>&- &
	cell deploy .

	# The default target is the CPU, too. A busy machine may not reach its 70 %.
	cell scale busy auto --cpu 3 --max 2 --period 1s --cooldown 1s
	steady_caller busy cell.busy.v1.Busy/Run '' 2 5 "$BATS_TEST_TMPDIR/stop" 3>&- &
	shop_pids+=($!)
	until_so 60 has_instances 2
	cell autoscaler
	shop_callers_end
	until_so 60 has_instances 1
}
