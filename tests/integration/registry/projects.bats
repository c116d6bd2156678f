#!/usr/bin/env bats
# Bundles of Python and npm projects: see cell-registry(8).
# shellcheck disable=SC2154 # the helpers set $name

load "$CELL_TOP/tests/lib/bundle"

setup() {
	app=$BATS_TEST_TMPDIR/app
	mkdir "$app"
	cd "$app" || return
}
teardown() { mesh_stop; }

# venv_new: a server as a script of a virtual environment, which says what it has compiled
venv_new() {
	/usr/bin/python3 -m venv --without-pip .venv
	echo 'WORD = "one"' | tee own.py >"$(echo .venv/lib/*/site-packages)/theirs.py"
	cat >.venv/bin/serve <<-PYTHON
		#!$app/.venv/bin/python3
		import http.server, os, sys
		compiled = []
		sys.addaudithook(lambda event, args: event == "compile" and compiled.append(args[1]))
		sys.path.append(".")
		import own, theirs
		print("compiled", compiled, own.WORD)
		if sys.argv[1:] == ["forever"]:
		    address = ("127.0.0.1", int(os.environ["PORT"]))
		    http.server.ThreadingHTTPServer(address, http.server.BaseHTTPRequestHandler).serve_forever()
	PYTHON
	chmod +x .venv/bin/serve
	printf '%s\n' '[cell]' 'exec = .venv/bin/serve forever' 'port = tcp' \
		'[serves]' 'remote = */*' '[sandbox]' 'files = .venv own.py' 'state = no' >hello.cell
}

@test "a virtual environment's scripts run, and no module is compiled at a start" {
	mesh_up 1
	venv_new
	printf "#!/bin/sh\n'''exec' \"/a b/bin/python\" \"\$0\" \"\$@\"\n' '''\nimport theirs\n" >.venv/bin/long
	chmod +x .venv/bin/long
	.venv/bin/serve
	echo 'WORD = "two"' >own.py
	cell deploy .
	mv .venv ../gone
	run -0 cell exec hello -- .venv/bin/serve
	[[ $output == *'compiled [] two'* ]]
	cell exec hello -- .venv/bin/long
	venv_new
	ln -sfn /opt/pyenv/bin/python3 .venv/bin/python3
	run ! cell deploy .
	[[ $output == *'again with /usr/bin/python3 -m venv'* ]]
}

@test "the packages of an npm workspace come with node_modules" {
	mesh_up 1
	mkdir -p node_modules/@shop packages/{cart,tax,unused}
	echo '{}' | tee packages/{cart,tax,unused}/package.json
	ln -s ../packages/cart node_modules/cart
	ln -s ../../packages/tax node_modules/@shop/tax
	printf '%s\n' '[cell]' 'exec = /usr/bin/python3 -m http.server' 'port = tcp' \
		'[sandbox]' 'files = node_modules' 'env = PORT=8000' >hello.cell
	cell deploy .
	cell exec hello -- cat node_modules/{cart,@shop/tax}/package.json
	run ! cell exec hello -- ls packages/unused
	echo packages/cart >.cellignore
	run -0 cell registry bundle --files .
	[[ $output == *packages/tax/* && $output != *packages/cart* ]]
}

@test "the Python template warns of its .proto only if that has changed" {
	mesh_up 1
	cell new --language python shop
	cd shop
	make shop_cell.py
	/usr/bin/python3 -m venv --without-pip .venv
	run -0 cell registry bundle --files .
	[[ $output != *warning* ]]
	touch -d '1 minute' shop.proto
	run -0 cell registry bundle --files .
	[[ $output == *'shop.proto has changed since shop was last built'* ]]
}

@test "the plan names a server that lacks the interpreter" {
	venv_new
	: >../empty
	printf '#!/bin/sh\nmount --bind "%s/../empty" "%s" && exec "$@"\n' \
		"$app" "$(realpath /usr/bin/python3)" >../without
	mesh_up 1
	# shellcheck disable=SC2034 # for mesh_up
	wired[2]="unshare --mount sh $app/../without"
	mesh_up 2
	unset wired
	mesh_join 2
	mesh_wait 2
	mesh_on 1 cell -q deploy consensus --instances 1
	run -0 mesh_on 1 cell deploy "$app" --plan
	[[ $output == *"${name[2]} cannot run hello: "*'needs /usr/bin/python3 3.'*'lacks; install it'* ]]
}
