#!/usr/bin/env bats
# Outside programs judge the OpenAPI document and the client for a page. `make check-web` runs this.

load "$CELL_TOP/tests/lib/http"

setup_file() {
	export sources=$CELL_TOP/tests/integration/http/openapi judges=$CELL_BUILD/real/web
	export no_proxy=127.0.0.1
	mkdir -p "$judges"
	python3 -m venv "$judges/python"
	"$judges/python/bin/pip" -q install schemathesis==4.32.5 openapi-spec-validator==0.9.0
	# openapi-typescript needs TypeScript 5 as a library.
	npm install --silent --ignore-scripts --prefix "$judges" \
		typescript@5.9.3 openapi-typescript@7.13.0 openapi-fetch@0.17.0
	npm install --silent --ignore-scripts --prefix "$judges/compiler" typescript@7.1.2
	PATH=$PATH:$judges/python/bin:$judges/compiler/node_modules/.bin:$judges/node_modules/.bin

	node_start
	export dir core
	mkdir "$dir/shop"
	cp -R "$sources/web" "$dir/shop"
	MANIFEST='[sandbox]\nfiles = web' http_app shop "$sources/shop.c"
	library_start
	cell http openapi >"$dir/openapi.json"
	cell generate shop -l typescript --browser -o "$dir/shop/web/shop.ts"
	cell generate library -l typescript --browser -o "$dir/shop/web/library.ts"
	strict_tsc "$dir"/shop/web/*.ts
}
setup() { cd "$BATS_TEST_TMPDIR" || return; }
teardown() { [ -z "${stranger:-}" ] || kill "$stranger"; }
teardown_file() { node_stop; }

strict_tsc() {
	tsc --strict --noUnusedLocals --noUncheckedIndexedAccess --exactOptionalPropertyTypes \
		--erasableSyntaxOnly --target es2022 --module es2022 --moduleResolution bundler "$@"
}

# A Python cell that echoes.
library_start() {
	cd "$dir" || return
	cell -q new --language python library
	cd library || return
	cp "$sources/library.proto" .
	# The system's protobuf, so that pip fetches nothing.
	sed -i 's,^exec = .*,exec = /usr/bin/python3 main.py,; s,\.venv ,cell ,' library.cell
	make -s library_cell.py
	cp -R build/runtime/src/cell .
	cp "$sources/library.py" main.py
	cell -q run .
}

# page_sees URL: what the page there logs. Chromium resolves no name, and knows no proxy.
page_sees() {
	local browser
	: >browser.log
	setsid chromium --headless --no-sandbox --disable-gpu --user-data-dir="$PWD/profile" \
		--no-first-run --no-proxy-server --disable-background-networking --disable-sync \
		--disable-component-update --host-resolver-rules='MAP * ~NOTFOUND, EXCLUDE 127.0.0.1' \
		--enable-logging=stderr "$1" >browser.log 2>&1 3>&- &
	browser=$!
	until_so 100 grep -q 'the page is done' browser.log >&2 || cat browser.log >&2
	kill -- "-$browser"
	wait "$browser" || true
	sed -n 's/.*CONSOLE.*"saw \(.*\)", source: .*/\1/p' browser.log
}

all_works() {
	diff - <(page_sees "$1") <<-'SEEN'
		call: {"id":"9007199254740993","email":"c@d.ef"}
		query: {"text":"a&é 2 3 n secret"}
		path: {"text":"a b/c?%2F"}
		dots: TypeError
		no body: undefined
		refusal: 404 no order 2
		rule: 400 lines[0].count
		style: 422 {"errors":{"placed_at":["expected a time with a zone, such as \"2031-05-06T07:08:09Z\""]},"all":["INVALID_ARGUMENT",422],"v":2}
		upload: {"text":"t a.bin 3000000"}
		download: "abcabc"
		events: [{"text":"a\n\nb"},{"text":"a\n\nb"}]
		late error: 409 closed for lunch
		socket: [{"text":"one"},{"text":"two"}]
		socket error: 403 say something
		plain: {"text":"no preflight"}
	SEEN
}

@test "schemathesis gets no 5xx, and no reply outside the document" {
	local checks=not_a_server_error,status_code_conformance,content_type_conformance
	checks+=,response_headers_conformance,response_schema_conformance
	openapi-spec-validator "$dir/openapi.json"
	schemathesis run "$dir/openapi.json" --url "$url" --checks "$checks" --max-redirects 0 \
		--phases coverage,fuzzing --max-examples "${EXAMPLES:-600}" --seed "${SEED:-1}" \
		--suppress-health-check all --generation-database none --no-color | tee report
	[ "${PIPESTATUS[0]}" = 0 ]
	[ "$(sed -n 's/^ *\([0-9]*\) generated.*/\1/p' report)" -ge "${REQUESTS:-10000}" ]
}

@test "openapi-typescript makes a client that compiles, and works" {
	ln -s "$judges/node_modules" .
	openapi-typescript "$dir/openapi.json" -o api.ts
	cat >client.mts <<-TS
		import createClient from "openapi-fetch";
		import type { paths } from "./api.js";

		const client = createClient<paths>({ baseUrl: "$url" });
		const { data } = await client.POST("/orders", { body: { email: "a@b.cd" } });
		const { error } = await client.DELETE("/orders/{id}", { params: { path: { id: 2 } } });

		console.log(data?.email, error?.code);
	TS
	strict_tsc --skipLibCheck client.mts
	[ "$(node client.mjs)" = 'a@b.cd NOT_FOUND' ]
}

@test "Chromium loads a page from the cell, and the page uses each kind of route" {
	all_works "$url/web/index.html"
}

@test "a page from another origin reads replies only if that origin is listed" {
	python3 -u -m http.server --bind 127.0.0.1 --directory "$dir/shop/web" 0 >server.log 2>&1 3>&- &
	stranger=$!
	until_so 60 grep -q 'port [0-9]' server.log
	origin=$(grep -o -m1 'http://127.0.0.1:[0-9]*' server.log)
	page_sees "$origin/index.html?base=$url" >seen
	[ "$(grep -c . seen)" = 15 ]
	run -1 grep -v ': TypeError$' seen

	printf '[http]\norigins = %s\n' "$origin" >"$dir/state/http/http.conf"
	cell -q retire http
	[ "$(cell http address)" = "$url" ]
	all_works "$origin/index.html?base=$url"
}
