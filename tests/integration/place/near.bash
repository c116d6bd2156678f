# The cell near/crm.c on five nodes in three regions, with $customers at home in "eu".
# shellcheck disable=SC2154 # the helpers set $flags, $main, $libs and $name

load "$CELL_TOP/tests/integration/place/regions"

# near_build NAME [FLAG...]: near/NAME.c, as NAME/NAME
near_build() (
	project_enter "$BATS_TEST_TMPDIR/$1" "$1"
	cp "$CELL_TOP/tests/integration/place/near/$1.c" .
	# shellcheck disable=SC2086 # lists of words
	cellc --start $flags -I"$CELL_TOP/core/include" "${@:2}" -o "$1" "$1.c" $main $libs
)

# near_start CUSTOMERS
near_start() {
	local i
	customers=$1
	consensus_conf=$'heartbeat = 300ms\nelection-timeout = 3s' regions_start 3
	until_so 60 cell -q db shards 1 >/dev/null
	near_build crm
	printf '%s\n' '[cell]' 'exec = crm' 'ready-timeout = 1m' '[uses]' 'celldb = app macro' \
		'[serves]' 'remote = */*' >crm/crm.cell
	cell -q deploy ./crm --instances 5
	until_so 90 cell -q call crm fill "{\"region\": \"eu\", \"id\": $customers}" >/dev/null
	near_build visit
	regions_apart 80
	for i in 1 2 3 4 5; do
		until_so 60 near_is_beside "$i" beside >/dev/null
	done
}

# near_visit I HOW [READS]: the lines of near/visit.c, on node I. HOW may be "door/METHOD".
near_visit() {
	if [[ $2 != door/* ]]; then
		mesh_on "$1" visit/visit "$2" eu "$customers" "${3:-0}"
		return
	fi
	paste -d ' ' <(near_visit "$1" closest | cut -d ' ' -f 1) <(
		curl -sSf --noproxy '*' "$(mesh_on "$1" cell http address)/${2#*/}/eu/[1-$customers]?reads=${3:-0}" |
			jq -r .node
	)
}

# near_leaders: each shard of "eu" with its leader, as consensus has them
near_leaders() {
	cell consensus logs --json | jq -r '.logs[] | select(.name | startswith("home-eu-")) | "\(.name | rtrimstr("@eu")) \(.leader)"'
}

# near_is_beside I HOW [READS]: 95 % of those calls run on the leader of their row's shard
near_is_beside() {
	near_visit "$@" >calls || return
	near_leaders | awk -v all="$customers" -v what="node $1, $2" '
		FILENAME == "-" { leader[$1] = $2; next }
		$2 != "" && leader[$1] == $2 { n++ }
		END { printf "%s: %d of %d calls ran beside their data\n", what, n, all; exit n < .95 * all }' - calls
}

# near_time I HOW...: the mean milliseconds of a call with ten reads, with a caller for each HOW.
# A first call to a node connects, and does not count.
near_time() {
	local how
	for how in "${@:2}"; do
		near_visit "$1" "$how" 10 >calls || return
		awk 'seen[$2]++' calls
	done >samples
	awk '{ us += $4 } END { printf "%.1f\n", us / NR / 1000 }' samples
}

# near_times: a table of those times for each node. Its last word is the gain over all.
# Without `near`, the instances take equal turns.
near_times() {
	local i with without
	for i in 1 2 3 4 5; do
		with=$(near_time "$i" beside beside beside beside beside) || return
		without=$(near_time "$i" "${name[@]/#/crm@}") || return
		echo "${region[i]} $with $without"
	done >means
	awk 'function row(name, a, b) { printf "%-6s %9.1f %12.1f %6.1f\n", name, a, b, b / a }
		BEGIN { print "caller  near, ms  without, ms   gain" }
		{ row($1, $2, $3); with += $2; without += $3 }
		END { row("all", with / NR, without / NR) }' means
}
