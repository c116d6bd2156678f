#!/usr/bin/env bats
# cell registry: the ways in which people set up git and its servers.

load "$CELL_TOP/tests/lib/registry"
load "$CELL_TOP/tests/lib/forge"
load "$CELL_TOP/tests/lib/until"

setup() {
	registry_start
	index_new public
	become alice public
	package_new json 1.0.0
}

teardown() { [ -z "${server:-}" ] || kill "$server"; }

repo() { git -C packages/json "$@"; }

# user_installs PACKAGE: as a user who has none of Alice's settings
user_installs() (
	become carol public
	cell registry trust add -q alice "$(key_file alice)"
	cd "$(mktemp -d -p "$REGISTRY")"
	echo '[dependencies]' >cell.package
	cell registry install "$1"
)

@test "a long trace of git does not make a release too large, but a long tag does" {
	package_publish json
	(become carol && truncate -s 600M trace && git config --global trace2.normalTarget "$PWD/trace")
	GIT_TRACE=$PWD/trace user_installs json

	rm -r home/carol/.cache
	head -c 2M /dev/zero | tr '\0' a | repo tag -f -F - v1.0.0
	run -5 user_installs json
	[[ $output == *'the tag is too large'* ]]
}

# web_start: serve the bare repository www/json, as plain files, at $url
web_start() {
	git init -q --bare --template= www/json
	git -C www/json config receive.updateServerInfo true
	git -C www/json update-server-info
	openssl req -x509 -newkey ed25519 -nodes -subj /CN=web -addext subjectAltName=IP:127.0.0.1 \
		-keyout web.pem -out web.pem 2>/dev/null
	env -C www /usr/bin/python3 -S -c 'import http.server as http, ssl
server = http.ThreadingHTTPServer(("127.0.0.1", 0), http.SimpleHTTPRequestHandler)
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain("../web.pem")
server.socket = tls.wrap_socket(server.socket, server_side=True)
print(server.server_port, flush=True)
server.serve_forever()' >port 2>web.log 3>&- &
	server=$!
	until_so 60 test -s port
	export GIT_SSL_CAINFO=$PWD/web.pem no_proxy=127.0.0.1
	url=https://127.0.0.1:$(<port)/json
}

@test "a release installs from a plain web server" {
	web_start
	package_publish json --address "$url" --push www/json
	user_installs json
}

@test "an empty index with SHA-256 ids takes releases" {
	rm -r indexes/public
	git init -q --bare --template= --object-format=sha256 -b main indexes/public
	package_publish json
	package_new json 1.1.0
	package_publish json
	user_installs json@1.0.0
	git -C indexes/public fsck --strict
}

address_of() { cell registry show --json "$1" | jq -r .address; }

@test "users get origin's first address, without the publisher's short name" {
	git init -q --bare --template= host/json
	git init -q --bare --template= backup
	repo config "url.$PWD/host/.insteadOf" work:
	repo remote add origin work:json
	repo remote set-url --add origin "$PWD/backup"
	package_publish json
	[ "$(address_of json)" = "$PWD/host/json" ]
	git -C backup rev-parse --verify v1.0.0
	user_installs json
}

@test "a short name that is in the index already is pointed out, and can be corrected" {
	git init -q --bare --template= host/json
	package_publish json
	index_edit public
	forge_entry 'action move' 'package json' "after $(log_head)" "time $EPOCHSECONDS" 'address work:json'
	sed -i "s/^address .*/address work:json/; s/^head .*/head $(log_head)/" edit/packages/js/json
	index_push
	git config --global "url.$PWD/host/.insteadOf" work:
	refuses 0 "correct it with --address $PWD/host/json" publish packages/json
	cell registry publish packages/json --address work:json
	[ "$(address_of json)" = "$PWD/host/json" ]
	user_installs json
}

@test "the tag goes to origin's pushurl, and no password goes into the index" {
	web_start
	repo remote add origin "${url/\/\////alice:secret@}"
	repo remote set-url --push origin "$PWD/www/json"
	package_publish json
	[ "$(address_of json)" = "$url" ]
	package_new json 1.1.0
	package_publish json
	refuses 2 'a password' publish packages/json --address "ssh://alice:secret@127.0.0.1:$(<port)/json"
	git -C indexes/public log -p >log
	run -1 grep secret log
}

@test "a project keeps its own tags, here or on its server, and still publishes those versions" {
	git init -q --bare --template= origin
	repo remote add origin "$PWD/origin"
	package_commit json
	repo tag -m 'Our release' v1.0.0
	own=$(repo rev-parse v1.0.0)
	package_commit json
	refuses 0 'the release is the current commit, but v1.0.0 is another' publish packages/json
	[ "$(repo rev-parse v1.0.0)" = "$own" ]
	user_installs json

	package_new json 1.1.0
	package_commit json
	repo push -q origin HEAD:refs/tags/v1.1.0
	refuses 0 'the release gets the tag cell-v1.1.0' publish packages/json
	[ "$(git -C origin tag | xargs)" = 'cell-v1.0.0 cell-v1.1.0 v1.1.0' ]
	user_installs json@1.1.0

	rm -r home/carol/.cache
	git -C origin tag -f cell-v1.1.0 cell-v1.0.0
	run -5 user_installs json@1.1.0
	[[ $output == *"it was signed as 'cell-v1.0.0'"* ]]
}

@test "a pointer of Git LFS is not published in place of a file that users get" {
	package_new json 1.0.0 '[provides]' 'headers = ./include/'
	repo lfs install --local --skip-repo
	repo lfs track '*.bin' '*.png'
	mkdir packages/json/include
	seq 2000 | tee packages/json/include/table.bin >packages/json/logo.png
	package_commit json
	refuses 1 "'include/table.bin' is in Git LFS" publish packages/json

	repo lfs untrack '*.bin'
	repo add --renormalize .
	package_commit json
	refuses 0 "warning: 'logo.png' is in Git LFS" publish packages/json
	user_installs json
	seq 2000 | cmp - "$(find home/carol -name table.bin)"
}
