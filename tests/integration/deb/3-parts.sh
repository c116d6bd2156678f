#!/bin/sh
# Install an older version, one package after the other.
# shellcheck source=tests/integration/deb/lib.sh
. /check/lib.sh

sh /check/older.sh
apt install /check/old/cell_*.deb /check/old/libcell0_*.deb /check/old/libcellstore0_*.deb
node=$(node_pid)

says 'Hello, Ada!' cell greeter Ada
says node1 cell topology
says 'cell-postgres  postgres' cell help
says 'install the package cell-gateway' cell up
says 'install the package cell-gateway' cell doctor
refuses 'install the package cell-gateway' cell join
refuses 'install the package cellc' cell build
refuses 'install the package cell-postgres' cell run postgres

# The gateway starts and stops with its package.
for _ in 1 2; do
	apt install /check/old/cell-gateway_*.deb
	soon pid_of gateway
	gateway=$(pid_of gateway)
	apt remove cell-gateway
	[ ! -d "/proc/$gateway" ]
done
apt install /check/old/*.deb
soon pid_of gateway
[ "$(node_pid)" = "$node" ]
