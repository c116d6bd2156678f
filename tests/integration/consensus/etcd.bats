# What only the etcd back end can meet.
# MIRROR_SEED and MIRROR_COUNT vary the comparison with our own store. HISTORIES=20 records so many.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/json"
load "$CELL_TOP/tests/lib/etcd"

BATS_TEST_TIMEOUT=$((${BATS_TEST_TIMEOUT:-120} * ${HISTORIES:-1}))

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	node_start
	started=()
}

teardown() {
	[ ${#started[@]} -eq 0 ] || kill "${started[@]}" 2>/dev/null || true
	etcd_stop
	node_stop
}

kv() { cell consensus --retry 30s --timeout 30s "$@"; }
once() { cell consensus --retry 0 --timeout 30s "$@"; }
revision() { kv --json "$@" | jq .revision; }
status_says() { kv status --json | jq -e "$1" >/dev/null; }
health_says() { [[ $(cell health consensus 2>&1) == *"$1"* ]]; }

# begin ARGUMENT...: beside the test. It does not retry: the cell has to.
begin() {
	cell consensus --retry 0 "$@" 3>&- &
	started+=($!)
}

# reconf [LINE...]: the next call starts the cell with these settings
reconf() {
	etcd_conf "$@"
	cell -q retire consensus
}

name_leader() { kv status --json | jq -r .leader | grep -o '[0-9]'; }

# leader: its number, once all three members answer
leader() {
	until_so 30 status_says '[.members[] | select(.answers)] | length == 3 and any(.leads)'
	until_so 30 name_leader
}

# certificate NAME [OPTION...]: NAME.pem and NAME.key
certificate() {
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=$1" \
		-keyout "$1.key" -out "$1.pem" "${@:2}" 2>/dev/null
	etcd_give "$1.pem" <"$1.pem"
	etcd_give "$1.key" <"$1.key"
}

@test "random transactions and their repeats get the answers of our own store" {
	etcd_start 1
	etcd_conf
	kv list
	kv_mirror . "${MIRROR_SEED:-1}" "${MIRROR_COUNT:-200}"
}

@test "a transaction deletes keys and puts some of them again" {
	etcd_start 1
	etcd_conf
	from=$(revision txn put k1 old put k2 old put k3 old put l old)
	once txn delete l put l new
	cell call consensus commit --json '{"then": [{"action": "DELETE", "key": "aw", "prefix": true},
		{"action": "PUT", "key": "azI", "previous": true}]}' |
		jq -e '(.results[0].deleted | tonumber) == 3 and (.results[1].pairs | length) == 0'
	[ "$(kv list | xargs)" = "k2 l new" ]
	[ "$(once watch --after "$from" -n 4 | cut -f2,3 | xargs)" = "put l delete k1 delete k3 put k2" ]
}

@test "answers and changes that exceed one message of etcd come whole" {
	# The watch gets a fragment of 10 MB, and then the rest.
	etcd_start 1 --max-request-bytes 10485760
	etcd_conf
	head -c 1000000 /dev/zero | tr '\0' v >large
	from=$(revision put first 1)
	for i in {a..l}; do kv put "k$i" <large; done
	[ "$(kv list k | wc -c)" -eq 12000048 ]
	[ "$(once watch -p k --after "$from" -n 12 | cut -f3)" = "$(printf 'k%s\n' {a..l})" ]
	cell call consensus commit --json '{"then": [{"action": "PUT", "key": "aw"}, {"key": "aw", "prefix": true}]}' |
		jq -e '.results[1] | .more and (.pairs | length == 5)'
	kv get k --json | json_says '.version == 1'
}

@test "a list without values has the leases, in the order of the keys" {
	etcd_start 1
	etcd_conf
	kv txn $(for i in {10..49}; do echo put "k$i" $((99 - i)); done)
	lease=$(kv grant --ttl 1m)
	kv put --lease "$lease" k45 z
	[ "$(kv list -k k)" = "$(printf 'k%s\n' {10..49})" ]
	kv list -k k --json | json_says "[.pairs[] | select(.lease == \"$lease\") | .key] == [\"k45\"]"
}

@test "without etcd a change is not done, and one that etcd may have is unknown" {
	etcd_plan 1
	etcd_conf 'timeout = 250ms'
	run -4 once put a 1
	[[ $output == *"not done"*"$(etcd_ip 1):7379"* ]]
	run -8 once status
	[[ $output == *"$(etcd_ip 1):7379"* ]]
	until_so 30 health_says "etcd at $(etcd_ip 1):7379"
	# The cell has run, and now root writes its file anew.
	rm "$CELL_STATEDIR/consensus/consensus.conf"
	reconf 'timeout = 60s'
	cell run consensus
	etcd_up 1
	kv put a 1

	head -c 30000 /dev/zero >large
	has_arrived() { ss -Htn src "$(etcd_ip 1):7379" | awk '$2 >= 30000' | grep -q .; }
	is_stopped() { ! ps -L -o stat= -p "${etcd_pids[1]}" | grep -qv T; }
	kill -STOP "${etcd_pids[1]}"
	until_so 20 is_stopped
	begin --timeout 3s put a --file large
	until_so 20 has_arrived
	etcd_kill 1
	wait "${started[0]}" || code=$?
	[ "$code" -eq 6 ]
}

@test "a killed leader and a silent one cost no call, change or lease" {
	etcd_start 3
	etcd_conf
	lease=$(kv grant --ttl 1m)
	begin watch n --after "$(revision put n 0)" -n 30 >seen
	count() { for i in $(seq "$1" "$2"); do once cas n $((i - 1)) "$i"; done; }
	count 1 10
	lost=$(leader)
	count 11 20 3>&- &
	etcd_kill "$lost"
	wait $!
	until_so 20 status_says "[.members[] | select(.answers | not) | .node] == [\"etcd$lost\"]"
	etcd_up "$lost"
	kill -STOP "${etcd_pids[$(leader)]}"
	count 21 30
	wait "${started[0]}"
	[ "$(cut -f4 seen)" = "$(seq 30)" ]
	once keep --once "$lease"
}

answers() { cat client-* | grep -cE ' -> (ok|no)'; }
has_answers() { [ "$(answers)" -ge "$1" ]; }
await_answers() { until_so 30 has_answers $(($(answers) + $1)); }

@test "histories are linearizable while leaders are killed and stopped" {
	etcd_start 3
	etcd_conf
	for number in $(seq "${HISTORIES:-1}"); do
		for i in {1..10}; do
			history_client "$i" "$number/" >"client-$i" 3>&- &
			started+=($!)
		done
		await_answers 100
		lost=$(leader)
		etcd_kill "$lost"
		await_answers 100
		etcd_up "$lost"
		lost=$(leader)
		kill -STOP "${etcd_pids[lost]}"
		await_answers 100
		kill -CONT "${etcd_pids[lost]}"
		await_answers 100
		kill "${started[@]}"
		wait "${started[@]}"
		started=()
		cat client-* >history
		linear history
	done
}

@test "without a majority changes are not done, and stale reads work" {
	etcd_start 2
	unset 'etcd_urls[2]'
	etcd_conf 'timeout = 250ms'
	kv put a 1
	etcd_kill 2
	is_refused() { run once put b 1 && [ "$status" -eq 4 ]; }
	until_so 30 is_refused
	run -4 once get a
	[ "$(kv get --stale a)" = 1 ]
	kv backup --stale file
}

@test "a learner gets no call until it is promoted" {
	etcd_start 1 --strict-reconfig-check=false
	etcd_ctl member add etcd2 --learner --peer-urls "http://$(etcd_ip 2):7380"
	etcd_plan 2 --initial-cluster-state existing
	etcd_up 2
	voter=${etcd_urls[1]}
	unset 'etcd_urls[1]'
	etcd_conf 'timeout = 250ms'
	is_refused() { run once put a 1 && [[ $status -eq 4 && $output == *"it is a learner"* ]]; }
	until_so 30 is_refused

	learner=$(etcdctl --endpoints "$voter" member list | grep etcd2 | cut -d, -f1)
	until_so 30 etcdctl --endpoints "$voter" member promote "$learner"
	kv put a 1
}

@test "TLS checks the certificates of both sides" {
	certificate ca
	certificate other
	certificate client -CA ca.pem -CAkey ca.key
	certificate server -CA ca.pem -CAkey ca.key -addext "subjectAltName=IP:$(etcd_ip 1)"
	etcd_scheme=https etcd_start 2 --cert-file server.pem --key-file server.key \
		--trusted-ca-file ca.pem --client-cert-auth
	identity=('cert-file = client.pem' 'key-file = client.key')
	etcd_conf 'ca-file = ca.pem' "${identity[@]}"
	head -c 1000000 /dev/urandom >large
	kv put a <large
	kv get a | cmp - large

	reconf 'ca-file = other.pem' "${identity[@]}"
	run -5 kv get a
	[[ $output == *ca-file* ]]
	reconf 'ca-file = ca.pem'
	run -5 kv get a
	[[ $output == *cert-file* ]]
	# The certificate does not name the second member.
	unset 'etcd_urls[1]'
	reconf 'ca-file = ca.pem' "${identity[@]}"
	run -5 kv get a
}

@test "a user needs the password and the prefix, and logs in again by itself" {
	etcd_start 1
	etcd_ctl user add root:root
	etcd_ctl user add cell:s3cret
	etcd_ctl role add cell
	etcd_ctl role grant-permission cell --prefix readwrite /cell/
	etcd_ctl user grant-role cell cell
	etcd_ctl auth enable
	etcd_conf 'user = cell' 'password = s3cret'
	from=$(revision put --lease "$(kv grant --ttl 1m)" a 1)
	# This ends all of the user's tokens.
	etcd_ctl --user root:root user passwd cell --interactive=false <<<s3cret
	once put a 2
	once watch a --after "$from" -n 1
	kv backup file
	kv restore --replace file
	# Since etcd 3.7 only root may compact.
	run once compact "$(revision put a 3)"
	if [ "$status" -ne 0 ]; then
		[[ $status -eq 5 && $output =~ etcdctl\ --user\ root\ compact\ ([0-9]+) ]]
		etcd_ctl --user root:root compact "${BASH_REMATCH[1]}"
	fi
	run ! etcd_ctl --user root:root get a --rev 2
	[[ $output == *compacted* ]]

	reconf 'user = cell' 'password-secret = etcd'
	run -5 kv put a 3
	[[ $output == *"run: cell secret set etcd --cell consensus"* ]]
	cell secret set etcd --cell consensus <<<s3cret
	until_so 30 kv put a 3

	reconf 'user = cell' 'password = s3cret' 'prefix = /other/'
	run -5 kv put a 3
	[[ $output == */other/* ]]
	reconf
	run -5 kv put a 3
	[[ $output == *"set user and password"* ]]
	reconf 'user = cell' 'password = s3cret!'
	run -5 kv put a 3
	[[ $output == *"not done"*"wrong user or password"* ]]
	run ! grep s3cret "$dir/log"
}

@test "a full etcd refuses puts, takes deletes, and goes on when it has room" {
	etcd_start 1 --quota-backend-bytes 2000000
	etcd_conf
	head -c 500000 /dev/zero >large
	id=$(cat /proc/sys/kernel/random/uuid)
	first=$(revision put --request "$id" a 1)
	for ((i = 0; i < 1000; i++)); do
		kv put "k$i" <large || break
	done
	run -3 kv get "k$i"
	run ! kv txn if value a eq 0 get a 'else' put b 1
	[[ $output == *"not done"*"etcdctl alarm"* ]]
	status_says '.trouble | test("NOSPACE")'
	[ "$(revision put --request "$id" a 1)" -eq "$first" ]
	etcd_ctl compact --physical "$(revision delete --prefix k)"
	etcd_ctl defrag
	etcd_ctl alarm disarm
	kv put b 1
}

@test "an etcd that is exhausted without an alarm does not count as full" {
	# It has one status for a full store, too many requests, and too long a request.
	etcd_start 1 --max-request-bytes 10000
	etcd_conf 'timeout = 500ms'
	kv put a 1
	head -c 1000000 /dev/zero >large
	run -4 once put a <large
	[[ $output == *"not done"* && $output != *alarm* ]]
}

@test "the cell leaves other programs' keys and leases alone" {
	etcd_start 1
	etcd_conf
	theirs=$(etcd_ctl lease grant 600 | cut -d' ' -f2)
	etcd_ctl put --lease "$theirs" /cell0 theirs
	kv put a 1
	kv leases --json | json_says '.leases == []'
	run -3 cell call consensus revoke "{\"lease\": \"$((16#$theirs))\"}"
	run -7 cell call consensus grant "{\"lease\": \"$((16#$theirs))\", \"ttl_ms\": 1000}"
	kv delete --prefix --force ''
	[ "$(etcd_ctl get /cell0 --print-value-only)" = theirs ]

	# It also copes if they end the lease of its receipts.
	for lease in $(etcd_ctl lease list | sed 1d); do etcd_ctl lease revoke "$lease"; done
	once put a 2
}

@test "named logs and changes of members are refused, with the reason" {
	etcd_plan 1
	etcd_conf
	run ! cell call consensus open '{"name": "a"}'
	[[ $output == *"backend = raft"* ]]
	run ! kv transfer
	[[ $output == *etcdctl* ]]
}

@test "addresses of two clusters are refused" {
	etcd_plan 2
	for i in 1 2; do etcd_peers=etcd$i=http://$(etcd_ip $i):7380 etcd_up $i; done
	etcd_conf
	until_so 30 status_says '.trouble // "" | test("is of cluster")'
	run -5 once put a 1
}

@test "two clusters with one id are refused, also when the first is gone" {
	# The id follows from the peer URLs that the members advertise.
	etcd_plan 2 --name default --initial-cluster default=http://localhost:2380 \
		--initial-advertise-peer-urls http://localhost:2380
	etcd_up 1
	etcd_conf
	kv put --if-absent owner ada
	first=$(kv status --json | jq .cluster)
	etcd_up 2
	until_so 30 health_says 'is of another cluster than'
	run -5 once put a 1
	etcd_kill 1
	until_so 30 health_says 'is another cluster'
	run -1 once put --if-absent owner bob
	[[ $output == *"not done"* ]]

	# A node that knows only the second one shows another cluster.
	cell -q retire consensus
	rm "$CELL_STATEDIR/consensus/etcd.seen"
	kv list
	status_says ".cluster != $first and .cluster[:16] == ${first}[:16]"
}

@test "a wiped etcd ends watches and refuses calls, until a backup is restored" {
	etcd_start 1
	etcd_conf
	kv put a old
	kv backup file
	last=$(revision put a new)
	begin watch a >seen 2>note
	until_so 20 grep -q 'after revision' note
	etcd_kill 1
	rm -r "$etcd_dir/1"
	etcd_up 1
	wait "${started[0]}" || code=$?
	[[ $code -eq 1 && ! -s seen && $(<note) == *wiped* ]]
	run -1 once get a
	run -8 once status
	health_says wiped

	kv restore file
	[ "$(once get a)" = old ]
	[ "$(revision put b 1)" -gt "$last" ]
	cell health consensus
	# Deleting the keys is a wipe, too. It does not wait for a probe to be noticed.
	etcd_ctl del --prefix /cell/
	run -1 once put --if-absent a again
	[[ $output == *wiped* ]]
}

@test "an etcd that went back while the cell was down is refused by all nodes, until it is accepted" {
	etcd_start 1
	etcd_conf
	old=$(revision put a old)
	kv lock --ttl 1h job sh -c 'echo $CELL_LOCK_FENCE >fence; etcdctl --endpoints "$0" snapshot save snapshot' "${etcd_urls[1]}"
	last=$(revision put a new)
	node_kill consensus
	cell -q disable consensus
	etcd_kill 1
	rm -r "$etcd_dir/1"
	etcdctl snapshot restore snapshot --data-dir "$etcd_dir/1" --name etcd1 --initial-cluster "$etcd_peers" \
		--initial-advertise-peer-urls "${etcd_peers#*=}"
	etcd_up 1
	# Another program drives etcd's revision beyond what the cell has seen.
	for i in $(seq "$last"); do etcd_ctl put theirs "$i"; done
	cell -q enable consensus
	run -1 kv put --if-revision "$old" a stale
	[[ $output == *"not done"*"lost changes"* ]]

	# A node that has seen nothing is told by the first.
	cell -q retire consensus
	rm "$CELL_STATEDIR/consensus/etcd.seen"
	run -1 kv get a
	health_says 'lost changes'
	step=$(cell health consensus | grep -o '`.*`' | tr -d '`')
	sh -c "$step"
	[ "$(once get a)" = old ]
	run -7 once put --if-revision "$old" a stale
	run -1 once watch a --after "$last"
	run -7 once txn if locked "$(<fence)" 'then' put a stale
	once lock --wait 0 job true
}

@test "a backup moves our own store to etcd, and fencing tokens keep growing" {
	cell -q run consensus
	until_so 30 kv status
	lease=$(kv grant --ttl 10m)
	for key in q/b q/c q/a; do kv put --lease "$lease" $key 1; done
	for i in {1..20}; do kv put plain "$i"; done
	kv lock --ttl 1h job cell consensus backup file
	for i in {1..20}; do kv put plain later; done
	token=$(revision put plain last)

	etcd_start 1
	reconf
	kv restore file
	kv list q/ --json | json_says ".pairs | all(.created > $token) and
		(sort_by(.created) | map(.key)) == [\"q/b\", \"q/c\", \"q/a\"]"
	kv keep --once "$lease"
	kv lock --wait 0 job true
	reconf
	run -7 kv put --if-revision "$token" plain stale
	kv put --if-revision "$(kv get plain --json | jq .modified)" plain fresh
	run -1 kv watch plain --after "$token"

	begin watch plain >seen 2>note
	until_so 20 grep -q 'after revision' note
	kv restore --replace file
	wait "${started[0]}" || code=$?
	[[ $code -eq 1 && ! -s seen ]]
	[ "$(etcd_ctl get --prefix --keys-only /cell/ | grep -c plain)" -eq 1 ]
}

# refused: consensus does not start. The node tries no restart while we change the settings.
refused() {
	cell -q enable consensus
	run ! cell run consensus
	cell -q disable consensus
}

@test "a mistake in the settings stops the cell, and is named" {
	etcd_scheme=https etcd_plan 1
	etcd_conf 'prefx = /a/'
	refused
	[[ $output == *"consensus.conf:3:1: "*"did you mean 'prefix'"* ]]
	etcd_conf 'ca-file = missing.pem'
	refused
	[[ $output == *"ca-file 'missing.pem'"* ]]
	etcd_conf 'user = a' 'password = b'
	chmod 644 "$CELL_STATEDIR/consensus/consensus.conf"
	refused
	[[ $output == *"chmod 600"* ]]
}
