# What the files of jobs and of the outbox share: worker.c as the destination of due.bash.
# shellcheck disable=SC2086,SC2154 # lists of words, which the helpers set

load "$CELL_TOP/tests/lib/due"

# worker_start [FLAG...]: build it, and run it on each node
worker_start() {
	project_enter "$BATS_FILE_TMPDIR/worker" worker
	cp "$CELL_TOP/tests/integration/jobs/worker.c" .
	cellc --start $flags -L"$CELL_BUILD/lib" "$@" -o worker worker.c $main $libs
	printf '%s\n' '[cell]' 'exec = worker' '[uses]' 'celldb = app macro' 'jobs = app' 'worker = app' >worker.cell
	due_on_each worker_install
}

worker_install() {
	mkdir "$CELL_RUNDIR/../worker"
	cp worker worker.cell "$CELL_RUNDIR/../worker"
	cell -q run "$(realpath "$CELL_RUNDIR/../worker")"
}

worker_set_mode() { cell call worker SetMode "{\"name\": \"$1\"}" >/dev/null; }
worker_look() { cell call worker Look "{\"id\": $1}"; }

due_tear_down() { :; }
due_attempts() { due_on_each worker_look "$1" | jq -s 'map(.attempts // 0) | add'; }
due_effects() {
	local rows
	rows=$(cell db scan --json worker/effect) || return
	jq -s --arg id "$1" 'map(select(.id | tostring == $id) | .n | tonumber) | add // 0' <<<"$rows"
}

due_holder() {
	local node
	for node in "${due_nodes[@]}"; do
		if [ "$(mesh_on "$node" worker_look "$1" | jq '.is_stalled // .isStalled')" = true ]; then
			echo "$node"
			return
		fi
	done
	return 1
}
