# The application in shop/ on three servers: its versions, its visitors, and what must hold.
# ${live[@]} are the servers of now, as numbers of tests/lib/mesh. $version is deployed.
# shellcheck disable=SC2154 # the helpers set $home, $name and $flags

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/servers"
load "$CELL_TOP/tests/integration/site/sales"

work=$BATS_TEST_TMPDIR

# shop_build: both versions, in $work/v1 and $work/v2, on a developer's own node
shop_build() (
	local version cell
	local -A more=([billing]=${has_sales:+-DSALES sales.c} [front]=${has_sales:+-DPLACE notice.c delay.c})
	NODE_NAME=developer$$ node_start
	trap node_stop EXIT
	cell -q secret set motto <<<unused
	cp -rT "$CELL_TOP/tests/integration/site/shop" "$work/v1"
	[ -n "$has_sales" ] || sed -i '/for sales.c/,$d' "$work/v1/billing/billing.cell"
	[ -n "$has_sales" ] || sed -i '/^collab/d; /^ml /d' "$work/v1/front/front.cell"
	for version in 1 2; do
		[ $version = 1 ] || cp -rT "$work/v1" "$work/v2"
		sed -i "s/^config.page-size.*/config.page-size = ${version}00/" "$work/v$version/shop.app"
		for cell in front billing; do
			project_enter "$work/v$version/$cell" $cell
			# shellcheck disable=SC2086 # lists of words
			cellc --start $flags -DVERSION=$version -o $cell $cell.c ${more[$cell]:-} $main \
				-L"$CELL_BUILD/lib" -lcell-issue $libs
		done
	done
)

# shop_change VERSION WORD...: `cell WORD...` brings that version. On a busy machine the gate may
# take it for slower than the old one. The old one must then be whole again, before another try.
shop_change() {
	local try status
	for try in 1 2 3; do
		status=0
		at_ease env -C "$work/v$1" cell "${@:2}" || status=$?
		[[ $status == 8 && $try != 3 && ${version:-} ]] || break
		shop_check
	done
	[ $status = 0 ]
	version=$1
}

# ---- Visitors ----

# doors_list: tell the visitors where the servers are, as a load balancer would
doors_list() {
	local i
	for i in "${live[@]}"; do
		door[i]=$(mesh_on "$i" cell http address)
		echo "${door[i]}"
	done >"$work/doors.new"
	mv "$work/doors.new" "$work/doors"
}

# visit I PATH [CURL-OPTION...]: at the door of server I
visit() { curl -sSf --noproxy '*' --max-time 10 "${door[$1]}$2" "${@:3}"; }

# orders_begin: place orders at all doors, until orders_end. $work/acknowledged gets their ids.
orders_begin() {
	rm -f "$work/enough"
	orders_place 3>&- &
	visitor=$!
}
orders_place() {
	local first count doors
	until [ -e "$work/enough" ]; do
		first=$(<"$work/next") count=5
		[ ! -e "$work/waiting" ] || count=1
		echo $((first + count)) >"$work/next"
		mapfile -t doors <"$work/doors"
		curl -s --noproxy '*' --max-time 5 --fail-early --rate 20/s -X POST -o /dev/null -w '%{http_code} %{url}\n' \
			"${doors[SRANDOM % ${#doors[@]}]}/orders/[$first-$((first + count - 1))]" |
			sed -n 's,^204 .*/,,p' >>"$work/acknowledged"
		orders_pause
	done
}
orders_pause() {
	for _ in 1 2 3; do
		[[ ! -e $work/waiting || -e $work/enough ]] || sleep 0.33
	done
}
orders_end() {
	touch "$work/enough"
	[ -z "${visitor:-}" ] || wait "$visitor"
	visitor=
}
# orders_slow: only one a second comes while the story waits, until orders_rush
orders_slow() { : >"$work/waiting"; }
orders_rush() { rm -f "$work/waiting"; }
# at_ease COMMAND...: one that mostly waits. Under the full load, a fast clock would gain nothing.
at_ease() {
	[ "${speed:-1}" = 1 ] || orders_slow
	"$@" || return
	orders_rush
}
orders_count() { wc -l <"$work/acknowledged"; }
has_receipt_after() { sed -n "$(($1 + 1)),\$p" "$work/acknowledged" | grep -q '0$'; }
# orders_pass: ten more are acknowledged, and one with a receipt
orders_pass() {
	local n
	n=$(orders_count)
	until_so 60 has_lines "$work/acknowledged" $((n + 10))
	until_so 60 has_receipt_after "$n"
}

# catalog_change: give product 1 and page 1 a new $word, at one door
catalog_change() {
	word=word$((++n_words))
	visit "${live[0]}" /products/1 -X PUT --json "{\"name\": \"$word\"}"
	visit "${live[1]}" /pages/1 -X PUT --json "{\"title\": \"$word\"}"
}

# notice_add I TEXT: append to the live document, at door I
notice_add() { visit "$1" /notice --max-time 40 --json "{\"text\": \"$2\"}"; }

model_begin() {
	visit "${live[0]}" /deliveries -X POST
	model_train
}

# ---- What must hold ----

# The checks compare the orders above $checked. Each is compared after its own step and the next.
checked=0
history_advance() { checked=${checked_next:-0} checked_next=$(($(<"$work/next") - 1)); }
history_recheck() { checked=0 checked_next=0; }
# unchecked: those lines that begin with the id of such an order, sorted
unchecked() { awk "\$1 + 0 > $checked" | sort -n; }

# sql STORE STATEMENT: its rows, without a header
sql() { cell db sql --csv --store "$1" "$2" | tr -d '\r' | sed 1d; }

# same WHAT EXPECTED ACTUAL: note the difference in $work/difference
# No <(...) here: bash 5.2 may remember its pid, and then hangs on a later command with that pid.
same() {
	[ "$2" != "$3" ] || return 0
	echo "$2" >"$work/expected"
	{
		echo "$1:"
		diff "$work/expected" - <<<"$3" | head
	} >"$work/difference"
	return 1
}

orders_are_billed_once() {
	local ids once new="WHERE id > $checked ORDER BY id"
	ids=$(sql front "SELECT id FROM purchase $new") || return
	# Bash's own replacement takes quadratic time.
	once=$(awk '{ print $0 ",1" }' <<<"$ids")
	same 'acknowledged orders that are lost' '' "$(grep -vxFf <(echo "$ids") "$work/acknowledged" | unchecked)" || return
	same 'invoices' "$once" "$(sql billing "SELECT id, times FROM invoice $new")" || return
	same 'tasks' "$once" "$(sql front "SELECT id, times FROM confirmation $new")"
}

# receipts_list [AFTER]: the names in the bucket
receipts_list() {
	local page next
	page=$(cell blob list front/receipts --after "${1:-}" --json) || return
	jq -r '.objects[].name' <<<"$page"
	next=$(jq -r .next <<<"$page")
	[ -z "$next" ] || receipts_list "$next"
}

subjects_list() {
	local page=$work/mails.json next
	cell mail list --limit 2000 --after "${1:-}" --json >"$page" || return
	jq -r '.mails[].subject' "$page"
	next=$(jq -r 'select(.more).mails[-1].id' "$page")
	[ -z "$next" ] || subjects_list "$next"
}

# receipts_read ID...: a line for each. One door signs the addresses, and another serves them.
receipts_read() (
	local together=(--no-progress-meter --parallel --parallel-immediate --parallel-max 32)
	local IFS=,
	rm -rf "$work/receipts"
	mkdir "$work/receipts" && cd "$work/receipts" || return
	visit "${live[0]}" "/receipts/{$*}" "${together[@]}" -o '#1' || return
	jq -r --arg door "${door[live[2]]}" '"url = \($door)\(.text)\noutput = \(input_filename).txt"' "$@" |
		curl -sSf --noproxy '*' --max-time 10 "${together[@]}" -K - || return
	awk 1 "${@/%/.txt}"
)

# Orders up to $receipts_after have no receipt.
receipts_are_filed_and_mailed_once() {
	local ids is_due="\$1 > $receipts_after && \$1 > $checked"
	ids=$(sql front "SELECT id FROM purchase WHERE id > $checked AND id % 10 = 0 ORDER BY id" | awk "$is_due")
	[ -n "$ids" ] || return
	same 'mails' "$ids" "$(subjects_list | awk "$is_due" | sort -n)" || return
	same 'points' "$ids" "$(cell influx read sale --limit 10000 --json | jq '.points[].id' | awk "$is_due" | sort -n)" || return
	same 'names of files' "$ids" "$(receipts_list | awk "$is_due" | sort -n)" || return
	# shellcheck disable=SC2086 # numbers
	same 'files' "$ids" "$(receipts_read $ids)"
}

projections_equal_events() {
	local sums
	sums=$(sql front 'SELECT sum(cents) FROM purchase GROUP BY customer ORDER BY customer') || return
	same 'events' "$sums" "$(visit "${live[0]}" '/accounts/[1-8]' | jq -r .cents)" || return
	same 'projection' "$sums" "$(sql front 'SELECT cents FROM balance ORDER BY id')" || return
	[ -z "$has_sales" ] ||
		same 'calls near their rows' "$sums" "$(visit "${live[-1]}" '/customers/[1-8]' | jq -r .cents)" || return
	same 'sharded table' "$sums" "$(sql front 'SELECT cents FROM customer ORDER BY id')"
}

doors_agree() {
	local i
	for i in "${live[@]}"; do
		same "version, setting, user and secret at door $i" "$version ${version}00 ada $motto" \
			"$(visit "$i" /about -H "Authorization: Bearer $token" |
				jq -r '"\(.version) \(.pageSize) \(.user) \(.motto)"')" || return
		same "cache at door $i" "$word" "$(visit "$i" /products/1 | jq -r .name)" || return
		same "search at door $i" 1 "$(visit "$i" "/search?text=$word" | jq -r .id)" || return
		same "gossip table at door $i" "$word" "$(visit "$i" /pages/1 | jq -r .title)" || return
	done
}

# notice_check: each door adds to the document, and has all of $notice
notice_check() {
	local i
	for i in "${live[@]}"; do
		notice_add "$i" "$word🍵$i "
		notice+="$word🍵$i "
	done
	settles 30 notices_agree
}
notices_agree() {
	local i
	for i in "${live[@]}"; do
		same "document at door $i" "$notice" "$(visit "$i" /graphql -H "Authorization: Bearer $token" \
			--json '{"query": "{ notice { text } }"}' | jq -r .data.notice.text)" || return
	done
}

# model_check: each door predicts with a model from before the step, and a new run succeeds
model_check() {
	settles 30 delays_agree
	model_train
}
model_train() { settles 90 visit "${live[0]}" /delay -X POST --max-time 60; }
delays_agree() {
	local i
	for i in "${live[@]}"; do
		same "prediction at door $i" true "$(visit "$i" /delay | jq '.[]')" || return
	done
}

firings() { sql billing "SELECT count(*) FROM firing WHERE job = 'tick$1'"; }
has_fired() { (($(firings "$1") >= $2)); }

# schedules_watch N: the current schedule had fired N times when the step ended
schedules_watch() {
	# A run that was stored before the step may still be made up.
	until_so 60 has_fired "$version" $(($1 + 1))
	other_firings=$(firings $((3 - version)))
	own_firings=$(firings "$version")
}

only_current_schedule_fires() {
	until_so 60 has_fired "$version" $((own_firings + 2))
	[ "$(firings $((3 - version)))" = "$other_firings" ]
	[ "$(sql billing 'SELECT max(times) FROM firing')" = 1 ]
}

nothing_is_listed() {
	local i verb listed
	for i in "${live[@]}"; do
		for verb in 'app list' ps 'db tables' 'stream topics' 'stream lag' jobs search blob mail influx ml 'collab list' 'http routes'; do
			# shellcheck disable=SC2086 # words
			listed=$(mesh_on "$i" cell $verb --json) || return
			same "cell $verb on server $i" '' "$(grep -oE '"(shop|front|billing|orders)\b[^"]*"' <<<"$listed")" || return
		done
	done
}

# Asking all cells costs much CPU time, so a failed try pauses.
is_green() { cell health --mesh >"$work/difference" 2>&1 || { sleep 1 && false; }; }
has_recovered() { is_green || { cut_sales_dismiss && false; }; }
# Any node may be lost, unless a cell was scaled to 1.
redundancy_is_told() {
	local fewest status=0
	fewest=$(cell autoscaler --json | jq -e '[.deployments[].count] | min') || return
	cell health --mesh --redundancy >"$work/difference" 2>&1 || status=$?
	((status == (fewest == 1 ? 8 : 0)))
}
is_red() {
	local status=0
	cell health --mesh >"$work/difference" 2>&1 || status=$?
	[ $status = 8 ]
}

# settles SECONDS COMMAND...: as until_so, and say what differed last
settles() {
	orders_slow
	until_so "$@" 2>"$work/errors" || { cat "$work/difference"; tail -n 3 "$work/errors"; return 1; }
	orders_rush
}

books_check() {
	settles 60 orders_are_billed_once
	[ -z "${receipts_after:-}" ] || settles 60 receipts_are_filed_and_mailed_once
	[ -z "$has_sales" ] || sales_check
	settles 60 projections_equal_events
	history_advance
}

# shop_check: after a step. The visitors pause while the books are compared.
shop_check() {
	local fired
	settles 90 has_recovered
	fired=$(firings "$version")
	orders_pass
	orders_end
	catalog_change
	schedules_watch "$fired"
	books_check
	[ -z "$has_sales" ] || notice_check
	[ -z "$has_sales" ] || model_check
	settles 30 doors_agree
	orders_begin
	only_current_schedule_fires
	# A sale whose server was lost waits for its lease, so it may have ended only now.
	settles 30 cut_sales_dismiss
}
