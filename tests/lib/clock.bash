# A wrong wall clock for cells of one node. Load mesh.bash first.
# shellcheck disable=SC2154 # mesh.bash sets them

# clock_fake I CELL...: restart node I without a sandbox; these cells then follow clock_set
clock_fake() {
	local cell run=${home[$1]}/run
	clock_link=${home[$1]}/clock
	clock_set +0
	cc -shared -fPIC -o "$clock_link.so" "$CELL_TOP/tests/lib/clock/shift.c"
	mesh_down "$1"
	for cell in "${@:2}"; do
		mkdir "$run/$cell.cell.d"
		cat >"$run/$cell.cell.d/clock.conf" <<-EOF
			[cell]
			exec = /usr/bin/env LD_PRELOAD=$clock_link.so $CELL_BUILD/cells/$cell/$cell
			[sandbox]
			env = CLOCK_LINK=$clock_link ASAN_OPTIONS=verify_asan_link_order=0
		EOF
	done
	echo 'sandbox = none' >>"$run/node.conf"
	mesh_again "$1"
	mesh_wait ${#home[@]}
}

# clock_set HOURS: such as +8h
clock_set() {
	ln -s -- "$1" "$clock_link.new"
	mv "$clock_link.new" "$clock_link"
}
