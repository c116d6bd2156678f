#!/usr/bin/env bats
# cell registry: the publisher's side.

load "$CELL_TOP/tests/lib/registry"
load "$CELL_TOP/tests/lib/forge"
load "$CELL_TOP/tests/lib/json"
load "$CELL_TOP/tests/lib/until"

setup() {
	registry_start
	index_new public
	become alice public
	package_new json 1.0.0
}

teardown() { [ -z "${agent:-}" ] || kill "$agent"; }

# hook REPOSITORY NAME SCRIPT: the server runs SCRIPT during its next push only
hook() {
	mkdir -p "$1/hooks"
	printf '#!/bin/sh\nrm "$0"\n%s\n' "$3" >"$1/hooks/$2"
	chmod +x "$1/hooks/$2"
}

versions() { cell registry show --json "$1" | jq -r '[.releases[].version] | join(" ")'; }

@test "init, publish, search and show; the tree hash is the documented one" {
	cell registry init packages/clock
	refuses 7 'exists already' init packages/clock
	cd packages/clock
	sed -i 's/^# summary.*/summary = Tells the "time" as JSON, grün/; s/^# keywords.*/keywords = date ntp/' cell.package
	mkdir a && echo run >'a/b c' && chmod +x a/* && ln -s 'a/b c' a-link
	package_publish clock
	release_agrees clock 0.1.0 alice
	hash=$(printf '%s\n' "120000 $(printf 'a/b c' | sha256) a-link" "100755 $(sha256 <'a/b c') a/b c" \
		"100644 $(sha256 <cell.package) cell.package" | sha256)
	package_publish json

	become carol public
	cell registry show clock --json | json_says ".releases[0].tree == \"$hash\" and .keywords == [\"date\", \"ntp\"]"
	cell registry show clock | grep -F "$(fingerprint_of alice)"
	cell registry search json --json | json_says 'map(.name) == ["json", "clock"]'
	cell registry search 'NTP grün' --json | json_says 'map(.name) == ["clock"]'
	cell registry search ntp package --json | json_says '. == []'
	refuses 3 "did you mean 'clock'" show clokc
	git -C "$REGISTRY/indexes/public" fsck --strict
}

@test "a refused or dry publish leaves no tag, and a version never changes" {
	cd packages/json
	refuses 1 'no commit' publish
	package_publish json --dry-run
	refuses 3 'no signing key' publish --key nowhere
	ssh-keygen -q -t ecdsa -N '' -f ~/ecdsa
	refuses 5 'not ssh-ed25519' publish --key ~/ecdsa
	refuses 2 'looks like an option' publish --address=--upload-pack=true
	ln -s /nonexistent link && git add link
	refuses 1 "'link' has changed" publish
	package_commit json
	refuses 5 "the link 'link' is absolute" publish
	[ -z "$(git tag)" ]

	git reset -q --hard HEAD^ && git tag -m $'Release\n\ncell-release 1' v1.0.0
	refuses 5 'the tag is not signed' publish
	git tag -d v1.0.0
	cell registry publish
	cell registry publish
	touch new && package_commit json
	refuses 7 'published with other files' publish
}

@test "only a package's keys publish and yank; they rotate and expire" {
	package_publish json
	package_new json 1.1.0 && package_commit json
	become bob public
	package_new yaml 1.0.0 && package_publish yaml
	stranger="the key $(fingerprint_of bob) is not one of the package's keys"
	refuses 5 "$stranger" publish packages/json
	refuses 5 "$stranger" yank json 1.0.0
	refuses 5 "$stranger" key add json "$(key_file bob)"

	become alice
	refuses 1 'last valid key' key retire json "$(key_of alice)"
	refuses 2 'not a date' key add json "$(key_file bob)" --expires 2999-02-30
	cell registry key add json "$(key_file bob)" --expires 2999-01-01
	cell registry key retire json "$(key_of alice)"
	refuses 5 'is retired' publish packages/json

	become bob
	cell registry publish packages/json
	release_agrees json 1.1.0 bob
	cell registry yank json 1.1.0 --reason 'loses data'
	cell registry show json --json | json_says '.version == "1.0.0" and .releases[0].reason == "loses data"
		and .keys[0].retired and .keys[1].expires == "2999-01-01T00:00:00Z"'
	cell registry yank --undo json 1.1.0
	cell registry search json --json | json_says '.[0].version == "1.1.0"'
	refuses 3 'no such version' yank json 9.0.0
}

@test "a backdated tag of an expired key passes git, but not the index" {
	package_publish json
	become bob public
	cell registry key add json "$(key_file bob)" --expires 2021-01-01 --key home/alice/.ssh/id_ed25519
	package_new json 1.1.0 && package_commit json
	hash=$(echo "100644 $(sha256 <packages/json/cell.package) cell.package" | sha256)
	GIT_COMMITTER_DATE=2020-06-01T00:00:00Z forge_tag packages/json v1.1.0 json 1.1.0 "$hash"
	echo "bob valid-before=\"20210101\" $(<"$(key_file bob)")" >signers
	git -C packages/json -c gpg.ssh.allowedSignersFile="$PWD/signers" verify-tag v1.1.0
	refuses 5 'expired at 2021-01-01' publish packages/json

	index_edit public
	forge_entry 'action release' 'package json' "after $(log_head)" 'time 1590969600' "address $PWD/packages/json" \
		'version 1.1.0' "tree $hash" "tag $(git -C packages/json cat-file tag v1.1.0 | sha256)"
	index_push
	refuses 5 'expired at 2021-01-01' show json
}

@test "a publisher who loses the push tries again, unless the winner took the name" {
	become bob public
	package_new yaml 1.0.0 && package_commit yaml
	package_new toml 1.0.0 && package_commit toml
	cp -r packages/toml bobs-toml
	become alice
	hook indexes/public update "HOME='$PWD/home/bob' cell registry publish '$PWD/packages/yaml'"
	package_publish json
	[ "$(git -C indexes/public log --format=%s | xargs)" = 'release json 1.0.0 release yaml 1.0.0' ]
	hook indexes/public update "HOME='$PWD/home/bob' cell registry publish '$PWD/bobs-toml'"
	refuses 5 "not one of the package's keys" publish packages/toml
}

@test "two users publish four packages at once" {
	become bob public
	for name in alice-1 bob-1 alice-2 bob-2; do
		(become "${name%-*}" && package_new $name 1.0.0 && package_publish $name &&
			release_agrees $name 1.0.0 "${name%-*}") 3>&- &
		pids+=($!)
	done
	for pid in "${pids[@]}"; do wait "$pid"; done
	cell registry search --json | json_says 'length == 4'
}

@test "a publish that is killed before or after each push can be run again" {
	git init -q --bare --template= origin
	git -C packages/json remote add origin ../../origin
	package_commit json
	for place in {origin,indexes/public}:{pre,post}-receive; do
		hook "${place%:*}" "${place#*:}" 'kill -9 $PUBLISHER; exit 1'
		run -137 sh -c 'PUBLISHER=$$ exec cell-registry publish packages/json'
	done
	# A killed git leaves its lock behind.
	touch "$(echo ~/.cache/cell/indexes/*)/git/refs/fetched.lock"
	cell registry publish packages/json
	[ "$(versions json)" = 1.0.0 ]
	[ "$(git -C origin rev-parse v1.0.0)" = "$(git -C packages/json rev-parse v1.0.0)" ]
	release_agrees json 1.0.0 alice
}

@test "a server's refusal is shown" {
	hook indexes/public pre-receive 'echo closed today; exit 1'
	sed -i /^rm/d indexes/public/hooks/pre-receive
	package_commit json
	refuses 4 'closed today' publish packages/json
}

@test "a key with a passphrase signs, and so does git's key in an agent" {
	cp ~/.ssh/id_ed25519 plain
	ssh-keygen -q -p -a 1 -N secret -f ~/.ssh/id_ed25519
	printf '#!/bin/sh\necho secret\n' >askpass && chmod +x askpass
	SSH_ASKPASS=$PWD/askpass SSH_ASKPASS_REQUIRE=force package_publish json

	export SSH_AUTH_SOCK=agent
	ssh-agent -D -a agent 3>&- &
	agent=$!
	until_so 30 ssh-add plain
	rm plain ~/.ssh/id_ed25519
	git config --global gpg.format ssh
	git config --global user.signingKey "key::$(<"$(key_file alice)")"
	package_new json 1.1.0 && package_publish json
	release_agrees json 1.1.0 alice
}

@test "publish says all that is missing before it builds, and its advice works" {
	become bob
	rm ~/.ssh/id_ed25519*
	git init -q --template= .
	mkdir "bob's" && cd "bob's"
	cell new -q parrot
	run -3 cell registry publish ./parrot
	echo "$output"
	[ "${#lines[@]}" -eq 6 ]
	[[ $output == *'registry init'*'git init'*'no commit'*'no index'*'no signing key'* ]]

	sed -n 's/^- .*(run: \(.*parrot.*\))$/\1/p' <<<"$output" | sh -e
	cell registry index add public "$REGISTRY/indexes/public"
	sed -n "s/.*or run: \(.*\)/\1 -N ''/p" <<<"$output" | sh -e
	sed -i '$a [build]\ncommand = exit 42' parrot/cell.package
	git -C parrot commit -qam 'Stop early'
	refuses 1 'the build failed with status 42' publish ./parrot
}

@test "a key that cannot sign and a file that is not committed are named before the build" {
	package_publish json
	package_new json 1.1.0 '[build]' 'command = exit 42' 'inputs = ./here/ gone'
	package_commit json
	touch packages/json/here
	refuses 3 "'here' is not committed" publish packages/json
	refuses 3 "'gone' does not exist" publish packages/json
	package_new json 1.1.0 '[build]' 'command = exit 42'
	package_commit json
	refuses 3 'no signing key' publish packages/json --key nowhere
	cp "$(key_file alice)" alone.pub
	refuses 1 'no ssh agent has the key' publish packages/json --key alone.pub
	install -m 644 ~/.ssh/id_ed25519 open
	refuses 1 'chmod 600 open' publish packages/json --key open
	become bob public
	refuses 5 "not one of the package's keys" publish packages/json
}

@test "a project in another language is told when it needs make vendor" {
	cell new -q --language python snake
	cell registry init snake
	echo six >>snake/requirements.txt
	refuses 1 "third_party is missing (run: make -C $(realpath snake) vendor)" publish snake
	run -2 make -C snake package
	mkdir -p snake/third_party/mine
	run -2 make -C snake vendor
	rmdir snake/third_party/mine
	(cd snake && sha256sum requirements.txt >third_party/SHA256SUMS)
	git -C snake add . ':!third_party'
	git -C snake commit -qm first
	refuses 3 "'third_party/SHA256SUMS' is not committed" publish snake
	echo attrs >>snake/requirements.txt
	refuses 1 'third_party is older than requirements.txt' publish snake
}

@test "a committed secret gets a warning" {
	cd packages/json
	echo PASSWORD=made-up >.env
	git add .
	git commit -qm Settings
	[[ $(cell registry publish --dry-run 2>&1) == *'warning: .env looks like a secret'* ]]
}
