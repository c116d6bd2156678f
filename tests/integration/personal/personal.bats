#!/usr/bin/env bats
# Personal data in stored messages: personal-messages(7).
# shellcheck disable=SC2154 # the helpers set variables

load club
load ../mail/smtp

setup() { node_start; }
teardown() {
	smtp_stop
	node_stop
}

look() { cell call club look "{\"id\": $1}" | jq -r '.name // ""'; }
job() { cell jobs show "club/$1" "$2" --json "${@:4}" | jq -r "$3"; }
mails() { cell mail list --json | jq -r "[.mails[] | $1] | join(\" \")"; }

@test "a marker passes each holder, is in no file, and is absent after a forget" {
	smtp_start
	smtp_use
	club_start
	[ "$(club_join 7)" = zebra-ada ]
	cell jobs signal club/admit 7 word zebra-word
	club_gets {topic,picky,task,step,event,outbox}:7:ZEBRA-ADA signal:7:ZEBRA-WORD \
		no:0:ZEBRA-ROAD no:1:ZEBRA-TOWN guest:20: guest:21:ZEBRA-BOB card:1234:ZEBRA-ADA
	[ "$(club_join 7)" = zebra-ada ]
	run -2 club_join 7 zebra-eve
	[ "$(look 7) $(look 7)" = 'zebra-ada zebra-ada' ]
	[ "$(club_log | grep -c got:computed:7)" = 1 ]
	cell call club invite '{"id": 8, "name": "zebra-cy", "email": "zebra8@example.org"}'
	until_so 60 prints 'Hello zebra-cy' smtp_got zebra8@example.org

	# Commands hide the members, open them, and seal what they are given.
	until_so 60 prints '(secret) NOT_FOUND: who is *********?' dead_letter '"\(.value.name) \(.error)"'
	[ "$(dead_letter '.value.guests[1].name' --show-secrets)" = zebra-bob ]
	until_so 60 prints zebra-ada job remind 7 .output.name --show-secrets
	[ "$(job remind 7 .input.name)" = '(secret)' ]
	[[ $(cell events show club/profile 7 --show-secrets) == *zebra-ada* ]]
	cell stream publish people '{"id": 8, "name": "zebra-cy"}'
	cell jobs run club/remind '{"id": 8, "name": "zebra-cy"}' --id 8
	club_gets {topic,task}:8:ZEBRA-CY
	until_so 60 grep -q quoted-zebra7 "$smtp/offered"
	holds_only_envelopes "$dir"

	run -0 cell security export club/member:7
	for text in 'topic people' 'dead letters people/picky' zebra-town zebra-word 'Welcome, zebra-ada'; do
		[[ $output == *"$text"* ]]
	done
	[[ $output != *zebra-bob* ]]

	cell security forget club/member:7 --yes
	[ "$(club_join 7)/$(look 7)" = / ]
	[ "$(dead_letter 'select(.key == "7").value | .name, .guests[1].name' --show-secrets | xargs)" = 'null zebra-bob' ]
	cell jobs signal club/admit 7 end
	cell events rebuild club/badges
	cell stream seek people greet start
	club_gets {topic,step,signal,event}:7:
	until_so 60 prints 'done' job admit 7 .state
	cell call club invite '{"id": 7}'
	cell mail retry --state waiting
	until_so 60 prints 'forgotten sent forgotten' mails .state
	cell health mail
	holds_only_envelopes "$dir"
}
