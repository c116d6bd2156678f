# A CA that speaks ACME, for wired nodes (tests/lib/mesh). Their network has no way out, so no
# real CA can be reached. The CA and the web's clients live at the switch.
#
#	setup() { mesh_switch; pebble_start; servers_start 3; }
#	teardown() { pebble_stop; mesh_stop; }
#
# $pebble_url is its directory, and the file $pebble_root is what to trust for that.
# shellcheck disable=SC2154 # mesh.bash sets $switch and $ip

load "$CELL_TOP/tests/lib/until"

pebble_ip=10.77.0.100
pebble_url=https://$pebble_ip:14000/dir

# at_switch COMMAND...: run it outside the nodes, on their network
at_switch() { nsenter --net="/run/netns/$switch" "$@"; }

# pebble_start [SECONDS]: its certificates last so long. It finds all names at node 1.
pebble_start() {
	pebble=$BATS_TEST_TMPDIR/pebble
	pebble_root=$pebble/root.pem
	mkdir -p "$pebble"
	ip -n "$switch" addr replace "$pebble_ip/24" dev hub
	ip -n "$switch" link set lo up
	[ -e "$pebble_root" ] || openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
		-days 2 -subj /CN=pebble -addext "subjectAltName=IP:$pebble_ip" \
		-keyout "$pebble/key.pem" -out "$pebble_root" 2>/dev/null
	cat >"$pebble/config.json" <<-TXT
		{ "pebble": { "listenAddress": "$pebble_ip:14000",
		  "managementListenAddress": "$pebble_ip:15000",
		  "certificate": "$pebble_root", "privateKey": "$pebble/key.pem",
		  "httpPort": 80, "tlsPort": 443, "certificateValidityPeriod": ${1:-86400} } }
	TXT
	nsenter --net="/run/netns/$switch" pebble-challtestsrv -management 127.0.0.1:8055 \
		-dns01 127.0.0.1:8053 -http01 '' -https01 '' -tlsalpn01 '' \
		-defaultIPv4 10.77.0.1 -defaultIPv6 '' >"$pebble/dns.log" 2>&1 3>&- &
	pebble_pids=($!)
	PEBBLE_VA_NOSLEEP=1 PEBBLE_AUTHZREUSE=0 PEBBLE_WFE_NONCEREJECT=${PEBBLE_WFE_NONCEREJECT:-0} \
		nsenter --net="/run/netns/$switch" pebble -config "$pebble/config.json" \
		-dnsserver 127.0.0.1:8053 >>"$pebble/log" 2>&1 3>&- &
	pebble_pids+=($!)
	until_so 30 at_switch curl -sf --noproxy '*' --cacert "$pebble_root" \
		-o "$pebble/issuer.pem" "https://$pebble_ip:15000/roots/0"
	until_so 10 pebble_resolves 10.77.0.1
}

# It forgets its accounts, and its root changes.
pebble_stop() {
	[ -n "${pebble_pids[*]:-}" ] || return 0
	kill "${pebble_pids[@]}"
	wait "${pebble_pids[@]}" || true
	pebble_pids=()
}

# pebble_resolves ADDRESS: it finds all names there from now on
pebble_resolves() {
	at_switch curl -sf --noproxy '*' -d "{\"ip\": \"$1\"}" http://127.0.0.1:8055/set-default-ipv4
}

# pebble_orders: how many orders it has taken
pebble_orders() { grep -c 'Added order' "$pebble/log" || true; }

# pebble_lines: those of a manifest's [deploy] that name it
pebble_lines() {
	echo "acme = $pebble_url"
	sed 's/^/  /; 1s/^ /acme-root =/' "$pebble_root"
}

# site_get I URL [CURL-OPTION...]: ask node I, as a client that trusts only this CA
site_get() {
	at_switch curl -sS --noproxy '*' --max-time 30 --cacert "$pebble/issuer.pem" \
		--connect-to "::${ip[$1]}:" "${@:2}"
}

# site_serial I HOST: of the certificate that node I shows
site_serial() {
	at_switch openssl s_client -connect "${ip[$1]}:443" -servername "$2" </dev/null 2>/dev/null |
		openssl x509 -noout -serial 2>/dev/null
}
