#!/usr/bin/env bats
# Both versions of cgroups, as Debian's kernel and systemd set them up.
# shellcheck disable=SC2016 # the guest expands them

load "$CELL_TOP/tests/real/oci/guest"

setup_file() { guest_make; }
teardown() { guest_stop; }

# mend_of WHAT: doctor's advice to ada
mend_of() { as ada 'cell doctor --json' | jq -r ".findings[] | select(.what == \"$1\").mend // empty"; }

# manifest_put USER PERCENT: the greeter as slow.cell, with that limit
manifest_put() {
	printf '[cell]\nname = slow\nexec = /usr/lib/cell/cells/greeter/greeter\n[limits]\ncpu = %s\n' "$2" |
		as "$1" 'cat >slow.cell'
}

@test "doctor's advice limits the CPU of a user's cells, and the node outlasts the logout" {
	guest_start
	[ "$(mend_of logout)" = 'sudo loginctl enable-linger $USER' ]
	as ada "$(mend_of cgroups)"
	manifest_put ada 50
	as ada 'cell run ./slow.cell'
	# systemd ends a user's processes 10 s after the last logout.
	until_so 120 as root '[ -z "$(loginctl show-user ada --property Sessions --value)" ]'
	sleep 20
	[ "$(as root 'find /sys/fs/cgroup -path "*/slow-*/cpu.max" -exec cat {} +')" = '50000 100000' ]
	as ada 'cell greeter Ada'
	[ -z "$(mend_of cgroups)$(mend_of logout)" ]
}

@test "with version 1 a limit holds, and an instance gets as much CPU as a process beside it" {
	guest_start systemd.unified_cgroup_hierarchy=0
	as root 'cat >/usr/bin/probe && chmod +x /usr/bin/probe' <"$CELL_BUILD/tests/bin/sandbox_probe"
	spin='--program /usr/bin/probe slow.cell -- spin 20000 2>&1'
	manifest_put root 20
	[ "$(as root "cell-sandbox --node limited $spin")" -lt 10000 ]

	# The guest has one CPU. Each gets a quarter; a shared weight would leave a cell a sixth.
	manifest_put root 100
	mapfile -t used < <(as root "for node in a b c; do cell-sandbox --node \$node $spin & done
		setsid -w probe spin 20000 >plain; wait; cat plain")
	echo "ms of three cells, and of the process: ${used[*]}"
	[ "${#used[@]}" -eq 4 ]
	[ $((used[0] + used[1] + used[2])) -gt $((2 * used[3])) ]
}
