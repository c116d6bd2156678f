# The stories of ml::model share ONNX Runtime, the models of models.py, and the suite.
# shellcheck disable=SC2086,SC2154 # lists of words, which the helpers set

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"

# runtime_get: set $ONNXRUNTIME, unless it names an installation already. Also set $runtime to a
# copy of its libraries, since sandboxes see nothing in /tmp or /root. Without one, both are empty.
runtime_get() {
	export ONNXRUNTIME=${ONNXRUNTIME:-} runtime=''
	if [ -z "$ONNXRUNTIME" ] && [ -d /usr/include/onnxruntime ]; then
		ONNXRUNTIME=/usr runtime=system
		return
	fi
	if [ -z "$ONNXRUNTIME" ]; then
		command -v micromamba >/dev/null || return 0
		ONNXRUNTIME=$CELL_BUILD/onnxruntime
		(
			flock 9
			[ -e "$ONNXRUNTIME/lib/libonnxruntime.so" ] ||
				micromamba create -qy -p "$ONNXRUNTIME" -c conda-forge 'onnxruntime-cpp=*=*cpu'
		) 9>"$ONNXRUNTIME.lock"
	fi
	runtime=$(TMPDIR=/var/tmp folder_new runtime)
	cp -P "$ONNXRUNTIME"/lib/*.so* "$runtime"
}
runtime_remove() { [[ ${runtime:-} != /* ]] || rm -r "$runtime"; }
runtime_needed() { [ -n "$runtime" ] || skip "it needs libonnxruntime-dev, micromamba or \$ONNXRUNTIME"; }

# models_project FOLDER PROGRAM: a project with the models and sources, as the current folder
models_project() {
	project_enter "$@"
	cp "$CELL_TOP/tests/integration/"{ml/model/*.[ch],resilience/expect.h} .
	python3 "$CELL_TOP/tests/integration/ml/model/models.py"
}

# suite_start [CONF-LINE...]: a node, and ./suite
suite_start() {
	local flags
	compile_setup
	node_start "$@"
	export dir core
	models_project "$dir/suite" suite
	cellc --start $flags -o suite suite.c $libs
}

# loaded NAME FILTER: of each version of that model
loaded() { cell ml list --json | jq -r ".models[] | select(.name == \"$1\") | $2"; }
