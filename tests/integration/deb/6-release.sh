#!/bin/sh
# Upgrade from the packages of the last release, under load.
# shellcheck source=tests/integration/deb/lib.sh
. /check/lib.sh
# shellcheck source=tests/integration/deb/load.sh
. /check/load.sh

# The release starts with no data, and builds the programs.
release_start() {
	# shellcheck disable=SC2086 # words
	dpkg --purge $packages
	rm -rf /etc/cell /var/lib/cell
	apt install /check/release/*.deb
	soon pid_of gateway
	load_start
	goes_on
}

release_start
says 'goes on with cellcore' apt install /check/new/*.deb
# shellcheck disable=SC2086 # words
[ "$(dpkg-query -W -f '${Version}\n' $packages | sort -u)" = \
	"$(dpkg-deb --field /check/new/cell_*.deb Version)" ]
runs_installed
goes_on

# The new programs take over the data, and the new cellcore starts the user's old program.
for name in celldb ledger log nucleus gateway; do
	old=$(pid_of $name)
	cell retire $name
	rows_grow
	[ ! -d "/proc/$old" ]
done
load_stop

# Without a takeover, the cellcore of the release starts the new cells.
release_start
printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d
chmod +x /usr/sbin/policy-rc.d
says 'policy-rc.d forbids the upgrade' apt install /check/new/*.deb
rm /usr/sbin/policy-rc.d
kill -HUP "$node"
goes_on
cell retire celldb
rows_grow
says 'Hello, Ada!' cell greeter Ada
cell upgrade
runs_installed
rows_grow
load_stop
