# What the owners of the shop do, and what happens to them. A function step_NAME is one step.
# shellcheck disable=SC2154,SC2034 # the helpers share variables

load "$CELL_TOP/tests/integration/site/shop"
load "$CELL_TOP/tests/integration/site/machines"
load "$CELL_TOP/tests/integration/site/bad_days"
load "$CELL_TOP/tests/integration/site/alerts"
load "$CELL_TOP/tests/lib/clock"

# site_new: three empty machines become the servers
site_new() {
	local first=$((newest + 1)) i
	live=("$first" $((first + 1)) $((first + 2)))
	for i in "${live[@]}"; do
		machine_new
		if [ "$i" = "$first" ]; then cell -q init --server "${ip[i]}"; else servers_join "$i" "$first"; fi
	done
	servers_at "$first"
	until_so 60 servers_vote "$first" 3
}

# site_open: with $speed, the servers get the clock of tests/lib/clock
site_open() {
	compile_setup
	! has_sanitizer || flags+=" $(grep -o -- '-f[no-]*sanitize[^ ]*' "$CELL_BUILD/flags" | xargs)"
	shop_build
	[ -z "${speed:-}" ] || clock_start "$speed"
	site_new
	motto=motto0
	cell secret set motto --cell front <<<$motto
	cell mail server --mailbox
	[ -z "$has_sales" ] || sales_open
	shop_change 1 deploy
	receipts_after=0
	alerts_open
	visitors_begin
}

visitors_begin() {
	doors_list
	token=$(visit "${live[0]}" /users --json '{"text": "ada"}' | jq -r .text)
	[ -e "$work/next" ] || echo 1 >"$work/next"
	[ -z "$has_sales" ] || sales_begin
	[ -z "$has_sales" ] || model_begin
	notice=
	history_recheck
	: >"$work/acknowledged"
	orders_begin
}

site_close() {
	machines_thaw
	orders_end
	[ -n "${BATS_TEST_COMPLETED:-}${BATS_TEST_SKIPPED:-}" ] || site_keep
	smtp_stop
	webhook_stop
	mesh_stop
	clock_stop
	machines_unmount
}

# site_keep: show what is wrong, and save the logs, the servers' folders and the visitors' files
site_keep() {
	local kept i
	mkdir -p "$CELL_BUILD/failed"
	kept=$(mktemp -d "$CELL_BUILD/failed/site.XXXXXX")
	for i in "${!cores[@]}"; do
		echo "--- server $i"
		mesh_on "$i" timeout 10 cell health | tee "$kept/$i.health" | grep -v ' healthy ' || true
		mesh_on "$i" timeout 10 cell logs --level warn -n 60 | grep -v event=no_user || true
		mesh_on "$i" timeout 10 cell logs -n 100000 >"$kept/$i.log" || true
	done
	machines_freeze "${!cores[@]}"
	tar -C "$work" --exclude=./images --exclude=filler --exclude='./*.usr' --sparse \
		--warning=no-file-ignored -cf "$kept/state.tar" .
	machines_thaw
	echo "The state and the logs are in $kept"
}

# victim_choose [INDEX]: one of $live as $victim, the others as $others. Commands go to one of those.
victim_choose() {
	local at=${1:-$((RANDOM % 3))}
	victim=${live[at]}
	others=("${live[(at + 1) % 3]}" "${live[(at + 2) % 3]}")
	servers_at "${others[0]}"
}

step_deploy() {
	shop_change $((3 - version)) deploy
	can_undo=yes
}

step_rollback() {
	[ -n "${can_undo:-}" ] || step_deploy
	shop_change $((3 - version)) rollout undo shop
}

step_scale() {
	local count
	for count in 1 3 $((RANDOM % 3 + 1)); do
		cell scale front $count
		cell scale billing $count
		orders_pass
	done
}

step_drain() {
	cell drain "${name[victim]}"
	orders_pass
	cell drain --undo "${name[victim]}"
}

step_kill() {
	mesh_kill "$victim"
	settles 60 is_red
	alert_await "node/${name[victim]}"
	orders_pass
	mesh_again "$victim"
	servers_at "${others[0]}"
}

step_replace() {
	machine_discard "$victim"
	live=("${others[@]}")
	settles 60 is_red
	alert_await "node/${name[victim]}"
	doors_list
	orders_pass
	servers_remove "$victim" "${others[@]}"
	machine_new
	servers_join "$newest" "${others[0]}"
	live+=("$newest")
	servers_at "$newest"
	until_so 90 servers_vote "$newest" 3
	motto=motto$newest
	cell secret set motto <<<$motto
	doors_list
}

step_fill() {
	machine_fill "$victim"
	settles 60 is_red
	alert_await "check/disks@${name[victim]}"
	orders_pass
	rm "$work/$victim/filler"
}

step_restore() {
	local n i
	n=$(orders_count)
	at_ease cell backup --mesh "$work/backup.tar"
	[ -z "$has_sales" ] || notice_add "$victim" 'after the backup'
	settles 60 redundancy_is_told
	orders_pass
	orders_end
	sed -i "$((n + 1)),\$d" "$work/acknowledged"
	for i in "${live[@]}"; do
		machine_discard "$i"
	done
	site_new
	settles 60 is_green
	cell restore "$work/backup.tar"
	rm -f "$work/backup.tar" "$work"/*.keys
	alerts_resume
	history_recheck
	doors_list
	orders_begin
}

memo_build() (
	NODE_NAME=developer$$ node_start
	trap node_stop EXIT
	cp -rT "$CELL_TOP/tests/integration/site/memo" "$work/memo"
	project_enter "$work/memo/notes" notes
	# shellcheck disable=SC2086 # lists of words
	cellc --start $flags -o notes notes.c $main $libs
)
memo_deploy() { mesh_on "$victim" env -C "$work/memo" cell deploy; }
memo_is_stored() { [[ $(mesh_on "$victim" cell sqlite status --json) == *'"note"'* ]]; }
memo_text() { mesh_on "$victim" cell call notes GetNote '{"id": 1}' | jq -r .text; }

# An application on SQLite stays on one server, and outlasts its crash. Its data goes with it.
step_sqlite() {
	# A second deployment would go back to the first server.
	[ ! -e "$work/memo" ] || return 0
	orders_slow
	memo_build
	orders_rush
	run ! memo_deploy
	[[ $output == *"each node would have its own rows of notes"* ]]
	sed -i 's/instances = 3/instances = 1/' "$work/memo/memo.app"
	memo_deploy
	mesh_on "$victim" cell call notes CreateNote '{"id": 1, "text": "milk"}'
	step_kill
	until_so 90 prints milk memo_text
	settles 90 has_recovered
	memo_is_stored
	cell app remove --data memo
	run ! memo_is_stored
}

# step_take NAME [INDEX]
step_take() {
	victim_choose "${2:-}"
	echo "step $((++n_steps)) at $SECONDS s: $1, with server $victim of ${live[*]}"
	alerts_begin "$1"
	"step_$1"
	shop_check
	alerts_check "$1"
}

shop_remove() {
	orders_end
	history_recheck
	books_check
	[ -z "$has_sales" ] || sales_end
	cell app remove --data shop
	settles 60 is_green
	settles 30 nothing_is_listed
}

# story_tell STEPS KIND...: each kind of step once, and then more by $SEED, up to STEPS.
# At last the application is removed.
story_tell() {
	local kinds=("${@:2}") kind n
	RANDOM=${SEED:-1}
	site_open
	shop_check
	for kind in "${kinds[@]}"; do
		step_take "$kind"
	done
	for ((n = ${#kinds[@]}; n < $1; n++)); do
		step_take "${kinds[RANDOM % ${#kinds[@]}]}"
	done
	alerts_end "${kinds[@]}"
	shop_remove
}
