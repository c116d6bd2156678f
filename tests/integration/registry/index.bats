#!/usr/bin/env bats
# cell registry: indexes, and what a reader finds in a changed one.

load "$CELL_TOP/tests/lib/registry"
load "$CELL_TOP/tests/lib/forge"
load "$CELL_TOP/tests/lib/json"
load "$CELL_TOP/tests/lib/until"

setup() {
	registry_start
	become alice
}

teardown() { [ -z "${server:-}" ] || kill "$server"; }

# index_of LINE...: replace the index public by one with these releases
index_of() {
	rm -rf indexes/public
	printf '%s\n' "$@" | index_maker indexes/public
}

@test "indexes are added, listed and removed, and none is chosen silently" {
	refuses 1 'index add NAME ADDRESS' search
	index_of 'json 1.0.0'
	cell registry index add public "file://$PWD/indexes/public"
	sed -i '$s/$/  # checked/' ~/.config/cell/indexes
	printf '# my own\r\n' >>~/.config/cell/indexes
	cell registry index add --create work 'work #1'
	refuses 7 "already have the index 'work'" index add work indexes/public
	cell registry index list --json | json_says 'map([.name, .head != null]) == [["public", true], ["work", false]]'

	package_new yaml 1.0.0 && package_commit yaml
	refuses 2 'several indexes' publish packages/yaml
	refuses 1 'a package, not an index' index add yaml packages/yaml
	package_new json 2.0.0 && package_publish json --index work
	refuses 7 "'public' and 'work' both have 'json'" show json
	cell registry index remove public
	cell registry show json --json | json_says '.version == "2.0.0"'
	grep -x '# my own' ~/.config/cell/indexes
	refuses 3 "no index 'public'" index remove public
}

@test "names and addresses that look like options are refused" {
	option="--upload-pack=touch $PWD/ran"
	index_of 'json 1.0.0' && become alice public
	refuses 2 'looks like an option' index add -- x "$option"
	refuses 2 'looks like an option' index add -- "$option" indexes/public
	refuses 2 'looks like an option' show -- "$option"
	refuses 2 'protocol other than' index add x "ext::touch $PWD/ran"
	index_edit public
	forge_package bad "$option" "$(echo | sha256)" "$(echo | sha256)"
	index_push
	refuses 1 'looks like an option' search
	[ ! -e ran ]
}

@test "a squashed index verifies; a file that disagrees with the log does not" {
	index_of 'json 1.0.0' && become alice public
	package_new yaml 1.0.0 && package_publish yaml
	index_edit public
	git -C edit checkout -q --orphan squashed
	echo Welcome >edit/README
	index_push
	[ "$(git -C indexes/public rev-list --count main)" = 1 ]
	cell registry yank yaml 1.0.0
	cell registry search --json | json_says 'map(.name) == ["json"]'

	index_edit public
	sed -i /^yanked/d edit/packages/ya/yaml && index_push
	refuses 1 'packages/ya/yaml disagrees with the log' search
	sed -i 's/^license MIT/license GPL/' edit/log/000000 && index_push
	refuses 1 'log/000000, entry 2: the chain of hashes is broken' search
}

@test "a shortened or rewritten log is found, even without the cache" {
	index_of 'json 1.0.0' 'json 1.1.0' && become alice public
	index_of 'json 1.0.0'
	refuses 1 'the log was shortened' show json
	cell registry show --offline json --json | json_says '.version == "1.1.0"'
	rm -rf indexes/public && index_new public
	refuses 1 'the log was shortened' show --refresh json

	index_of 'json 1.0.0' 'json 1.1.0 : other files' 'json 1.2.0'
	cell registry index remove public
	rm -rf ~/.cache
	refuses 1 'entry 2: the log was rewritten' index add renamed indexes/public
	cell registry index add --forget public indexes/public
}

@test "the right to push gives no right to another's package" {
	index_of 'json 1.0.0' && become alice public
	index_edit public
	forge_entry 'action yank' 'package json' "after $(log_head)" "time $EPOCHSECONDS" 'version 1.0.0'
	index_push
	refuses 5 "yank json 1.0.0: the key $(fingerprint_of alice) is not one of the package's keys" search
}

@test "the log grows into a second file, and lookups need no git" {
	index_of p{1..256}' 1.0.0' && become alice public
	package_new json 1.0.0 && package_publish json
	git -C indexes/public cat-file -e main:log/000001
	truncate -s -20 ~/.cache/cell/indexes/*/{snapshot,git/HEAD}
	git init -q --template= ~
	cell registry search --json | json_says 'length == 257'
	[ -z "$(git -C ~ for-each-ref)" ]
	PATH=$CELL_BUILD/bin cell registry show p200
	PATH=$CELL_BUILD/bin cell registry show --refresh p200

	rm -rf indexes/public
	sed -i 's/^seen .*/seen 1/' ~/.local/share/cell/checkpoints/*
	cell registry show json 2>&1 | grep 'warning: using an old copy'
	refuses 4 'transfer failed' show --refresh json
}

@test "files of format 1 are read" {
	sample=$CELL_TOP/tests/formats/index-1
	index_new public && index_edit public
	cp -r "$sample/index/." edit && index_push
	become alice public
	sed "s|/srv/index|$PWD/indexes/public|" "$sample/indexes" >~/.config/cell/indexes
	cp "$sample/checkpoint" ~/.local/share/cell/checkpoints/*
	cell registry show json --json | json_says '.index == "sample" and .releases[0].yanked and (.keys | length) == 2'

	echo 'cell-index 2' >edit/cell.index && index_push
	refuses 1 'needs a newer Cell' search
}

@test "a publisher writes over ssh, and a user reads over https" {
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test \
		-addext subjectAltName=IP:127.0.0.1 -keyout key.pem -out cert.pem
	/usr/bin/python3 -S "$CELL_TOP/tests/lib/git_https.py" cert.pem key.pem >port 3>&- &
	server=$!
	# In place of ssh: run the remote command here.
	export GIT_SSH_VARIANT=simple GIT_SSH_COMMAND='ssh() { [ "$1" = git@127.0.0.1 ] && sh -c "$2"; }; ssh'
	index_new public
	git init -q --bare --template= json.git
	cell registry index add public "ssh://git@127.0.0.1$PWD/indexes/public"
	package_new json 1.0.0 && package_commit json
	refuses 2 'cannot reach a folder' publish packages/json

	until_so 30 test -s port
	web=https://127.0.0.1:$(<port)
	export no_proxy=127.0.0.1
	refuses 4 certificate index add web "$web/indexes/public"
	# An empty folder, or each git would also load all of the system's certificates.
	mkdir empty
	export GIT_SSL_CAINFO=$PWD/cert.pem GIT_SSL_CAPATH=$PWD/empty
	cell registry publish packages/json --address "$web/json.git" --push "git@127.0.0.1:$PWD/json.git"

	become carol
	cell registry index add web "$web/indexes/public"
	cell registry trust add alice "$(key_file alice)"
	echo '[dependencies]' >cell.package
	cell registry install json
	grep -F "$web/json.git" cell.lock
}
