# The side of Cell in shop.sh: the example on three servers, all on their defaults.
# shellcheck disable=SC2034,SC2154 # variables of shop.sh and tests/lib

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/servers"
load "$CELL_TOP/tests/lib/replicas"

# cell_build: the example of that build's tree, without its page, which needs npm
cell_build() (
	cp -R "$CELL_BUILD/../cells/examples/shop" project
	cd project || exit
	rm -r web package.json tsconfig.json
	sed -i '/web::bundle/d' shop.h
	sed -i '/^\[sandbox\]/,$d' shop.cell
	NODE_NAME=developer$$ node_start
	trap node_stop EXIT
	cell build >../build.log 2>&1 || die "the shop does not build: $(tail ../build.log)"
)

cell_start() {
	local i keeper
	cell_build
	servers_start 3
	roots=("${cores[@]}")
	cell -q mail server "smtp://$smtp" --no-tls --from shop@example.org >/dev/null
	cell -q payment ledger stripe-key >/dev/null
	env -C project cell deploy --instances 3 >deploy.log 2>&1 || die "the deploy failed: $(tail deploy.log)"
	# An earlier release has no such step.
	! grep -q 'cell auth seal' project/README.md || cell -q auth seal on &>seal.log
	for i in 1 2 3; do doors[i]=$(mesh_on $i cell http address); done

	for ((i = 1; i <= n_customers; i++)); do
		cell -q auth add --no-password "user$i"
		cell -q auth email "user$i" "user$i@example.org"
		echo "user$i $(cell -q auth key "user$i")"
	done >users
	cell -q auth add --no-password keeper keeper
	keeper=$(cell -q auth key keeper)
	curl -sS --fail-with-body --fail-early --noproxy '*' -X PUT -H "Authorization: Bearer $keeper" \
		--json "{\"name\": \"Spring sencha\", \"description\": \"Green tea of the first harvest.\",
			\"cents\": 450, \"stock\": $stock}" "${doors[1]}/api/products/p[1-$n_products]" >products.log ||
		die "the shop takes no products: $(<products.log)"
}

cell_stop() { mesh_stop; }

# cell_target: the options of kv_load, as $target. A commit costs least at the leader.
cell_target() { target=(--rundir "${home[$(replicas_leader)]}/run" --table raft); }

# cell_counters: the entries of each log of Raft, and of all
cell_counters() {
	{
		cell consensus logs --json | jq -r '.logs[] | "entries:\(.owner)/\(.name) \(.committed)"'
		cell consensus status --json | jq -r '"entries:keys \(.committed)"'
	} | awk '{ print; n += $2 } END { print "entries", n }'
}

# cell_books: how many sales the purchases, the stock, the audit trail and the events show
cell_books() {
	{
		cell db sql --csv --store shop "SELECT count(*) FROM purchase WHERE state = 1" | sed 1d # PAID
		cell db sql --csv --store shop "SELECT sum($stock - stock) / 3 FROM product" | sed 1d
		cell audit export --csv | grep -c ',"sold",'
		cell analytics --json | jq '[.counts[] | select(.event == "sold").count] | add'
	} | tr -d '\r' | xargs
}
