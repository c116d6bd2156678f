# Helpers for the stories that run teller.c. The cluster has three members.

load "$CELL_TOP/tests/lib/replicas"

# teller_start NODES [CONF-LINE...]: the nodes, ./teller, and its accounts
teller_start() {
	replicas_start 3 "$@"
	replicas_build "$CELL_TOP/tests/integration/celldb/replicas/teller.c"
	teller_on 1 open
	roles_find
}

# patiently_on I COMMAND...: a busy machine may leave the cluster without a majority for a
# moment. So the command runs again as long as its exit code says that this may help.
patiently_on() {
	local code
	until_so 300 has_ended_on "$@"
	cat said
	return "$code"
}
has_ended_on() {
	code=0
	mesh_on "$@" >said || code=$?
	[ "$code" -ne 4 ]
}

teller_on() { patiently_on "$1" ./teller "${@:2}"; }

# roles_find: set $leader, $follower and $third to the numbers of the members
roles_find() {
	leader=$(replicas_leader)
	follower=$((leader % 3 + 1)) third=$(((leader + 1) % 3 + 1))
}

# deposits_begin I...: a teller on each of these nodes. acked-I gets its deposits.
deposits_begin() {
	local i
	for i; do
		mesh_begin "$i" ./teller deposit $((++n_tellers * 100000000)) >>"acked-$i" 2>>"errors-$i"
		tellers+=("$begun")
	done
	deposits_await 1 "$@"
}

# deposits_await N I...: until each of these nodes has had N more answered
deposits_await() {
	local i want=()
	for i in "${@:2}"; do
		want[i]=$(($(wc -l <"acked-$i") + $1))
	done
	for i in "${@:2}"; do
		until_so 60 has_lines "acked-$i" "${want[i]}" || { tail -n 3 errors-*; return 1; }
	done
}

# deposits_end: each teller ends when its last deposit is answered
deposits_end() {
	kill "${tellers[@]}"
	mesh_await "${tellers[@]}" || { tail -n 3 errors-*; return 1; }
	tellers=()
}

# books_hold I...: each of these nodes has just the deposits that were answered, and their sums.
# The file "acked" gets them.
books_hold() {
	local i
	cut -d ' ' -f 1-3 acked-* | sort -n >acked
	awk '{ sum[$2] += $3 } END { for (i = 0; i < 8; i++) print i, sum[i] + 0 }' acked >sums
	for i; do
		teller_on "$i" deposits | diff acked -
		teller_on "$i" balances | diff sums -
	done
}

# copies_agree: all members have a sound copy, and the copies' hashes are equal
copies_agree() {
	local i
	for i in 1 2 3; do
		until_so 60 is_healthy "$i" || { mesh_on "$i" cell health; return 1; }
	done
	patiently_on 1 cell db verify
	# celldb replaces a wrong copy by itself, which must not hide the fault.
	for i in 1 2 3; do
		run -1 grep -E 'event=copy_(differs|set_aside)' "${home[i]}/state/log/celldb.log"
	done
}
is_healthy() { mesh_on "$1" cell -q health celldb >/dev/null 2>&1; }

# log_of I FIELD
log_of() {
	until_so 60 consensus_on "$1" logs --json | jq ".logs[] | select(.name == \"raft\") | .$2"
}

# has_reached I INDEX PID: the log of node I has, or the process has ended
has_reached() { [ "$(log_of "$1" committed)" -ge "$2" ] || ! kill -0 "$3" 2>/dev/null; }

# links_delay TIME: slow links leave the time to kill between two parts
links_delay() {
	mesh_around 1 delay "$1"
	mesh_between 2 3 delay "$1"
}

# figure TEXT: a measurement, for whoever reads the run's output
figure() { echo "# $*" >&3; }
