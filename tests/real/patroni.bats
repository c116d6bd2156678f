#!/usr/bin/env bats
# The bank moves to a PostgreSQL cluster under Patroni, with the settings of cell-postgres(8).
# `make check-patroni` runs this.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/etcd"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/postgres"

setup() {
	compile_setup
	has_postgres
	node_start
	etcd_start 1
	PG_USER=nobody PG_GROUP=$(id -g nobody)
	mkdir "$dir/pg"
	[ "$EUID" -ne 0 ] || chown nobody "$dir/pg"
	for cell in macro celldb postgres; do
		cell -q run $cell
	done
	project_enter "$dir/project" bank
}

teardown() {
	touch stop
	for i in "${!members[@]}"; do
		member_kill "$i"
	done
	etcd_stop
	node_stop
}

# example FIRST-WORDS: the block of cell-postgres(8) that begins so
example() {
	sed -n '/^\.Ss A cluster/,/^\.Sh/p' "$CELL_TOP/man/cell-postgres.8" |
		sed -n "/^$1/,/^\.Ed/p" | sed '$d'
}

member_start() {
	local ip
	ip=$(etcd_ip "1$1")
	cat >"$dir/pg/$1.yml" <<-YAML
		scope: bank
		name: db$1
		restapi: { listen: "$ip:8008", connect_address: "$ip:8008" }
		etcd3: { host: "${etcd_urls[1]#http://}" }
		watchdog: { mode: "off" }
		postgresql:
		  listen: $ip:5432
		  connect_address: $ip:5432
		  data_dir: $dir/pg/$1
		  bin_dir: $PG_BIN
		  pgpass: $dir/pg/$1.pass
		  parameters: { unix_socket_directories: "", shared_buffers: 16MB }
		  pg_hba: [ host all all 127.0.0.0/8 trust, host replication all 127.0.0.0/8 trust ]
		  authentication:
		    superuser: { username: bank, password: bank }
		    replication: { username: standby, password: standby }
		$(example bootstrap:)
		    ttl: 20
		    loop_wait: 2
		    retry_timeout: 8
		  initdb: [ encoding: UTF8, locale: C ]
	YAML
	(cd "$dir/pg" && pg_as sh -c 'echo $$ >"$0.pid"; exec patroni "$0.yml"' "$1") >>"$dir/db$1.log" 2>&1 3>&- &
	members[$1]=$!
}

# member_kill I: its machine dies: Patroni, the server and all its sessions
member_kill() {
	local server
	server=$(head -1 "$dir/pg/$1/postmaster.pid") || true
	kill -9 "$(<"$dir/pg/$1.pid")"
	if [ -n "$server" ] && kill -STOP "$server"; then
		# shellcheck disable=SC2046 # several
		kill -9 $(ps -o pid= --ppid "$server") "$server"
	fi
	wait "${members[$1]}" || true
	unset "members[$1]"
}

ctl() { patronictl -c "$dir/pg/1.yml" "$@"; }

# member_as ROLE: the number of the member that has it
member_as() { ctl list -f json | jq -er --arg role "$1" '.[] | select(.Role == $role) | .Member[2:]'; }

# build NAMESPACE
build() {
	sed "s/db::/$1::/g" "$CELL_TOP/tests/integration/celldb/move/bank.c" >bank.c
	# shellcheck disable=SC2086 # lists of words
	cellc $flags -o bank bank.c $libs
}

paid() { cat paid.* | wc -l; }
has_paid() { [ "$(paid)" -ge "$1" ]; }
goes_on() { until_so 120 has_paid $(($(paid) + 200)); }

@test "the bank loses nothing in a switch-over and in a kill of the primary" {
	for i in 1 2 3; do
		member_start $i
	done
	build db
	./bank open
	./bank pay 1 100 >paid.0
	until_so 120 member_as 'Sync Standby'
	example 'host = ' | sed "s/db1/$(etcd_ip 11)/; s/db2/$(etcd_ip 12)/; s/db3/$(etcd_ip 13)/" \
		>"$CELL_STATEDIR/postgres/postgres.conf"
	"$PG_BIN/createdb" -h "$(etcd_ip "1$(member_as Leader)")" -U bank bank
	build postgres
	example '\$ cell db copy' | cut -c 3- | sh -e
	for i in 1 2 3 4; do
		./bank pay "${i}000000" 999999 >paid.$i 3>&- &
		payers[i]=$!
	done
	goes_on

	first=$(member_as Leader) second=$(member_as 'Sync Standby')
	ctl switchover --force --leader "db$first" --candidate "db$second"
	until_so 120 prints "$second" member_as Leader
	goes_on

	until_so 120 member_as 'Sync Standby'
	goes_on
	member_kill "$second"
	goes_on
	[ "$(member_as Leader)" != "$second" ]

	touch stop
	for pid in "${payers[@]}"; do
		wait "$pid"
	done
	[ "$(./bank say)" = "$(paid) $(paid)" ]
	echo "# $(paid) deposits" >&3
}
