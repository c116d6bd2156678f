# Calls that go on while the packages change. A script reads lib.sh first.
# shellcheck shell=sh

cells() { for name in ledger celldb log nucleus gateway; do pid_of $name; done; }

# Ten clients add 50 rows a second each. An eleventh has the cell macro started again and
# again, which needs the libcell of its own version.
load_start() {
	rm -rf /srv/ledger /tmp/stop
	cp -R /check/ledger /srv/ledger
	(cd /srv/ledger && cell build)
	node=$(node_pid)
	before=$(cells)
	clients=
	for client in 0 1 2 3 4 5 6 7 8 9; do
		/srv/ledger/build/load $client 50 /tmp/stop >/tmp/sent-$client &
		clients="$clients $!"
	done
	/srv/ledger/build/starts macro /tmp/stop >/tmp/starts &
	clients="$clients $!"
	began=$(date +%s)
}

has_rows() { [ "$(cell db count entry)" -ge "$1" ]; }

# rows_grow: 500 more calls arrive
rows_grow() { soon has_rows $(($(cell db count entry) + 500)); }

# goes_on: the same processes run, and calls arrive
goes_on() {
	rows_grow
	[ "$(node_pid)" = "$node" ]
	[ "$(cells)" = "$before" ]
	[ ! -e /run/cell-unpacking ]
}

runs_installed() { [ "$(readlink "/proc/$node/exe")" = /usr/bin/cellcore ]; }

failed_starts() { journalctl _PID="$node" | grep -c 'ended instance=macro/.*status 1' || true; }

# load_stop: no call has failed, and each has its row
load_stop() {
	touch /tmp/stop
	for client in $clients; do
		wait "$client"
	done
	sent=$(cat /tmp/sent-? | jq -s add)
	[ "$(cell db count entry)" -eq "$sent" ]
	for client in 0 1 2 3 4 5 6 7 8 9; do
		[ "$(cell db count entry --where "client == $client")" -eq "$(cat /tmp/sent-$client)" ]
	done
	cell db verify
	echo "$sent" >/tmp/rows
	[ "$(systemctl show --value --property NRestarts cellcore.service)" -eq 0 ]

	seen "$sent calls in $(($(date +%s) - began)) s, none lost, as many rows"
	seen "$(cat /tmp/starts) starts of macro for a call, none lost; $(failed_starts) were retried"
}
