#!/usr/bin/env bats
# Keycloak, Chromium and the npm package jose judge the cell auth. `make check-oidc` runs this.

load "$CELL_TOP/tests/lib/http"

KEYCLOAK=26.7.3

setup_file() {
	export judges=$CELL_BUILD/real/oidc no_proxy=127.0.0.1,localhost
	mkdir -p "$judges"
	npm install --silent --ignore-scripts --prefix "$judges" jose@6.3.3 playwright-core@1.66.1
	cp "$BATS_TEST_DIRNAME"/oidc/*.mjs "$judges"
	cd "$BATS_FILE_TMPDIR" || return
	mvn -q dependency:copy -DoutputDirectory=. -Dartifact=org.keycloak:keycloak-quarkus-dist:$KEYCLOAK:tar.gz
	tar xf keycloak-*.tar.gz --strip-components=1 --one-top-level=keycloak
	keycloak/bin/kc.sh build --db=dev-file

	node "$judges/jose.mjs" issue >jose.url 3>&- &
	jose=$!
	until_so 60 test -s jose.url
	port=$(python3 -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])')
	# For a browser, localhost is another site than the door's 127.0.0.1.
	server=http://localhost:$port
	node_start
	export dir core jose port server
	mkdir -p "$CELL_RUNDIR/auth.cell.d" "$CELL_STATEDIR/auth" keycloak/data/import
	printf '[sandbox]\nhosts = %s 127.0.0.1/32 %s\n' "$server" "$(<jose.url)" >"$CELL_RUNDIR/auth.cell.d/oidc.conf"
	cat >"$CELL_STATEDIR/auth/oidc.conf" <<-CONF
		[company]
		issuer = $server/realms/staff
		audience = shop-api
		client-id = shop
		client-secret = s3+cr:t%
		claims = realm_access.roles
		role.admin = shop-admin

		[jose]
		issuer = $(<jose.url)
		audience = shop-api
	CONF
	http_app shop "$BATS_TEST_DIRNAME/oidc/shop.c"
	sed "s,DOOR,$(cell http address)," "$BATS_TEST_DIRNAME/oidc/realm.json" >keycloak/data/import/staff.json
	keycloak_start
	until_so 60 cell health auth
}
setup() { cd "$BATS_FILE_TMPDIR" || return; }
teardown() { rm -f calling; }
teardown_file() {
	keycloak_stop
	kill "$jose"
	node_stop
}

web() { curl -fsS --noproxy '*' "$@"; }

keycloak_start() {
	KC_BOOTSTRAP_ADMIN_USERNAME=root KC_BOOTSTRAP_ADMIN_PASSWORD=root JAVA_OPTS_APPEND=-XX:TieredStopAtLevel=1 \
		keycloak/bin/kc.sh start --optimized --import-realm --cache=local --hostname="$server" \
		--http-enabled=true --http-host=127.0.0.1 --http-port="$port" >keycloak.log 2>&1 3>&- &
	echo $! >keycloak.pid
	until_so 300 keycloak_is_settled
	web -o /dev/null "$server/realms/staff" || { cat keycloak.log; return 1; }
}
keycloak_is_gone() { [[ $(ps -o stat= -p "$(<"$BATS_FILE_TMPDIR/keycloak.pid")") != [^Z]* ]]; }
keycloak_is_settled() { keycloak_is_gone || grep -q 'Listening on' keycloak.log; }
keycloak_stop() {
	kill "$(<"$BATS_FILE_TMPDIR/keycloak.pid")" || return 0
	until_so 60 keycloak_is_gone
}

# token REALM CURL-OPTION...
token() { web "$server/realms/$1/protocol/openid-connect/token" -d grant_type=password "${@:2}" | jq -er .access_token; }
token_of() { token staff -d "client_id=shop&username=$1&password=$1-password" --data-urlencode 'client_secret=s3+cr:t%'; }
header_of() { python3 -c 'import base64, sys; print(base64.urlsafe_b64decode(sys.argv[1] + "==").decode())' "${1%%.*}" | jq -r ".$2"; }
admin_code() { http_code /admin -H "Authorization: Bearer $1"; }
browse() { node "$judges/browser.mjs" "$(command -v chromium)" "${url:?}" "$1"; }

# manage PATH JSON [CURL-OPTION...]: a request to the realm's admin API
manage() {
	web "$server/admin/realms/staff$1" --json "$2" "${@:3}" \
		-H "Authorization: Bearer $(token master -d 'client_id=admin-cli&username=root&password=root')"
}

@test "jose verifies our tokens, and we verify its" {
	cell -q auth add carol <<<'correct horse'
	ours=$(http_get /auth/login -d 'username=carol&password=correct+horse' | jq -er .access_token)
	[ "$(node "$judges/jose.mjs" verify "$url" "$ours")" = 'carol true' ]
	for alg in RS256 ES256 EdDSA Ed25519; do
		[ "$(http_get /who -H "Authorization: Bearer $(<$alg)" | jq -r .user)" = "oidc.jose:$alg" ]
	done
	[ "$(http_code /who -H "Authorization: Bearer $(<PS256)")" = 401 ]
}

@test "Chromium logs in at Keycloak, and only the mapped role opens the route" {
	[ "$(browse ada)" = $'{"user":"oidc.company:ada-id"}\n200 []' ]
	[ "$(browse bob)" = $'{"user":"oidc.company:bob-id"}\n403 []' ]
	[ "$(admin_code "$(token_of ada)")" = 200 ]
	[ "$(admin_code "$(token_of bob)")" = 403 ]
}

@test "Keycloak rotates its key and restarts, and no valid call fails" {
	first=$(token_of ada)
	touch calling
	# The door keeps its ticket, but /auth/me checks the token each time.
	while [ -e calling ]; do
		echo "$(admin_code "$first") $(http_code /auth/me -H "Authorization: Bearer $first")"
		sleep 0.05
	done >codes 3>&- &
	caller=$!

	manage /components '{"name": "next", "providerId": "rsa-generated",
		"providerType": "org.keycloak.keys.KeyProvider", "config": {"priority": ["200"]}}'
	second=$(token_of ada)
	[ "$(header_of "$second" kid)" != "$(header_of "$first" kid)" ]
	[ "$(admin_code "$second")" = 200 ]

	unseen=$(token_of ada)
	keycloak_stop
	[ "$(admin_code "$unseen")" = 200 ]
	keycloak_start

	for alg in ES256 EdDSA; do
		manage '' "{\"defaultSignatureAlgorithm\": \"$alg\"}" -X PUT
		next=$(token_of ada)
		[ "$(header_of "$next" alg)" = $alg ]
		[ "$(admin_code "$next")" = 200 ]
	done
	[ "$(browse ada)" = $'{"user":"oidc.company:ada-id"}\n200 []' ]
	rm calling
	wait "$caller"
	echo "# $((2 * $(wc -l <codes))) calls meanwhile" >&3
	[ "$(sort -u codes)" = '200 200' ]
	cell health auth
}
