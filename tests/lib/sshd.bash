# A real sshd for a node of tests/lib/mesh, with keys and settings of its own:
#
#	sshd_start 1
#	printf '[env production]\nservers = %s\n' "${sshd_url[1]}" >>shop.app
#	cell ps --env production
#
# It listens on the node's address, and its sessions find that node. $CELL_SSH has the key, and
# reads no file of the user's. End it with sshd_stop.

load "$CELL_TOP/tests/lib/until"

# sshd_start I [SETTING...]: for node I, or again after sshd_stop
# shellcheck disable=SC2034,SC2154 # of the tests, and of tests/lib/mesh
sshd_start() {
	local i=$1 keys=$BATS_TEST_TMPDIR/ssh port=7422
	shift
	[ -x /usr/sbin/sshd ] || skip "no sshd: install openssh-server"
	[ -d "$keys" ] || sshd_keys "$keys"
	# Debian's service makes this empty folder, which root's sshd needs.
	[ "$(id -u)" -ne 0 ] || mkdir -p /run/sshd
	printf '%s\n' "$@" "ListenAddress ${ip[i]}:$port" "HostKey $keys/host" 'PidFile none' \
		"AuthorizedKeysFile $keys/user.pub" 'AuthenticationMethods publickey' 'StrictModes no' \
		'UsePAM yes' 'PermitUserRC no' 'DisableForwarding yes' 'PrintMotd no' \
		"SetEnv PATH=$PATH HOME=$keys TMPDIR=$keys CELL_RUNDIR=${home[i]}/run CELL_STATEDIR=${home[i]}/state" \
		>"$keys/sshd$i.conf"
	[ "$(id -u)" -eq 0 ] || sed -i /UsePAM/d "$keys/sshd$i.conf"
	: >"$keys/sshd$i.log"
	# shellcheck disable=SC2086 # a command, such as nsenter, or nothing
	${wired[i]:-} /usr/sbin/sshd -D -f "$keys/sshd$i.conf" -E "$keys/sshd$i.log" 3>&- &
	sshd_pids[i]=$! sshd_url[i]=ssh://${ip[i]}:$port
	until_so 20 grep -q listening "$keys/sshd$i.log"
}

sshd_keys() {
	mkdir -m 700 "$1"
	ssh-keygen -q -t ed25519 -N '' -f "$1/host"
	ssh-keygen -q -t ed25519 -N '' -f "$1/user"
	echo "story $(<"$1/host.pub")" >"$1/known"
	printf '%s\n' "IdentityFile $1/user" 'IdentitiesOnly yes' 'IdentityAgent none' 'BatchMode yes' \
		"UserKnownHostsFile $1/known" 'GlobalKnownHostsFile none' 'HostKeyAlias story' \
		'KexAlgorithms curve25519-sha256' >"$1/config"
	export CELL_SSH="ssh -F '$1/config'"
}

# sshd_stop [I...]: these, or all
sshd_stop() {
	local i
	[ $# -gt 0 ] || set -- "${!sshd_pids[@]}"
	for i; do
		kill "${sshd_pids[i]}"
		wait "${sshd_pids[i]}" || true
		unset 'sshd_pids[i]'
	done
}
