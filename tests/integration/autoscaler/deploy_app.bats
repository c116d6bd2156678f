#!/usr/bin/env bats
# An application on one node: its cells change as one, and its settings with them.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/compile"
load app/app

setup_file() { app_build; }
teardown_file() { node_stop; }
setup() {
	app_enter
	mesh_up 1
}
teardown() { mesh_stop; }

revisions() { cell autoscaler --json | jq -r '[.deployments[] | "\(.cell):\(.revision)"] | sort | join(" ")'; }
plan() { cell deploy --plan --json | jq -r '.changes[] | "\(.cell) \(.what) \(.now) \(.next)"'; }

@test "one deploy brings all cells and their settings, and one undo takes the last deploy back" {
	run -0 cell deploy
	[[ $output == *'billing, revision 1'*'front, revision 1'*'shop runs release 1' ]]
	[ "$(app_page)" = '20 EUR' ]
	[ "$(cell call front show '{}' | jq .offset)" = -1 ]
	[ -z "$(plan)" ]

	app_write 'config.page-size = 50' 'config.currency = "a # $b"' 'instances.front = 2'
	run -0 plan
	[[ $output == *'billing config.currency EUR a # $b'* ]]
	[[ $output == *'front instances 1 2'*'front config.page-size 20 50'* ]]
	[ "$(revisions)" = 'billing:1 front:1' ]
	cell deploy shop.app
	[ "$(app_page)" = '50 a # $b' ]

	sed -i 's/= 50/= 60/' shop.app
	(cd front && cell deploy)
	[ "$(revisions)" = 'billing:2 front:3' ]
	[ "$(cell app show --json | jq -r '.settings[] | select(.setting == "page-size") | .value')" = 60 ]

	cell rollout undo shop
	[ "$(app_page)" = '50 a # $b' ]
	[ "$(revisions)" = 'billing:2 front:4' ]
	cell rollout undo shop --to 1
	[ "$(app_page)" = '20 EUR' ]
	[ "$(cell app list --json | jq -c '.apps[] | [.app, .release, .state]')" = '["shop",5,"as wanted"]' ]

	[ "$(cell place explain shop --json | jq -r .cell | sort | xargs)" = "billing front" ]
	run -3 cell scale shop 2
	[[ $output == *'shop is an application; scale one of its cells'* ]]
	run -3 cell app remove shpo
	[[ $output == *"did you mean 'shop'?"* ]]
	cell app remove shop
	[ "$(revisions)" = '' ]
	[ "$(cell app list --json | jq '.apps | length')" = 0 ]
}

@test "an undo of the first release brings back the cells that were deployed alone" {
	cell deploy ./billing
	cell deploy ./front
	app_write 'config.page-size = 50'
	cell deploy --grant
	[ "$(app_page)" = '50 EUR' ]
	cell rollout undo shop
	[ "$(app_page)" = '20 EUR' ]
	[ "$(revisions)" = 'billing:3 front:3' ]
	[ "$(cell app list --json | jq '.apps | length')" = 0 ]
	cell deploy --grant
	[ "$(app_page)" = '50 EUR' ]
}

@test "no cell changes unless all pass their checks" {
	cell deploy .
	app_write 'config.currency = NOK' 'config.page-sise = 50'
	run -2 cell deploy
	[[ $output == *"shop.app:4: no cell has the setting 'page-sise'; did you mean 'page-size'?" ]]
	app_write 'config.currency = NOK' 'config.page-size = many'
	run -2 cell deploy
	[[ $output == *"shop.app:4: config.page-size must be a whole number, not 'many'"* ]]
	CELLS='front biling' app_write
	run -3 cell deploy
	[[ $output == *"did you mean 'billing'?" ]]

	app_write 'config.currency = NOK'
	echo 'greeter = app' >>front/front.cell
	[[ $(plan) == *'front right (needs --grant) null uses greeter app'* ]]
	run -5 cell deploy
	[[ $output == *'front asks for more: uses greeter app'* ]]

	run ! cell deploy ./front
	[[ $output == *'front belongs to the application shop, so deploy shop.app'* ]]
	[[ $(cell build --deployed -C front) == *'`cell deploy` rolls it out' ]]
	run ! cell swap front
	[[ $output == *'front belongs to the application shop'* ]]
	cell deploy ./front --plan --grant --accept no-app
	[ "$(revisions)" = 'billing:1 front:1' ]
}

@test "if one cell fails, those before it go back, and an undo skips that release" {
	app_write 'config.broken = yes'
	run -8 cell deploy
	[[ $output == *'shop runs what ran before;'* ]]
	[ "$(revisions)" = '' ]

	app_write
	cell deploy
	app_write 'config.currency = NOK' 'config.broken = yes' 'instances = 2'
	run -8 cell deploy
	[[ $output == *'billing, revision 3, has 2 instances'*'shop runs what ran before;'* ]]
	[ "$(app_page)" = '20 EUR' ]
	[ "$(cell app show --json | jq -c '[.release, .state, .deployments[].count]')" = '[2,"as wanted",1,1]' ]

	app_write 'config.currency = SEK'
	cell deploy
	[ "$(cell rollout history shop --json | jq -c '[.history[].outcome]')" = '["done","rolled back","done","rolled back"]' ]
	[[ $(cell rollout history shop) == *'rolled back'*'front: it failed on'* ]]
	cell rollout undo shop
	[ "$(app_page)" = '20 EUR' ]
}

@test "a cell that the file drops ends, and an undo brings it back" {
	app_write 'instances.front = 2'
	cell deploy
	CELLS=billing app_write
	[[ $(plan) == *'front bundle '*' null' ]]
	cell deploy
	[ "$(revisions)" = 'billing:2' ]
	cell rollout undo shop --grant
	[ "$(app_page)" = '20 EUR' ]
	[ "$(cell rollout status front --json | jq .count)" = 2 ]
}

@test "the health tells of an application that a killed deploy has left half new" {
	cell deploy
	app_write 'config.currency = NOK' 'config.page-size = 50'
	cell deploy --wait 1m 2>said 3>&- &
	until_so 60 grep -q 'billing: revision 2' said
	kill -9 $!
	wait $! || true
	cell restart billing
	is_told() { [[ $(cell health 2>&1) == *'front is not as release 2 of shop says; deploy shop.app again'* ]]; }
	until_so 60 is_told
	cell deploy
	[ "$(app_page)" = '50 NOK' ]
	cell health
}

outcomes() { cell rollout history shop --json | jq -r '[.history[].outcome] | join(", ")'; }

# deploy_kill [OPTION...]: kill a deploy during the rollout of billing
deploy_kill() {
	cell deploy "$@" --wait 1m 2>said 3>&- &
	until_so 60 grep -q 'billing: revision 2' said
	kill -9 $!
	wait $! || true
}

@test "history: a release that reached only one cell is not whole, and an undo skips it" {
	cell deploy
	app_write 'config.currency = NOK' 'config.page-size = 50'
	deploy_kill
	cell rollout status billing --wait
	sed -i s/NOK/SEK/ shop.app
	cell deploy
	prints 'done, not whole, done' outcomes
	cell rollout undo shop
	prints '20 EUR' app_page
}

@test "history: a release that a restart has finished is done" {
	cell deploy
	app_write 'config.currency = NOK'
	deploy_kill --strategy canary
	cell restart billing
	prints 'done, done' outcomes
}

@test "a deploy that changes nothing still fails if a cell is not as wanted" {
	cell deploy
	cell drain --detach "${name[1]}"
	run -8 cell deploy
	[[ $output == *'billing is unchanged'*'it is drained'* ]]
}

@test "one command changes an application at a time" {
	cell deploy
	app_write 'config.currency = NOK' 'config.page-size = 50'
	cell deploy --wait 1m 2>said 3>&- &
	until_so 60 grep -q 'billing: revision 2' said
	kill -STOP $!
	for verb in deploy 'rollout undo shop' 'app remove shop'; do
		# shellcheck disable=SC2086 # words
		cell $verb 2>>refused || true
	done
	kill -CONT $!
	wait $!
	[ "$(grep -c 'another command is changing shop, so nothing was changed' refused)" = 3 ]
	[ "$(app_page)" = '50 NOK' ]
}

@test "a Python cell declares a setting in its manifest, and reads it" {
	cell new --language python notes
	# The system's protobuf, so that pip fetches nothing.
	sed -i 's,^exec = .*,exec = /usr/bin/python3 main.py,; s,\.venv ,cell ,' notes/notes.cell
	sed -i '/^\[sandbox\]/a env = CELL_CONFIG_TIMES=1' notes/notes.cell
	sed -i 's/^import threading/import os\n&/; s/(request.count or 1))$/int(os.environ["CELL_CONFIG_TIMES"]))/' notes/main.py
	make -C notes notes_cell.py
	cp -R notes/build/runtime/src/cell notes
	CELLS=notes app_write 'config.times = twice'
	run -2 cell deploy
	[[ $output == *'config.times must be a whole number'* ]]
	CELLS=notes app_write 'config.times = 2'
	cell deploy
	[ "$(cell call notes echo '{"text": "a"}' | jq -r .text)" = aa ]
}
