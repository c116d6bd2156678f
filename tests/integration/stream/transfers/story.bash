# Transfers go from one program's transactions to another's, while everything is killed. It is
# the same story on each log.
# shellcheck disable=SC2154 # variables of tests/lib

load "$CELL_TOP/tests/lib/replicas"
load "$CELL_TOP/tests/lib/brokers"

: "${TRANSFERS:=2100}" "${KILLS:=5}"
# Each start of Kafka costs more than twenty other kills.
: "${KAFKA_KILLS:=2}"
PATIENCE=240

setup() {
	compile_setup
	cd "$BATS_TEST_TMPDIR" || return
}
teardown() {
	[ -n "${BATS_TEST_COMPLETED:-}" ] || {
		timeout 10 cell health || true
		timeout 10 cell stream lag || true
		timeout 10 cell logs stream -n 20 2>/dev/null || tail -n 20 "$CELL_RUNDIR"/log/stream*
	}
	server_stop
	if [ -n "${cores[1]:-}" ]; then mesh_stop; else node_stop; fi
}

# programs_run [MORE-ARGUMENTS-OF-THE-TOPIC]
programs_run() {
	local program
	for program in payer payee; do
		(
			project_enter "$program" "$program"
			cp "$CELL_TOP/tests/integration/stream/transfers/"{$program.c,transfer.h} .
			sed -i "s/key = account/&${1:+, $1}/" transfer.h
			printf '[cell]\nexec = %s\n[uses]\ncelldb = app macro\nstream = app macro\n' $program >$program.cell
			# shellcheck disable=SC2086,SC2154 # lists of words, from compile_setup
			cellc --start $flags -o $program $program.c $main -L"$CELL_BUILD/lib" $libs
		)
		cell -q run "$PWD/$program"
	done
}

pay_once() { cell call -t ${PATIENCE}s payer pay "{\"transfers\": $1}" >/dev/null 2>>errors; }
pay() { until_so $PATIENCE pay_once "$1" || { tail -n 3 errors; return 1; }; }
await_once() { cell call -t 20s payee await "{\"transfers\": $1}" >booked 2>>errors; }
await() { until_so $PATIENCE await_once "$1" || { tail -n 3 errors; return 1; }; }

# Of Raft, the server is the member that leads.
victim_find() {
	case $1:$log in
	server:raft)
		member=$(until_so 60 raft_leader)
		pids=$(until_so 60 replicas_pids "$member" consensus)
		;;
	server:*) pids=$(<"$server_home/pid") ;;
	*) pids=$(until_so 60 pids_of "$1") ;;
	esac
}
pids_of() { node_pids "$1" | grep .; }
raft_leader() {
	[[ $(cell consensus logs --json | jq -r '.logs[] | select(.owner == "stream") | .leader') =~ ^node([0-9]+)- ]] ||
		return
	echo "${BASH_REMATCH[1]}"
}

# `cell run` spares the test the node's growing pauses.
victim_revive() {
	case $1:$log in
	server:raft) replicas_revive "$member" consensus ;;
	server:*)
		until_so 60 server_is_gone
		server_run
		;;
	payer:* | payee:*) cell -q run "$PWD/$1" 2>/dev/null || true ;;
	*) cell -q run "$1" 2>/dev/null || true ;;
	esac
}

# round VICTIM: pay the next step, and kill VICTIM while the first of those are booked
round() {
	local payment
	victim_find "$1"
	pay $((paid + step)) 3>&- &
	payment=$!
	await $((paid + 1 + RANDOM % (step / 8 + 1)))
	# shellcheck disable=SC2086 # several
	kill -9 $pids
	until_so 60 mesh_are_gone "$pids"
	victim_revive "$1"
	wait "$payment"
	paid=$((paid + step))
}

# rounds FIRST LAST
rounds() {
	local n victim
	for ((n = $1; n <= $2; n++)); do
		victim=${victims[n % ${#victims[@]}]}
		[ "$victim:$log" != server:kafka ] || ((kafka_kills++ < KAFKA_KILLS)) || victim=kafka
		round "$victim"
	done
}

# A backup in the middle of delivery. All that follows it is lost with the node. A server is not
# in the backup, so there the payer commits nothing later.
node_lose() {
	local later=$((paid + 2 * step)) payment
	[ -z "${server_kind:-}" ] || pay $later
	pay $later 3>&- &
	payment=$!
	cell -q backup "$PWD/node.tar"
	wait "$payment"
	await $later
	[ -n "${server_kind:-}" ] || await_more
	if [ "$log" = raft ]; then
		mesh_stop
		cores=()
	else
		node_stop
	fi
	node_folder restored
	mkdir -m 700 "$CELL_RUNDIR"
	if [ "$log" = raft ]; then
		# The cluster is lost, too. A node in no mesh founds a new one.
		cell -q restore node.tar
		node_run
		consensus_start_alone
	else
		cell -q restore --same-node node.tar
		node_run
	fi
	pay $later
	paid=$later
}
await_more() {
	pay $((later + 50))
	await $((later + 50))
}

is_settled() { [ "$(cell stream lag --json | jq -c '[.groups[] | .lag, .dead, .lost]')" = '[0,0,0]' ]; }
books_hold() {
	await "$1"
	until_so $PATIENCE is_settled
	awk -v n="$1" 'BEGIN {
		for (i = 0; i < n; i++) { count[i % 61]++; cents[i % 61] += 1 + i % 97 }
		print "id,count,balance,faults"
		for (i = 0; i < 61; i++) print i "," count[i] "," cents[i] ",0"
	}' >wanted
	cell db sql 'SELECT id, count, balance, faults FROM account ORDER BY id' --csv | tr -d '\r' | diff wanted -
}

# story LOG VICTIM...
story() {
	log=$1 victims=("${@:2}") paid=100 kafka_kills=0
	step=$(((TRANSFERS - paid - 50) / (KILLS + 2)))
	pay $paid
	rounds 0 $((KILLS - 1))
	books_hold "$paid"
	node_lose
	pay "$TRANSFERS"
	books_hold "$TRANSFERS"
	until_so $PATIENCE cell -q health
}

embedded_holds() {
	node_start
	programs_run
	story embedded payer payee celldb stream
}

server_holds() {
	server_start "$1" "$PWD/server"
	node_start
	server_use
	programs_run
	story "$1" payer payee server celldb stream "$1"
}

raft_holds() {
	replicas_start 3 3
	export CELL_RUNDIR=${home[1]}/run CELL_STATEDIR=${home[1]}/state
	programs_run 'replicate = "raft"'
	story raft payer payee server celldb stream
}
