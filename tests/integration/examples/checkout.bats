#!/usr/bin/env bats
# The cost of a checkout on three servers. tests/bench/method/shop.md lists its commits.
# shellcheck disable=SC2154 # the libraries set them

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/integration/mail/smtp"
load "$CELL_TOP/tests/bench/shop/cell"

setup() {
	skip_if_sanitized
	compile_by_make
	cd "$BATS_TEST_TMPDIR" || return
}
teardown() {
	[ -z "${tracer:-}" ] || kill "$tracer"
	smtp_stop
	mesh_stop
}

die() {
	echo "$*"
	return 1
}

# buy NUMBER: one checkout, up to its receipt
buy() {
	curl -fsS --noproxy '*' "${doors[$1 % 3 + 1]}/api/checkout" -H "Authorization: Bearer $key" \
		--json "{\"customer\": \"user1\", \"id\": \"$1\", \"address\": \"Teapot Lane\",
			\"method\": \"pm_card_visa\", \"items\": [{\"product\": \"p1\", \"cents\": 450, \"pieces\": 3}]}"
	until_so 60 has_lines "$smtp/mails" "$1"
}

# n_entries PATTERN: of the logs with such a name
n_entries() { cell_counters | awk "/^entries:$1/"' { n += $2 } END { print n }'; }

# n_barriers: how often a read has asked a majority. One that a follower passes on counts twice.
n_barriers() {
	for i in 1 2 3; do mesh_on "$i" cell top --json -n 20ms consensus; done |
		jq -s '[.[].instances[].methods[] | select(.method | endswith("/Barrier")).calls] | add'
}

# writes_trace: the logs and journals are opened with O_DSYNC, so each write to them is a sync
writes_trace() {
	local cell pid pids=()
	for cell in consensus celldb stream; do
		for i in 1 2 3; do pids+=("$(mesh_on "$i" node_pids $cell)"); done
	done
	strace -f -qq -y -s 0 -o writes -e trace=pwrite64,pwritev,pwritev2 "${pids[@]/#/--attach=}" 3>&- &
	tracer=$!
	for pid in "${pids[@]}"; do until_so 30 is_traced "$pid"; done
}
is_traced() { ! grep -q '^TracerPid:[[:space:]]*0$' "/proc/$1"/task/*/status; }

@test "a checkout keeps to its entries, syncs and barriers" {
	n_customers=1 n_products=1 stock=1000
	smtp_start
	smtp=${smtp_url#*//} cell_start
	smtp_use
	read -r _ key <users
	# The lead follows the server that runs the jobs only after 512 commits.
	for n in {1..30}; do buy "$n"; done

	all=$(n_entries .) entries=$(n_entries '(celldb|stream)') barriers=$(n_barriers)
	writes_trace
	for n in {31..36}; do buy "$n"; done
	barriers=$(($(n_barriers) - barriers))
	until_so 60 prints '36 36 36 36' cell_books
	# A new file of the log is filled with zeros, 256 KiB at a time, and synced once.
	syncs=$(grep -E '/(log|raft/.*journal)\.[0-9]+>' writes | grep -vc ', 262144, [0-9]')
	entries=$(($(n_entries '(celldb|stream)') - entries)) all=$(($(n_entries .) - all))
	echo "six checkouts: $entries entries of $all, $syncs syncs, $barriers barriers"
	((entries <= 6 * 29))
	# Each server syncs an entry once. After a pause, it also saves how far the log is committed.
	((syncs > all && syncs <= 4 * all))
	((barriers <= 6 * 100))
}
