# Stories with the tag "languages" run again for each language, which is in $TEST_VARIANT.

# greeter_choose: make the node of $CELL_RUNDIR use that language's greeter; call before it starts
greeter_choose() {
	local folder=tests/clients/${TEST_VARIANT:-}
	[ "${TEST_VARIANT:-etcd}" != etcd ] || return 0
	[ "$TEST_VARIANT" != "${engine:-}" ] || return 0
	# Without it the node would fall back to the greeter in C.
	[ -e "$CELL_BUILD/$folder/greeter.cell" ] || { echo "$folder/greeter.cell is not built"; return 1; }
	[ -e "$CELL_RUNDIR/node.conf" ] || cell -q init
	sed -i "/^\[node\]/a cells = $CELL_BUILD/$folder:$CELL_BUILD/cells" "$CELL_RUNDIR/node.conf"
}
