# What the program of integration/celldb/hot_rows must do on any kind of table.
# INCREMENTS=1000 runs the full size.

# site_at_once HOW N WHERE WHERE WHERE: N likes at once, from three processes
site_at_once() {
	local i pid pids=() places=("${@:3}")

	for i in 0 1 2; do
		${places[i]} ./site "$1" $((($2 + i) / 3)) 3>&- &
		pids+=($!)
	done
	for pid in "${pids[@]}"; do wait "$pid"; done
}

# site_holds WHERE WHERE WHERE: each is the words before a command, such as "mesh_on 1"
site_holds() {
	local n=${INCREMENTS:-150}

	$1 ./site count
	site_at_once increment "$n" "$@"
	site_at_once by-hand 100 "$@"
	[ "$($2 ./site say)" = "$((n + 6)) 111" ]
	$3 ./site expire
}
