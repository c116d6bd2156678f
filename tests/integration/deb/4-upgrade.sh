#!/bin/sh
# Upgrade and downgrade under load.
# shellcheck source=tests/integration/deb/lib.sh
. /check/lib.sh
# shellcheck source=tests/integration/deb/load.sh
. /check/load.sh

has_failed_starts() { [ "$(failed_starts)" -ge "$1" ]; }

load_start
goes_on
says "goes on with cellcore $(dpkg-deb --field /check/new/cell_*.deb Version | cut -d+ -f1)" \
	apt install /check/new/*.deb
runs_installed
goes_on

says 'goes on with cellcore 0.0.0' apt install --allow-downgrades /check/old/*.deb
runs_installed
goes_on

# Only the library is new for a while: macro cannot start, and its caller waits.
# Then the new cellcore cannot read node.conf, so the old one stays.
echo 'lgo = log' >>/etc/cell/node.conf
retried=$(failed_starts)
dpkg --unpack /check/new/libcell0_*.deb
soon has_failed_starts $((retried + 2))
says 'the old node' dpkg --install /check/new/cell_*.deb /check/new/cell[!_]*.deb /check/new/lib*.deb
has "unknown key 'lgo'"
[ "$(readlink "/proc/$node/exe")" != /usr/bin/cellcore ]
goes_on
sed -i '$d' /etc/cell/node.conf
cell upgrade
runs_installed

printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d
chmod +x /usr/sbin/policy-rc.d
says 'policy-rc.d forbids the upgrade' apt install --reinstall /check/new/cell_*.deb
rm /usr/sbin/policy-rc.d
goes_on

load_stop
