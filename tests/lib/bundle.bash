# For stories about bundles, on the nodes of mesh.bash.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"

# app_new: a cell hello in the folder $app
app_new() {
	app=$BATS_TEST_TMPDIR/app
	mkdir -p "$app/data"
	cp "$CELL_BUILD/cells/greeter/greeter" "$app/hello"
	printf '[cell]\n[uses]\ncelldb = app ops\n[sandbox]\nfiles = data\n' >"$app/hello.cell"
	echo one >"$app/data/one"
}

# pack [I]: store $app on node I; its hash is in $hash
pack() { hash=$(mesh_on "${1:-1}" cell registry bundle "$app"); }

# stored I [PART]: the folder of $hash on node I
stored() { echo "${home[$1]}/state/registry/${2:-bundles}/${hash#sha256:}"; }

# fetch I J...: node I fetches $hash from those nodes
fetch() {
	local i=$1 j nodes=
	shift
	for j; do
		nodes+="${nodes:+,}\"${name[j]}\""
	done
	mesh_on "$i" cell call registry fetch "{\"hash\": \"$hash\", \"nodes\": [$nodes]}"
}

# damage I FILE OFFSET: change a byte of FILE in node I's copy
damage() { printf X | dd of="$(stored "$1")/$2" bs=1 seek="$3" conv=notrunc status=none; }

# refuses STATUS TEXT COMMAND...: it exits with STATUS, and says TEXT
refuses() {
	run "${@:3}"
	echo "$status: $output"
	[ "$status" -eq "$1" ] || return
	[[ $output == *"$2"* ]]
}
