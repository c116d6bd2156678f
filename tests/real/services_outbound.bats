#!/usr/bin/env bats
# Unchanged libraries call out, and unchanged Django runs on PostgreSQL. `make check-services` runs
# this. The nodes' network has no way out; the servers and the browser live at its switch.
# shellcheck disable=SC2154 # the helpers set $name, $ip, $switch and $dir

load "$CELL_TOP/tests/integration/egress/caller"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/pebble"
load "$CELL_TOP/tests/lib/servers"

tools=$CELL_BUILD/real/outbound
url='postgres://shop:hunter2@db.internal:5433/postgres?sslmode=verify-full&sslrootcert=authority.pem'

setup_file() {
	[ ! -e "$tools/ready" ] || return 0
	/usr/bin/python3 -m venv "$tools/.venv"
	"$tools/.venv/bin/pip" -q install dj-database-url django gunicorn psycopg2-binary requests
	npm install --silent --ignore-scripts --prefix "$tools" playwright-core@1.66.1
	touch "$tools/ready"
}

# Each node gets an /etc/hosts of its own.
names_give() {
	mkdir bin
	echo "$pebble_ip feed.test db.internal alias.internal" >hosts
	cat >bin/cellcore <<-SH
		#!/bin/sh
		exec unshare --mount sh -ec 'mount --bind $PWD/hosts /etc/hosts; exec "\$0" "\$@"' $CELL_BUILD/bin/cellcore "\$@"
	SH
	chmod 755 bin/cellcore
	PATH=$PWD/bin:$PATH
}

database_start() {
	local bin as=(setpriv --reuid nobody --regid nogroup --clear-groups)
	bin=$(printf '%s\n' /usr/lib/postgresql/*/bin | sort -V | tail -1)
	certificate db 127.0.0.1,DNS:db.internal -CA authority.pem -CAkey key.pem
	install -d -o nobody data
	echo hunter2 >password
	"${as[@]}" "$bin/initdb" -D data -U shop --pwfile password -A scram-sha-256 -E UTF8 --no-sync >/dev/null
	install -o nobody -m 600 db.pem data/server.crt
	install -o nobody -m 600 key.pem data/server.key
	echo 'hostssl all all 10.77.0.0/24 scram-sha-256' >>data/pg_hba.conf
	nsenter --net="/run/netns/$switch" "${as[@]}" "$bin/postgres" -D data -h $pebble_ip -p 5433 -k '' \
		-c ssl=on -c fsync=off >postgres.log 2>&1 3>&- &
	database=$!
	until_so 60 at_switch "$bin/pg_isready" -q -h $pebble_ip -p 5433
}

setup() {
	top=$(mktemp -d)
	chmod 755 "$top"
	cd "$top" || return
	names_give
	mesh_switch
	pebble_start
	certificates_make
	database_start
	mkdir shop
	cp -a authority.pem "$tools/.venv" shop
}

teardown() {
	mesh_stop
	pebble_stop
	[ -z "${web:-}" ] || kill "$web"
	kill -INT "$database"
	wait "$database" || true
	rm -rf "$top"
}

inside() { cell exec "$cell" -- "$@"; }

@test "requests, net/http, Node, libcurl and libpq reach their hosts, and check their names" {
	nsenter --net="/run/netns/$switch" python3 "$CELL_TOP/tests/integration/egress/sockets.py" 2>web.log 3>&- &
	web=$!
	until_so 30 test -e seen
	mesh_up 1
	cd shop
	cell=probe
	CGO_ENABLED=0 go build -o get "$BATS_TEST_DIRNAME/outbound/get.go"
	# shellcheck disable=SC2046 # lists of words
	cc -o probe "$BATS_TEST_DIRNAME/outbound/probe.c" -I"$CELL_BUILD/include" -I"$CELL_BUILD/gen" \
		"$CELL_BUILD/lib/libcell.a" -lev -lsodium \
		$(pkg-config --cflags --libs libcurl libpq)
	cp "$(node -p process.execPath)" node
	cat >probe.cell <<-'INI'
		[sandbox]
		files = .
		hosts = feed.test 10.77.0.0/24 tcp://db.internal:5433 tcp://alias.internal:5433
		secret-env = DATABASE_URL=database-url
		env = SSL_CERT_FILE=authority.pem NODE_EXTRA_CA_CERTS=authority.pem REQUESTS_CA_BUNDLE=authority.pem
	INI
	printf %s "$url" | cell -q secret set database-url --cell probe
	cell run ./probe.cell

	page='hello feed.test'
	[ "$(inside .venv/bin/python -c 'import requests; print(requests.get("https://feed.test").text)')" = "$page" ]
	[ "$(inside ./get https://feed.test)" = "$page" ]
	[ "$(inside ./node -e 'fetch("https://feed.test").then(r => r.text()).then(console.log)')" = "$page" ]
	[ "$(inside ./node -e 'https.get("https://feed.test", r => r.pipe(process.stdout))')" = "$page" ]
	run ! inside .venv/bin/python -c "import psycopg2; psycopg2.connect('${url/db.internal/alias.internal}')"
	[[ $output == *'does not match host name "alias.internal"'* ]]
	run ! inside ./get https://unlisted.test
	[[ $output == *'event=host_refused host=unlisted.test'* ]]
}

serves() { site_get "$1" -f https://shop.example.org/admin/login/ 2>&1 | grep -q 'Django administration'; }

@test "Django migrates once, runs on three servers, and Chromium logs in over HTTPS" {
	servers_start 3
	cd shop
	cell=shop
	.venv/bin/python -m django startproject mysite .
	# As on any platform: the database and the host come from variables, and a proxy does TLS.
	cat >>mysite/settings.py <<-'PY'
		import os, dj_database_url
		DEBUG = False
		DATABASES = {"default": dj_database_url.config()}
		ALLOWED_HOSTS = [os.environ["SITE"]]
		SESSION_COOKIE_SECURE = CSRF_COOKIE_SECURE = True
	PY
	cell new --here
	sed -i 's,^; hosts.*,hosts = tcp://db.internal:5433,; s/^; secret-env/secret-env/' shop.cell
	[ "$(grep -c '^[[a-z]' shop.cell)" -le 12 ]
	printf '[app]\ncells = shop\ninstances = 3\nhost = %s\nvariable.SITE = %s\nacme = %s\nacme-root = %s\n' \
		shop.example.org shop.example.org "$pebble_url" "$pebble_root" >shop.app

	printf %s "${url/hunter2/wrong}" | cell -q secret set database-url --cell shop
	run -1 cell deploy
	[[ $output == *'password authentication failed'*'nothing was deployed'* ]]
	printf %s "$url" | cell -q secret set database-url
	run -0 cell deploy
	[[ $output == *'stay on their node'*'Applying auth.0001_initial... OK'* ]]
	for i in 1 2 3; do
		until_so 120 serves $i
		[ "$(mesh_on $i cell ps shop --json | jq '.instances | length')" = 1 ]
	done

	servers_at 3
	inside env DJANGO_SUPERUSER_PASSWORD=ada-password .venv/bin/python manage.py createsuperuser \
		--noinput --username ada --email ada@example.org
	cp "$BATS_TEST_DIRNAME/outbound/login.mjs" "$tools"
	run -0 at_switch node "$tools/login.mjs" "$(command -v chromium)" "${ip[2]}"
	[[ $output == *editors*'was added successfully'* ]]
	run -1 grep -rsl hunter2 "${home[@]}"
}
