# More steps for steps.bash: faults of the network, of processes, of clocks and of disks.
# The cuts need $mesh_apart, and the clock needs $speed.
# shellcheck disable=SC2154,SC2034 # the helpers share variables

# The longest leases, those of jobs, mail and payments, last 30 s.
lease_s=30

# fault_lasts [NAME]: health and an alert must tell, and orders must pass. NAME is that of the
# fault, unless the victim is lost. One fault in four outlasts all leases.
fault_lasts() {
	settles 60 is_red
	alert_await "${1:-node/${name[victim]}}"
	orders_pass
	((RANDOM % 4 == 0)) || return 0
	orders_slow
	sleep $lease_s
	orders_rush
}

# way_tell ORDER FROM TO: cut or heal the packets from one server to another
way_tell() {
	cell chaos --tell "${proxy[$3]}" "$1" in "${ip[$2]}"
	cell chaos --tell "${proxy[$2]}" "$1" out "${ip[$3]}"
}

# The victim hears nobody, but the others hear it.
step_deaf() {
	local i
	for i in "${others[@]}"; do way_tell cut "$i" "$victim"; done
	fault_lasts
	for i in "${others[@]}"; do way_tell heal "$i" "$victim"; done
}

# The victim hears the others, but nobody hears it.
step_mute() {
	local i
	for i in "${others[@]}"; do way_tell cut "$victim" "$i"; done
	fault_lasts
	for i in "${others[@]}"; do way_tell heal "$victim" "$i"; done
}

step_freeze() {
	machines_freeze "$victim"
	fault_lasts
	machines_thaw
}

# All instances of billing get messages, and die before they have handled them.
step_crash() {
	local i
	frozen=$(for i in "${live[@]}"; do mesh_on "$i" node_pids billing; done)
	[ -n "$frozen" ]
	frozen_signal STOP
	orders_pass
	frozen_signal KILL
	frozen=
}

# billing crashes again and again on one server, and is healthy for six rounds in between.
step_crashloop() {
	local i
	for i in "${live[@]}"; do
		[ -z "$(mesh_on "$i" node_pids billing)" ] || victim=$i
	done
	orders_slow
	for _ in 1 2 3; do
		until_so 60 mesh_on "$victim" node_kill billing
		rounds_pass 6
	done
	orders_rush
	alert_await cell/billing
}

step_clock() {
	mesh_on "$victim" clock_set +8h
	fault_lasts check/clocks
	mesh_on "$victim" clock_set +0
}

step_power() {
	machines_power_off "$victim"
	fault_lasts
	machines_power_on "$victim"
	servers_at "${others[0]}"
}

step_blackout() {
	orders_pass
	machines_power_off "${live[@]}"
	machines_power_on "${live[@]}"
}

victim_marks() { cksum <"${home[victim]}/state/gateway/history"; }
victim_has_new_mark() { [ "$(victim_marks)" != "$1" ]; }
victim_tells_older_state() { [[ $(mesh_on "$victim" cell health gateway 2>&1) == *'dismiss older-state'* ]]; }

# The victim comes back with a disk that lacks orders which it has acknowledged.
step_snapshot() {
	machine_snapshot "$victim" "$images/snapshot"
	orders_pass
	# The gateway tells each mark before it stores the next. The others then notice the old disk.
	for _ in 1 2; do until_so 60 victim_has_new_mark "$(victim_marks)"; done
	machines_power_off "$victim"
	mv "$images/snapshot" "$images/$victim"
	fault_lasts
	machines_power_on "$victim"
	servers_at "${others[0]}"
	until_so 60 victim_tells_older_state
	mesh_on "$victim" cell gateway dismiss older-state
}
