#!/usr/bin/env bats
# Unchanged Express, grpc-go, Django and memcached on three servers. See `make check-services`.
# shellcheck disable=SC2154,SC2016 # the helpers set $name and $begun; cell-host expands $PORT

load "$CELL_TOP/tests/integration/port/port"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/postgres"
load "$CELL_TOP/tests/lib/servers"

own=$BATS_TEST_DIRNAME/services
tools=$CELL_BUILD/real/services

setup_file() {
	mkdir -p "$tools"
	(cd "$own/grpc" && CGO_ENABLED=0 GOWORK=off go build -buildvcs=false -o "$tools/grpc" .)
	[ ! -e "$tools/ready" ] || return 0
	npm install --silent --ignore-scripts --prefix "$tools/express" express@5 socket.io@4
	npm install --silent --ignore-scripts --prefix "$tools/clients" socket.io-client@4 playwright-core@1.66.1
	# The sandbox runs these packages with Debian's Python.
	/usr/bin/python3 -m venv "$tools/venv"
	"$tools/venv/bin/pip" -q install --target "$tools/django" django gunicorn psycopg2-binary pymemcache whitenoise
	touch "$tools/ready"
}

setup() {
	cp "$own/chat.cjs" "$own/admin.mjs" "$tools/clients"
	cd "$BATS_TEST_TMPDIR" || return
}

teardown() {
	touch "$BATS_TEST_TMPDIR/stop"
	[ -z "${PG_JOB:-}" ] || postgres_stop
	mesh_stop
}

# manifest CELL LINE...: at most 12 of them
manifest() {
	[ $# -le 13 ]
	mkdir -p "$1"
	printf '%s\n' "${@:2}" >"$1/$1.cell"
}

# doors_await PATH: all three answer it. Sets $doors, and $url to the last.
doors_await() {
	local i
	doors=()
	for i in 1 2 3; do
		until_so 60 mesh_on $i cell -q http address
		url=$(mesh_on $i cell http address)
		until_so 60 prints "${2:-200}" http_code "$1"
		doors+=("$url")
	done
}

# express_deploy VERSION [OPTION...]
express_deploy() {
	manifest chat '[cell]' 'exec = node express.cjs' 'port = http' 'health = /up' '[serves]' \
		'remote = */*' 'sticky = yes' '[sandbox]' 'files = .' "env = VERSION=$1" 'state = no'
	cp -ru "$own/express.cjs" "$tools/express/node_modules" chat
	cell deploy ./chat --wait 1s "${@:2}"
}

@test "Express and socket.io lose no request, and one route moves to C" {
	(node_start; trap node_stop EXIT; http_build page "$CELL_TOP/tests/integration/http/site/page.c"; cp -r "$dir/page" .)
	servers_start 3
	express_deploy 1 --instances 3
	doors_await /up
	for door in "${doors[@]}"; do
		[ "$(node "$tools/clients/chat.cjs" "$door")" = talked ]
	done

	mesh_begin 1 python3 "$sources/load.py" stop "${doors[@]/%//page}"
	load=$begun
	mesh_begin 1 sh -ec "until [ -e stop ]; do
		curl -sSf --noproxy '*' $url/page | jq -er .cell | grep -qx page; sleep 0.05; done"
	reader=$begun
	express_deploy 2 --accept slower
	[ "$(http_get /page -d a)" = 2 ]
	cell rollout undo chat
	[ "$(http_get /page -d a)" = 1 ]
	printf '[serves]\nremote = */*\n' >page/page.cell
	cell deploy page/page.cell
	until_so 30 eval 'http_get /page -i | (! grep -qi "x-powered-by: express")'
	cell drain "${name[3]}"
	touch stop
	mesh_await "$load" "$reader"
	[ "$(node "$tools/clients/chat.cjs" "$url")" = talked ]

	rm stop
	# The cell is sticky, so only many clients are sure to meet the new instances.
	mesh_begin 1 sh -c "until [ -e stop ]; do for i in \$(seq 2 50); do
		curl -s --noproxy '*' --interface 127.0.0.\$i -o /dev/null -d a '$url/page?[1-5]'; done; done"
	run ! express_deploy broken
	[[ $output == *'rolled back'* ]]
	until_so 30 prints 1 http_get /page -d a
}

@test "grpc-go streams both ways, also from another server" {
	servers_start 3
	manifest echo '[cell]' 'exec = grpc' 'port = h2c' '[serves]' 'remote = */*'
	cp "$tools/grpc" echo
	cell deploy ./echo --instances 2
	doors_await / 415
	for door in "${doors[@]}"; do
		"$tools/grpc" "${door#http://}"
	done
}

# django_write: the project of `startproject`, with a database, a cache and a proxy before it
django_write() {
	cp -r "$tools/django" shop
	(cd shop && /usr/bin/python3 -m django startproject config .)
	cat >>shop/config/settings.py <<-PYTHON
		DEBUG = False
		ALLOWED_HOSTS = ["localhost", "127.0.0.1"]
		SECURE_PROXY_SSL_HEADER = ("HTTP_X_FORWARDED_PROTO", "https")
		SESSION_COOKIE_SECURE = CSRF_COOKIE_SECURE = WHITENOISE_USE_FINDERS = True
		SESSION_ENGINE = "django.contrib.sessions.backends.cache"
		MIDDLEWARE.insert(1, "whitenoise.middleware.WhiteNoiseMiddleware")
		CACHES = {"default": {"BACKEND": "django.core.cache.backends.memcached.PyMemcacheCache",
		                      "LOCATION": "memcached:11211"}}
		DATABASES = {"default": {"ENGINE": "django.db.backends.postgresql", "NAME": "postgres",
		                         "USER": "owner", "HOST": "localhost", "PORT": $PGPORT}}
	PYTHON
	cat >>shop/config/urls.py <<-PYTHON
		from django.http import HttpResponse
		from django.views.decorators.csrf import csrf_exempt
		urlpatterns.append(path("size", csrf_exempt(lambda request: HttpResponse(f"<{len(request.body)}>"))))
	PYTHON
	manifest shop '[cell]' 'exec = python3 -m gunicorn config.wsgi' 'port = http' 'health = /admin/login/' \
		'[uses]' 'memcached = tcp:11211' '[sandbox]' 'files = .' "hosts = tcp://localhost:$PGPORT" \
		'[deploy]' 'before = python3 manage.py migrate'
}

# chunks_arrive: Django reads all of a POST that has no length, and a trailer
chunks_arrive() {
	local size type
	for size in 5 70000; do
		for type in text/plain application/grpc; do
			wire "POST /size HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Type: $type\r\n$(
				printf 'Transfer-Encoding: chunked\\r\\n\\r\\n%x\\r\\n%0*d' $size $size 0
			)\r\n0\r\nX-Sum: 1\r\n\r\n" | grep -F "<$size>"
		done
	done
}

@test "Chromium logs in to Django over HTTPS, with sessions in memcached" {
	servers_start 3
	PGPORT=$(python3 -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])')
	export PGPORT
	postgres_start listen_addresses=127.0.0.1
	django_write
	manifest memcached '[cell]' 'exec = memcached --port $PORT' 'port = tcp' 'singleton = yes' \
		'[serves]' 'remote = */*'
	mkdir -p "$CELL_STATEDIR/http/tls/localhost"
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost \
		-addext subjectAltName=DNS:localhost -keyout "$CELL_STATEDIR/http/tls/localhost/privkey.pem" \
		-out "$CELL_STATEDIR/http/tls/localhost/fullchain.pem" 2>/dev/null
	printf '[http]\nlisten = 127.0.0.1:0 https://127.0.0.1:0\n' >"$CELL_STATEDIR/http/http.conf"
	cell deploy ./memcached
	cell deploy ./shop --instances 3
	cell exec shop -- python3 manage.py shell -c 'from django.contrib.auth.models import User
from django.core.cache import cache
User.objects.create_superuser("ada", password="correct horse")
cache.set("a", 1)'
	secure=$(cell http address --json | grep -o 'https://127.0.0.1:[0-9]*' | sort -u)
	node "$tools/clients/admin.mjs" "$(command -v chromium)" "https://localhost:${secure##*:}"
	[ "$(psql -Atc 'SELECT name FROM auth_group')" = gardeners ]

	# Each server's instance finds the session in the one memcached.
	session=$(cell exec shop -- python3 manage.py shell -v 0 -c 'from django.contrib.auth.models import User
from django.test import Client
client = Client()
client.force_login(User.objects.get())
print(client.cookies["sessionid"].value)')
	for i in 2 3; do
		url=$(mesh_on $i cell http address)
		[ "$(http_code /admin/) $(http_code /admin/ -b "sessionid=$session")" = '302 200' ]
		chunks_arrive
	done
}

@test "Django behind a script reads a body with trailers, as its first request" {
	servers_start 1
	PGPORT=5432 django_write
	echo 'exec python3 -m gunicorn config.wsgi' >shop/start
	manifest shop '[cell]' 'exec = sh start' 'port = http' '[sandbox]' 'files = .'
	cell deploy ./shop
	url=$(cell http address)
	until_so 60 eval 'cell http routes | grep -q ANY'
	chunks_arrive
}
