#!/usr/bin/env bats
# Programs that send mail: mail-macros(7).
# shellcheck disable=SC2086,SC2154 # lists of words, which the helpers set

load "$CELL_TOP/tests/integration/resilience/cells"
load "$CELL_TOP/tests/lib/follow"
load smtp

setup() {
	compile_setup
	node_start 'test = yes'
	project_enter "$dir/project" club
	cp "$BATS_TEST_DIRNAME"/club/* .
}
teardown() { node_stop; }

joins() { jq -n --arg address "$1" --arg name "$2" '{$address, $name}' | cell call club join -; }
recipients() { cell mail list --json | jq -r '.mails[].to' | xargs; }

@test "a mail commits with its transaction, and its values are escaped in HTML" {
	cellc --start $flags -o club club.c $main $libs
	cell_from club club 'celldb = app macro' 'mail = app'
	run -5 joins eve@example.org Eve
	run -2 joins bob@example.org $'Bob\nBcc: eve@example.org'
	[[ $output == *'the subject has a line break'* ]]
	run -2 joins $'bob@example.org\n' Bob
	node_kill mail
	joins ada@example.org "<Ada> & \"Zoë's\" {{name}}"
	until_so 60 prints ada@example.org recipients
	[ "$(cell db count member)" = 1 ]
	diff <(cell mail show --json | jq -j '.message | .subject, "\n", .text, .html') - <<-'E'
		Welcome, <Ada> & "Zoë's" {{name}}
		<Ada> & "Zoë's" {{name}} is a member since 1970-01-01 00:00 UTC. Locker: none
		- entry: 20 €
		- discount: -5 €
		<style>p { margin: 0 }</style><p title="&lt;Ada&gt; &amp; &quot;Zoë&#39;s&quot; {{name}}">100% welcome</p>
	E
	sed -i s/euros/euro/ welcome.txt
	run -1 cellc --start $flags -c club.c
	[[ $output == *"welcome.txt:5: struct welcome has no member 'euro'"*"did you mean 'euros'"* ]]
}

@test "a test reads its mail, and its node takes no server" {
	cellc --start $flags -o tested tested.c $libs
	./tested
	run ! cell mail server smtp://127.0.0.1:1 --from a@example.org
	[[ $output == *"a test's node sends no mail"* ]]
}

@test "a mail from Python commits with its transaction" {
	cp -r "$CELL_TOP/clients/python/src/cell" .
	cell generate mail --language python --output mail_cell.py
	cat >sender.cell <<-E
		[cell]
		language = python
		exec = /usr/bin/python3 -B sender.py
		[sandbox]
		files = sender.py mail_cell.py cell
		[uses]
		celldb = app macro
		mail = app
	E
	chmod -R a+rX .
	cell -q run sender.cell || true # it may end before the command asks for its health
	until_so 60 prints python@example.org recipients
}

@test "the example of the manual runs as typed" {
	node_stop
	node_folder mail
	export HOME=$dir CELL_TELEMETRY_HTTP=off
	cd "$dir" || return
	compile_by_make
	follow mail-macros.7 EXAMPLES || { cell -q down; false; }
	rm -rf "$dir"
}
