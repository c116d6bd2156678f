#!/usr/bin/env bats
# cell new --here: a manifest for the project that is there.
# shellcheck disable=SC2016 # the manifest has $PORT as it is

bats_require_minimum_version 1.5.0

setup() {
	mkdir "$BATS_TEST_TMPDIR/My_Shop"
	cd "$BATS_TEST_TMPDIR/My_Shop" || return
}

put() { install -D -m 644 /dev/stdin "$1" <<<"$2"; }

# finds EXEC: the manifest has that line, and can be read
finds() {
	cell new --here
	grep -Fx "exec = $1" my-shop.cell
	cell-sandbox --print --program /bin/true my-shop.cell >/dev/null
	mv my-shop.cell ..
}

@test "each kind of project gets its server, and Django also its migrations" {
	run -3 cell new --here
	put package.json '{"main": "web.js"}'
	put web.js ''
	finds 'node "web.js"'
	put package.json '{"scripts": {"start": "node dist/server.js"}}'
	finds 'node dist/server.js'
	put package.json '{"scripts": {"start": "next start"}}'
	finds 'npm start'
	put go.mod 'module shop'
	put cmd/web/main.go 'func main() {}'
	install -D /bin/true bin/my-shop
	finds bin/my-shop
	install -D /bin/true .venv/bin/python
	put shop/__init__.py $'def create_app():\n    app = Flask(__name__)'
	finds '.venv/bin/python -m gunicorn shop:create_app()'
	put app.py 'site = flask.Flask(__name__)'
	finds '.venv/bin/python -m gunicorn app:site'
	put api/main.py 'app: FastAPI = FastAPI()'
	finds '.venv/bin/python -m uvicorn api.main:app --port $PORT'
	put manage.py ''
	put mysite/wsgi.py 'application = get_wsgi_application()'
	finds '.venv/bin/python -m gunicorn mysite.wsgi'
	grep -Fx 'before = .venv/bin/python manage.py migrate --noinput' ../my-shop.cell
}

@test "a manifest that is there stays" {
	put package.json '{"scripts": {"start": "node a.js"}}'
	put web.cell '; mine'
	run ! cell new --here web
	[ "$(cat web.cell)" = '; mine' ]
}
