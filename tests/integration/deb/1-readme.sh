#!/bin/sh
# Install as the README says, and type its calls.
# shellcheck source=tests/integration/deb/lib.sh
. /check/lib.sh

useradd --create-home --shell /bin/sh ada
echo 'ada ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/ada
as_ada 'mkdir build && cp -R /check/new build/deb'

# The lines after `make deb`, as they stand there.
sed -n '/^    .*make deb /,/^$/p' /check/README.md | sed 1d >/tmp/readme
says 'ada has 5' as_ada '. /tmp/readme'
has 'Hello, Ada!'
says '1 to 10' as_ada 'cell autoscaler'
as_ada 'cell forget bank'
says 'ok: the service, as a cell' as_ada 'cd bank && cell test'
as_ada 'cell new hello && cd hello && make && cell run . && cell describe hello'
as_ada 'cell down'

systemctl is-enabled cellcore.service
[ "$(stat -c %U "/proc/$(pid_of greeter)")" = _cell ]

# The calls that the README shows for a mesh, on this one node. Two of them have no end.
sed -n '/^    export PATH=/,/^$/p' /check/README.md |
	sed '/export PATH\|make stop-mesh/d; s/node3/node1/
		s/cell \(spy [a-z]*\|dashboard\)/timeout 1 & || [ $? = 124 ]/' >/tmp/readme
says 'Hello, Ada!' sh -ex /tmp/readme
says fast cell consensus get mode
says my-value cell dht get my-key
cell doctor
says 'replace the running cellcore' cell help

# A manifest in /etc/cell adds a cell, or overrides a packaged one.
sed 's,^exec = .*,exec = /usr/lib/cell/cells/greeter/greeter,' \
	/usr/lib/cell/cells/greeter/greeter.cell >/etc/cell/greeter.cell
systemctl reload cellcore.service
soon says /etc/cell/greeter.cell cell ps --all --json greeter
rm /etc/cell/greeter.cell

# systemd restarts a node that crashed, but not one that was told to stop.
crashed=$(node_pid)
kill -9 "$crashed"
soon says 'Hello, Ada!' cell greeter Ada
[ "$(node_pid)" != "$crashed" ]
cell down
soon refuses inactive systemctl is-active cellcore.service

# With the socket unit, the first call starts the node.
systemctl start cellcore.socket
says 'Hello, Ada!' cell greeter Ada
cell upgrade
systemctl is-active cellcore.service
