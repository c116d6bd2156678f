# The shop of tests/integration/site on nodes of the release in $RELEASED, and their upgrade.
# The nodes one, two and three of cell-servers(7) are 1, 2 and 3.
# shellcheck disable=SC2154,SC2034 # the helpers share variables

load "$CELL_TOP/tests/integration/site/steps"

has_sales=
load "$CELL_TOP/tests/lib/follow"
load programs

# ---- The released site ----

# released_build: as shop_build. billing takes messages only from its own node.
released_build() (
	CELL_BUILD=$RELEASED
	compile_setup
	flags+=' -DRELEASED'
	shop_build
	# The lines for mail and influx stay, as cell-outbox(7) asks.
	sed -i '/^blob =/d' "$work"/v[12]/front/front.cell
	printf '\n[serves]\nremote = */*\n' | tee -a "$work"/v[12]/front/front.cell >/dev/null
	printf '\n[serves]\nremote = */jobs\n' | tee -a "$work"/v[12]/billing/billing.cell >/dev/null
)

# released_change VERSION WORD...: as shop_change, for each cell. CELL in a word stands for it.
released_change() {
	local cell words=("${@:2}") try status
	servers_at 1
	# The released command takes the methods of an aggregate for gone.
	[ -n "${is_upgraded[1]:-}" ] || words+=(--force)
	for cell in front billing; do
		for try in 1 2 3; do
			status=0
			env -C "$work/v$1" cell "${words[@]/CELL/$cell}" || status=$?
			[ $status = 8 ] || break
		done
		[ $status = 0 ]
	done
	version=$1
}

# released_open: by cell-deployment(7), cell-replication(7) and cell-secret(1) of that release
released_open() {
	local i
	programs_choose
	released_build
	live=(1 2 3)
	for i in "${live[@]}"; do
		conf[i]=$(printf '%s\n' 'replicas = *' "deployers = node1-$$" "observers = node1-$$")
		programs_install "$i" "$RELEASED"
		machine_new
		[ "$i" = 1 ] || mesh_join "$i"
	done
	mesh_wait 3
	servers_at 1
	cell deploy consensus --instances 3
	until_so 60 servers_vote 1 3
	motto=motto0
	cell secret set motto --cell front --node "${name[2]}" --node "${name[3]}" <<<$motto
	cell secret set private <<<unshared
	released_change 1 deploy ./CELL --instances 3
	visitors_begin
}

step_deploy_released() { released_change $((3 - version)) deploy ./CELL; }
step_rollback_released() { released_change $((3 - version)) rollout undo CELL; }

# ---- "From an existing mesh" of cell-servers(7) ----

# What its lines use of a machine. The package copies the files, and runs `cell upgrade`.
apt() {
	programs_install "$at" "$CELL_BUILD"
	is_upgraded[at]=yes
	cell upgrade
	orders_pass
}
systemctl() {
	mesh_down "$at"
	mesh_again "$at"
}
ssh() { mesh_on "${number[$1]}" "${@:2}"; }

page_lines() { blocks cell-servers.7 'FROM AN EXISTING MESH' | sed -n "$1p"; }

# typed LINES [SED-SCRIPT]: type those lines, each on its machine
typed() {
	local -A number=([one]=1 [two]=2 [three]=3)
	local lines line at
	lines=$(page_lines "$1" | sed "${2:-}")
	[ -n "$lines" ]
	while read -r line; do
		echo "$line"
		at=${number[${line%%\$*}]}
		servers_at "$at"
		eval "${line#*\$ }" </dev/null
	done <<<"$lines"
}

step_upgrade() {
	local machines=(- one two three)
	typed 1,5 "s/^two/${machines[victim]}/; s/ two\\b/ ${name[victim]}/"
}

# secret_is I NAME JSON: whether node I shares it; null if it has no such secret
secret_is() {
	[ "$(mesh_on "$1" cell secret list --json |
		jq "[.secrets[] | select(.name == \"$2\").shared][0]")" = "$3" ]
}

step_servers() {
	local i
	typed 6,8 "s/203.0.113.1/${ip[1]}/"
	for i in "${live[@]}"; do
		until_so 30 servers_are "$i" 3
		secret_is "$i" motto false
	done
	typed 9
	for i in 2 3; do
		secret_is "$i" motto true
		secret_is "$i" private null
	done
	cell secret remove private
}

# advised: the commands in $work/difference that move a topic
advised() { grep -o 'cell stream replicate [a-z.]*' "$work/difference" | sort -u; }
is_stranded() { is_red && [ "$(advised)" = 'cell stream replicate orders' ]; }

# Two nodes lose their billing, and their orders pile up.
step_replicate() {
	servers_at 1
	env -C "$work/v$version" cell deploy ./billing --instances 1 2>&1 | tee "$work/said"
	grep -q 'warning: each node has its own topic orders' "$work/said"
	orders_pass
	settles 60 is_stranded
	advised | sh -ex
	typed 10 >"$work/difference" || true
	[ "$(advised)" = 'cell stream replicate front.account' ]
	advised | sh -ex
}

# changed_by LINE: as shop_change, to the other version
changed_by() {
	local words
	read -ra words <<<"$(page_lines "$1")"
	echo "${words[*]}"
	shop_change $((3 - version)) "${words[@]:2}"
}

# Only the new programs have files, mail and points.
step_application() {
	cell mail server --mailbox
	changed_by 11
	receipts_after=$(until_so 5 grep . "$work/next")
}

has_left_receipts() { is_red && grep -q 'no longer declares the bucket receipts' "$work/difference"; }

step_application_undo() {
	receipts_after=
	changed_by 12
	[ "$(cell app list --json | jq '.apps | length')" = 0 ]
	settles 60 has_left_receipts
	grep -m 1 -o "cell blob delete .*''" "$work/difference" | sh -ex
}

# ---- Backups of single nodes ----

# machine_restore FILE: a new machine with today's programs, from that backup
machine_restore() {
	machine_new
	mesh_down "$newest"
	rm -r "${home[newest]}/state"
	cell restore "$1"
	mesh_again "$newest"
}

has_moved_tables() { mesh_on "$1" cell db tables >/dev/null && [ ! -e "${home[$1]}/state/celldb/alone" ]; }
has_tables_aside() { [[ $(mesh_on "$1" cell health celldb) == *"rows that no program uses"* ]]; }

# books: the rows that an order writes, in raft and sharded tables of both cells
books() {
	sql front 'SELECT count(*), sum(cents) FROM purchase'
	sql front 'SELECT sum(cents) FROM customer'
	sql front 'SELECT sum(cents) FROM balance'
	sql front 'SELECT count(*), sum(times) FROM confirmation'
	sql billing 'SELECT count(*), sum(times) FROM invoice'
}
