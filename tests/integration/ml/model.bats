#!/usr/bin/env bats
# ml::model on one node: the checks of the build, and predictions.
# shellcheck disable=SC2086,SC2154 # lists of words, which the helpers set

load model/story

setup_file() {
	! has_sanitizer || return 0
	runtime_get
	suite_start
	[ -z "$runtime" ] || cell ml runtime "$runtime"
}

teardown_file() {
	runtime_remove
	node_stop
}

setup() {
	compile_setup
	cd "$dir/suite" || return
}

teardown() { [ -z "${crashing:-}" ] || rm -r "$crashing"; }

# refused ARGUMENTS MEMBERS WORDS
refused() {
	echo "struct [[ml::model($1)]] it { $2 };" >wrong.c
	run -1 cellc $flags -c wrong.c
	[[ $output == *"wrong.c:1:"*"$3"* ]] || { echo "$output"; false; }
}

@test "a struct that does not fit the model is a compile error" {
	refused '"fraud.onnx"' 'float a, b;' 'is float[N, 3], but the struct has 2 values'
	refused '"fraud.onnx"' 'float a[6];' 'has 6 values'
	refused '"fraud.onnx"' 'float a, b; double c;' "'c' must be float"
	refused '"picture.onnx"' 'float x[3][2][4];' 'another shape'
	refused '"picture.onnx"' 'size_t n_x; const float *x;' 'a list gives only one size'
	refused '"classifier.onnx"' 'float x[2];' "lacks the member 'city'"
	refused '"classifier.onnx"' 'float x[2], y; const char *city;' "no input 'y'"
	refused '"half.onnx"' 'float x;' 'export it as float'
}

@test "a model with more targets than it declares is a compile error" {
	refused '"forest.onnx"' 'float x[2];' "declares 'y' as float[N, 1], but computes 3 values"
	refused '"network.onnx"' 'float x[2];' 'but computes 3 values'
	sed -i s/network/mended/ wrong.c
	cellc $flags -E wrong.c | grep -F 'float y[3];'
}

@test "the build allows batches only where the operators keep rows apart" {
	for file in {apart,mixed}-*.onnx; do
		name=${file%.onnx}
		echo "struct [[ml::model(\"$file\")]] ${name/-/_} { float x[2]; };"
	done >rows.c
	cellc $flags -E rows.c | awk -F '"' '/\.name = / { name = $2 } /may_batch = 1/ { print name }' >batched
	[ "$(xargs <batched)" = 'apart_add apart_concat apart_gemm' ]
	refused '"mixed-scale.onnx", batch = true' 'float x[2];' 'quantizes dynamically'
	refused '"loop.onnx", batch = true' 'int64_t n;' 'one row'
}

@test "a new model is built in, also with an old date and through ccache" {
	project_enter "$dir/dated" dated
	compile_by_make
	# shellcheck disable=SC2016 # for make
	echo 'include $(shell cellc --makefile)' >Makefile
	printf '[uses]\nml = app\n' >dated.cell
	echo 'struct [[ml::model("a model")]] it { float x[3]; };' >dated.c
	for name in fraud better fraud; do
		cp -p ../suite/$name.onnx 'a model'
		CCACHE_DIR=$dir/ccache CELLC_CC='ccache gcc' make build/dated.o
		[ "$(grep -aoE 'fraud|better' build/dated.o)" = $name ]
	done
	[[ $(make build/dated.o) != *CC* ]]
}

@test "a cut file is a compile error, whatever its size" {
	head -c 60 fraud.onnx >cut.onnx
	refused '"cut.onnx"' 'float x[3];' 'cut short'
	head -c -16 classifier.onnx >cut.onnx
	refused '"cut.onnx"' 'float x[3];' 'cut short'
	head -c 9M large.onnx >cut.onnx
	refused '"cut.onnx"' 'float x[3];' 'cut short'
	head -c -1 lookup.data >cut.data
	refused '"lookup.onnx", data = "cut.data"' 'float x;' 'cut short'
	refused '"lookup.onnx"' 'float x;' 'add data = "lookup.data"'
	echo 'version https://git-lfs.github.com/spec/v1' >cut.onnx
	refused '"cut.onnx"' 'float x;' 'git lfs pull'
}

@test "a large model in a header is linked once, and the lock has only its hash" {
	project_enter "$dir/two files" two
	mkdir 'my "models"'
	cp ../suite/large.onnx 'my "models"'
	printf '%s\n' '#include <cell/ml.h>' \
		'struct [[ml::model("my \"models\"/large.onnx")]] it { int64_t ids; bool mask_0; };' >it.h
	echo '#include "it.h"' | tee a.c >b.c
	echo 'int main(void) { return 0; }' >>a.c
	cellc $flags -o two a.c b.c $libs
	[ "$(($(stat -c %s two) >> 24))" = 1 ]
	[ "$(du -sk .cell | cut -f1)" -lt 1000 ]
	CELL_RUNDIR=$dir/none CELLC_CC=clang cellc --offline --locked $flags -c a.c
	printf x | dd of='my "models"/large.onnx' bs=1 seek=5000000 conv=notrunc
	run -1 cellc --locked $flags -c a.c
	[[ $output == *large.onnx* ]]
}

@test "the indexes of the library's functions are those of its header" {
	runtime_needed
	cc -fsyntax-only -include "$(find "$ONNXRUNTIME/include" -name onnxruntime_c_api.h -print -quit)" \
		-include "$CELL_TOP/cells/ml/model/runtime_api.h" -xc - <<-'C'
		#define CHECK(index, result, name, ...) \
			_Static_assert(__builtin_offsetof(OrtApi, name) == index * sizeof(void *), #name);
		RUNTIME_API(CHECK)
	C
}

have_queued() {
	for model in fraud lookup classifier moment; do
		[ "$(loaded "$model" .batching)" != untested ] || return 1
	done
	[ "$(loaded fraud '.runs < .calls')" = true ]
}

@test "calls run in batches, unless their rows would mix" {
	runtime_needed
	./suite lone shapes
	# Calls share a run only if they queue up. On a busy machine, a whole crowd may not.
	for _ in {1..20}; do
		./suite crowds lookups
		if have_queued; then break; fi
	done
	cell ml list
	[ "$(cell ml show --json fraud | jq -r '.models[].name')" = fraud ]
	[ "$(loaded fraud '.batching == "on" and .runs < .calls')" = true ]
	[ "$(loaded lookup .batching) $(loaded classifier .batching)" = 'on on' ]
	[ "$(loaded moment .batching) $(loaded capped .batching)" = 'off off' ]
}

@test "a bad input fails alone, and a run ends with its deadline" {
	runtime_needed
	./suite refusals personal endless
	cell health
}

@test "an output of another shape than declared is counted, and shows in the health" {
	runtime_needed
	./suite wider
	[ "$(loaded wider .failures)" = 1 ]
	run ! cell health --json
	[[ $output == *'float[N, 1], but gives 2 values'* ]]
	cell -q retire ml
}

@test "a runtime that does not work is taken back" {
	runtime_needed
	run -2 cell ml runtime "$dir"
	: >libonnxruntime.so
	run ! cell ml runtime .
	[[ $output == *'nothing was changed'* ]]
	run -2 cell ml runtime https://ada:sesame@localhost
	[[ $output != *sesame* ]]
	./suite lone
}

@test "a lost library fails the call and the health, with advice that works" {
	runtime_needed
	mkdir -p "$CELL_RUNDIR/ml.cell.d"
	printf '[sandbox]\nenv = ML_RUNTIME=/usr/gone.so\n' >"$CELL_RUNDIR/ml.cell.d/runtime.conf"
	cell -q retire ml
	run -1 ./suite lone
	[[ $output == *'cell ml runtime FOLDER'* ]]
	run ! cell health --json
	[[ $output == *'cell ml runtime FOLDER'* ]]
	cell ml runtime "$runtime"
	./suite lone
	cell health
}

@test "an input that crashes the library fails only its own call" {
	runtime_needed
	crashing=$(TMPDIR=/var/tmp folder_new crashing)
	real=libonnxruntime.so
	if [ "$runtime" != system ]; then
		cp -al "$runtime" "$crashing/real"
		real=$crashing/real/$real
	fi
	cc -shared -fPIC -DREAL="\"$real\"" -o "$crashing/libonnxruntime.so" crashing.c \
		-I "$(find "$ONNXRUNTIME/include" -name onnxruntime_c_api.h -printf %h -quit)"
	cell ml runtime "$crashing"
	pid=$(node_pids ml)
	./suite bad_division
	[ "$(node_pids ml)" = "$pid" ]
	./suite bad_address
	[ "$(node_pids ml)" != "$pid" ]
	cell ml runtime "$runtime"
}
