# Helpers for stories of deployed cells, on a node whose resolver is placer_cell.c:
#
#	load "$CELL_TOP/tests/lib/node"
#	load "$CELL_TOP/tests/lib/placer"
#	setup() { placer_start; }
#	teardown() { node_stop; }
#
# The deployed cell is called hello.

load "$CELL_TOP/tests/lib/until"

# placer_conf: the lines of node.conf that make placer the resolver
placer_conf() {
	mkdir -p "$BATS_TEST_TMPDIR/cells"
	printf '[cell]\nname = placer\nexec = %s\n' "$(command -v placer_cell)" \
		>"$BATS_TEST_TMPDIR/cells/placer.cell"
	printf '%s\n' "resolver = placer" "cells = $BATS_TEST_TMPDIR/cells:$CELL_BUILD/cells"
}

placer_start() { NODE_NAME=here$$ node_start "$(placer_conf)" "$@"; }

# bundle N PROGRAM [LINE...]: revision N runs a copy of PROGRAM; the lines follow those of [cell]
bundle() {
	local folder=$CELL_STATEDIR/registry/bundles/ab$1
	mkdir -p "$folder"
	chmod 700 "$CELL_STATEDIR/registry"
	install -m 555 "$(type -P "$2")" "$folder/hello"
	printf '%s\n' "[cell]" "name = hello" "exec = hello" "${@:3}" >"$folder/hello.cell"
}

# deploy FIELDS [N...]: SetDeployment with those revisions, and more fields in JSON
deploy() {
	local n list=
	for n in "${@:2}"; do
		list+="${list:+,}{\"number\": $n, \"manifest\": \"registry/bundles/ab$n/hello.cell\"}"
	done
	cell call placer Set "{\"cell\": \"hello\", \"revisions\": [$list]${1:+, $1}}" >/dev/null
}

# spawn N: start an instance of revision N, and print its number
spawn() {
	local reply
	reply=$(cell call placer Spawn "{\"cell\": \"hello\", \"revision\": $1}") || return
	jq -r .instance <<<"$reply"
}

# prefer NODE/INSTANCE...: the resolver names these in turn
prefer() {
	local place list=
	for place; do
		list+="${list:+,}{\"node\": \"${place%/*}\", \"instance\": ${place#*/}}"
	done
	cell call placer Answer "{\"places\": [$list]}" >/dev/null
}

# resolver_fails STATUS: it answers with that number of the wire
resolver_fails() { cell call placer Answer "{\"status\": $1}" >/dev/null; }

asked() { cell call placer Asked | jq '.count // 0'; }
was_asked() { [ "$(asked)" -ge "$1" ]; }

# tally N [LINE...]: revision N counts its calls in the file marks, and has the label vN
tally() { bundle "$1" tally_cell "${@:2}" "[sandbox]" "state = yes" "env = LABEL=v$1"; }

# script_bundle N [LINE...]: revision N is the Python program of cell-host/host.bats; the lines follow [sandbox]
script_bundle() {
	local folder=$CELL_STATEDIR/registry/bundles/ab$1 from=$CELL_TOP/tests/integration/cell-host
	bundle "$1" true "language = python" "[sandbox]" "files = frames.py program.py schema" "${@:2}"
	sed -i 's|^exec = .*|exec = /usr/bin/python3 -S program.py|' "$folder/hello.cell"
	cp "$from"/{frames,program}.py "$folder"
	protoc -I "$CELL_TOP/proto" -I "$from" --include_imports -o "$folder/schema" script.proto
	chmod -R a+rX "$folder"
}

pid_of() { cell ps --json hello | jq ".instances[] | select(.instance == $1) | .pid"; }

# load_of INSTANCE FILTER: jq's result for its Ops.Load
load_of() { cell call -d -i "$1" hello cell.ops.v1.Ops/Load | jq -r "$2"; }
has_served() { [ "$(load_of "$1" '.calls[0]')" -ge "$2" ]; }

# caller_begin COMMAND...: it calls beside the test, until callers_end
caller_begin() {
	"$@" "$BATS_TEST_TMPDIR/stop" >>"$BATS_TEST_TMPDIR/answered" 3>&- &
	callers+=($!)
}

# tally_callers: three that call Tally/Add: in C one by one, in C several at once, and in Python
tally_callers() {
	caller_begin steady_caller hello cell.tally.v1.Tally/Add "" 1 2
	caller_begin steady_caller hello cell.tally.v1.Tally/Add "" 4 3
	caller_begin /usr/bin/python3 -B "$CELL_TOP/tests/lib/shed_callers.py" steady
}

# callers_end: fails if a call has failed. $answered is the number of all their calls.
callers_end() {
	local pid result=0
	touch "$BATS_TEST_TMPDIR/stop"
	for pid in "${callers[@]}"; do
		wait "$pid" || result=1
	done
	callers=()
	answered=$(awk '{ n += $1 } END { print n }' "$BATS_TEST_TMPDIR/answered" 2>/dev/null) || true
	rm -f "$BATS_TEST_TMPDIR"/{stop,answered}
	return "$result"
}

# descriptors PID...: how many they have open together
descriptors() { (cd /proc && find "${@/%//fd}" -mindepth 1 | wc -l); }
have_at_most() { [ "$(descriptors "${@:2}")" -le "$1" ]; }
