#!/usr/bin/env bats
# Jobs, signals and requests that are renamed or removed while runs wait.

load site

setup() { site_start; }
teardown() { site_stop; }

# shop_write: each job notes in its run's row what it has done, and in which version.
# These functions mean the cell $at, if that is set.
shop_write() {
	site_program "${at:-shop}" <<-'C'
		#include <cell/jobs.h>
		#define VERSION "1"
		struct [[db::table]] diary { [[db::key]] uint64_t id; const char *text; };
		struct [[cell::message]] order { uint64_t id; const char *word; };
		struct [[cell::message]] bill { uint64_t id; };
		struct [[cell::message]] receipt { const char *key; };

		[[db::atomic]] static int note(struct cell_call *call, uint64_t id, const char *word)
		{
			struct diary row = { id, "" };

			(void)diary_get(call, id, &row);
			row.text = cell_arena_printf(cell_arena(call), "%s%s" VERSION " ", row.text, word);
			return diary_put(call, &row);
		}
		[[jobs::task(unique = "{id}", retries = 0), db::atomic]]
		static int mail(struct cell_call *call, const struct order *in) { return note(call, in->id, "mail"); }
		[[cell::handler, db::atomic]] static int post(struct cell_call *call, const struct order *in)
		{
			return note(call, in->id, "post") ?: mail_later(call, in, *in->word ? in->word : NULL);
		}
		// The workflow
		[[jobs::step]] static int charge(struct cell_call *call, const struct bill *in, struct receipt *out)
		{
			out->key = jobs_key(call);
			return note(call, in->id, "charge");
		}
		[[jobs::step]] static int ship(struct cell_call *call, const struct order *in) { return note(call, in->id, in->word); }
		[[jobs::workflow(unique = "{id}")]]
		static int fulfil(struct cell_call *call, const struct order *in, struct receipt *out)
		{
			struct order paid = *in;

			return charge(call, &(struct bill){ in->id }, out) ?: jobs_await(call, "paid", "3d", &paid.word)
				?: ship(call, &paid) ?: jobs_await(call, "arrived", "3d", NULL);
		}
		[[cell::handler]] static int buy(struct cell_call *call, const struct order *in) { return fulfil_start(call, in, NULL); }
		[[cell::handler]] static int tell(struct cell_call *call, const struct order *in)
		{
			return fulfil_signal(call, cell_arena_printf(cell_arena(call), "%d", (int)in->id), in->word, "told");
		}
	C
}

# shop_edit SED-SCRIPT: build version 2
shop_edit() {
	sed -i "s/VERSION \"1\"/VERSION \"2\"/; $1" "${at:-shop}/${at:-shop}.c"
	site_build
}

shop_deploy() {
	shop_write
	site_build
	site_deploy
}

# shop METHOD ID [WORD]
shop() { cell call "${at:-shop}" "$1" "{\"id\": $2, \"word\": \"${3:-}\"}" >/dev/null; }
diary() { cell db get --json "${at:-shop}/diary" "$1" | jq -r '.text | rtrimstr(" ")'; }
# field JOB ID FILTER
field() { cell jobs show --json "${at:-shop}/$1" "$2" | jq -r "$3"; }
# reaches JOB ID STATE-OR-WAIT
reaches() { until_so 60 prints "$3" field "$1" "$2" 'if .waits_for > "" then .waits_for else .state end'; }
kinds() { cell jobs --json | jq -r '[.jobs[] | "\(.job):\(.kind)"] | join(" ")'; }
# counted JOB FILTER
counted() { cell jobs --json | jq -r ".jobs[] | select(.job == \"${at:-shop}/$1\") | $2"; }
signals() { cell app show | awk '$2 == "signal" { print $3 }' | xargs -d '\n'; }

# signal_store ID FILTER: store "settled" as a process does that started before the rename
signal_store() {
	key=$(cell db get --json shop/cell_jobs fulfil "$1" | jq -r .key)
	cell db get --json shop/cell_job_steps "$key" 3 paid 1 |
		jq -c '.kind = 4 | .name = "settled" | .until = 0 | .text = "late"' | cell db put shop/cell_job_steps
	cell db get --json shop/cell_jobs fulfil "$1" | jq -c "$2 | .n_signals = 1" | cell db put shop/cell_jobs
}

@test "a version declares the signals that it waits for" {
	site_program shop <<-'C'
		#include <cell/jobs.h>
		#define SHIPPED "ship" "ped"
		struct [[cell::message]] order { const char *word; };
		[[jobs::workflow]] static int fulfil(struct cell_call *call, const struct order *in)
		{
			(void)in;
			return jobs_await(call, "paid", "3d", NULL) ?: jobs_await(call, SHIPPED, NULL, NULL)
				?: jobs_await(call, "paid", NULL, NULL);
		}
	C
	site_build
	site_deploy
	[ "$(signals)" = "paid shipped" ]

	sed -i 's/"paid", NULL/*in->word ? in->word : "x", NULL/' shop/shop.c
	site_build
	site_deploy
	[ "$(signals)" = "* paid shipped" ]
}

@test "a renamed task keeps its runs, and both versions add and run them" {
	shop_deploy
	shop post 1
	shop post 2 1h
	shop post 3 1h
	reaches mail 1 'done'
	shop_edit 's/int mail(/int letter(/; s/mail_later/letter_later/'
	run ! site_deploy
	[[ $output == *"has 2 unfinished runs"*"[renamed] job.mail = letter"* ]]
	site_add renamed 'job.mail = letter'

	site_deploy --strategy canary --steps 50%,100% --wait 1h 3>&- &
	deployer=$!
	until_so 60 prints watching eval "cell rollout status shop --json | jq -r .rollout.phase"
	for id in $(seq 100 139); do shop post "$id"; done
	until_so 60 prints 41 counted letter .done
	run -0 eval "cell db scan --json shop/diary | jq -r 'select(.id | tonumber >= 100).text'"
	[ "$(grep -cx 'post. mail. ' <<<"$output")" = 40 ]
	[[ $output == *post1* && $output == *post2* ]]
	cell health jobs
	cell rollout undo shop
	wait "$deployer" || [ $? = 8 ]
	until_so 60 prints "shop/fulfil:workflow shop/mail:task" kinds

	site_deploy
	[ "$(kinds)" = "shop/fulfil:workflow shop/letter:task" ]
	shop post 2
	[ "$(counted letter '[.waiting, .done] | @csv')" = 2,41 ]
	cell jobs retry shop/letter 2
	reaches letter 2 'done'
	[ "$(diary 2)" = "post1 post2 mail2" ]
	run ! cell jobs show shop/letter 9
	[[ $output == *"shop/letter has no run '9'"* ]]

	# The old function has committed, but the end of its attempt is lost.
	cell db get --json shop/cell_jobs mail 1 | jq -c '.state = 1' | cell db put shop/cell_jobs
	reaches letter 1 'done'
	[ "$(field letter 1 .attempts) $(diary 1)" = "2 post1 mail1" ]

	shop post 4 1h
	site_undo
	[ "$(kinds)" = "shop/fulfil:workflow shop/mail:task" ]
	cell jobs retry --all --state waiting shop/mail
	until_so 60 prints 44 counted mail .done
	[ "$(diary 3), $(diary 4)" = "post1 mail1, post2 mail1" ]
	cell health jobs
}

@test "a workflow, its signal and its messages are renamed while runs wait" {
	shop_deploy
	for id in 1 2 3 4 5; do shop buy $id; done
	shop tell 1 paid
	reaches fulfil 1 "signal arrived"
	for id in 2 3 4 5; do reaches fulfil $id "signal paid"; done
	cell jobs run shop/fulfil --id 6 --delay 1h '{"id": 6}'
	cell jobs signal shop/fulfil 6 paid early
	key=$(cell db get --json shop/cell_jobs fulfil 1 | jq -r .key)

	shop_edit 's/"paid"/"settled"/; s/fulfil/process/; s/struct order/struct purchase/; s/\]\] order/]] purchase/
		s/\<bill\>/invoice/g; s/\<receipt\>/proof/g'
	site_add renamed 'job.fulfil = process'
	run ! site_deploy
	[[ $output == *"has 6 unfinished runs"*"[renamed] signal.paid = settled"* ]]
	site_add renamed 'signal.paid = settled'
	site_deploy

	reaches process 2 "signal settled"
	shop tell 2 settled
	shop tell 3 paid
	cell jobs signal shop/process 4 settled typed
	cell jobs retry shop/process 6
	shop buy 1
	for id in 7 8; do shop buy $id; done
	shop tell 7 settled
	for id in 2 3 4 6 7; do reaches process $id "signal arrived"; done
	shop tell 1 arrived
	reaches process 1 'done'
	[[ $(field process 1 .output.key) == "$key"-* ]]
	[ "$(diary 1), $(diary 2), $(diary 3)" = "charge1 told1, charge1 told2, charge1 told2" ]
	[ "$(diary 4), $(diary 6)" = "charge1 typed2, charge2 early2" ]
	reaches process 8 "signal settled"

	signal_store 5 '.due = 0'
	reaches process 5 "signal arrived"
	# The attempt that this one has woken did not know the name.
	shop buy 9
	reaches process 9 "signal settled"
	signal_store 9 .

	site_undo
	reaches fulfil 9 "signal arrived"
	reaches fulfil 8 "signal paid"
	shop tell 8 settled
	for id in 2 7 8; do shop tell $id arrived; done
	for id in 2 7 8; do reaches fulfil $id 'done'; done
	[ "$(diary 7), $(diary 8)" = "charge2 told2, charge2 told1" ]
	cell health jobs
}

# posts_begin ID: the present cell gets orders from ID on, until it has ended
posts_begin() {
	(
		for ((id = $1; ; id++)); do
			shop post $id || break
			echo $id >>posted
		done 2>ended
		! grep -i 'job\|run\|table' ended
	) 3>&- &
	poster=$!
}

# all_mailed: each order has had one mail
all_mailed() {
	diff posted <(cell db scan --json "$at/diary" |
		jq -r 'select(.text | test("^post. mail. $")).id' | sort -n) >/dev/null
}

@test "a renamed cell keeps its runs and schedules under load, through a rollback and an undo" {
	local tick='$a [[jobs::every("1h")]] static int tick(struct cell_call *call) { return note(call, 0, "tick"); }'
	shop_write
	sed -i "$tick" shop/shop.c
	site_build
	site_deploy
	shop post 1 1h
	for id in 2 3; do shop buy $id; done
	for id in 2 3; do reaches fulfil $id "signal paid"; done
	cell jobs run shop/tick --id later --delay 1h
	posts_begin 100

	site_cells store
	site_add renamed 'cell.shop = store'
	site_add renamed 'job.mail = letter'
	site_add renamed 'signal.paid = settled'
	at=store shop_write
	sed -i "s/int mail(/int letter(/; s/mail_later/letter_later/; s/\"paid\"/\"settled\"/; s/VERSION \"1/VERSION \"2/; $tick" store/store.c
	cp store/store.c good.c
	at=store shop_edit '$a [[cell::start]] int fail(struct cell_call *call) \
		{ return diary_get(call, 2, &(struct diary){ 0 }) ? 0 : cell_refuse(call, CELL_INTERNAL, "not here"); }'
	run ! site_deploy
	[[ $output == *"not here"* ]]
	until_so 60 prints "shop/fulfil:workflow shop/mail:task shop/tick:every" kinds

	cp good.c store/store.c
	site_build
	site_deploy
	wait "$poster"
	at=store
	until_so 60 prints "store/fulfil:workflow store/letter:task store/tick:every" kinds
	until_so 60 all_mailed
	[ "$(field tick later .state)" = waiting ]
	cell -q retire jobs
	shop buy 2
	shop tell 2 settled
	reaches fulfil 2 "signal arrived"
	[ "$(diary 2)" = "charge1 told2" ]
	# The old cell has committed, but the end of its attempt is lost.
	cell db get --json store/cell_jobs mail 100 | jq -c '.state = 1' | cell db put store/cell_jobs
	reaches letter 100 'done'
	cell health jobs

	posts_begin 100000
	site_undo
	wait "$poster"
	at=shop
	until_so 60 prints "shop/fulfil:workflow shop/mail:task shop/tick:every" kinds
	until_so 60 all_mailed
	shop tell 3 paid
	cell jobs retry shop/mail 1
	cell jobs retry shop/tick later
	reaches fulfil 3 "signal arrived"
	reaches mail 1 'done'
	reaches tick later 'done'
	cell health jobs
}

@test "the old name of a cell retries its own attempts before it ends" {
	local flaky='s/retries = 0/retries = 100/
		s/{ return note(call, in->id, "mail"); }/{ return diary_get(call, 9, \&(struct diary){ 0 }) ? CELL_UNAVAILABLE : note(call, in->id, "mail"); }/'
	shop_write
	sed -i "$flaky" shop/shop.c
	site_build
	site_deploy
	shop post 1
	site_cells store
	site_add renamed 'cell.shop = store'
	at=store shop_write
	at=store shop_edit "$flaky"
	run ! site_deploy
	[[ $output == *"shop goes on, as it has runs"*"cell jobs list shop"* ]]
	cell jobs list shop

	at=store
	cell db put store/diary id=9 text=x
	cell jobs retry store/mail 1
	reaches mail 1 'done'
	[ "$(diary 1)" = "post1 mail1" ]
	cell forget shop
	shop post 2
	reaches mail 2 'done'
	[ "$(diary 2)" = "post2 mail2" ]
}

# mail_move: store gets the task of shop, as letter. It notes its runs in its own diary.
mail_move() {
	site_cells shop store
	site_add renamed 'job.shop/mail = store/letter'
	at=store shop_write
	sed -i '/The workflow/,$d; s/int mail(/int letter(/; s/mail_later/letter_later/; s/VERSION "1/VERSION "2/' store/store.c
	shop_edit '/jobs::task/,/^static int mail/d; s/ ?: mail_later(.*);/;/'
}

@test "a task moves to a new cell with its waiting runs, and an undo takes them back" {
	shop_deploy
	for id in 1 2 3 4; do shop post $id 1h; done
	# Its attempt has committed, but the end of that is lost.
	cell db get --json shop/cell_jobs mail 4 | jq -c '.token = 7' | cell db put shop/cell_jobs
	mail_move
	cell db get --json shop/cell_jobs mail 3 | jq -c '.attempts = 1' | cell db put shop/cell_jobs
	run -1 site_deploy --check
	[[ $output == *"shop/mail cannot move yet, as 1 of its runs wait for a retry"* ]]
	cell jobs cancel shop/mail 3
	run -1 site_deploy --check
	[[ $output == *"an id that both start may run twice"*"--accept repeats"* ]]
	site_deploy --accept repeats

	at=store
	until_so 60 prints 2,1 counted letter '[.waiting, .failed] | @csv'
	[[ $(field letter 4 .error) == *"its former cell has begun an attempt"* ]]
	until_so 60 eval '! cell health jobs'
	cell jobs cancel store/letter 4
	cell jobs retry store/letter 1
	reaches letter 1 'done'
	shop post 2
	[ "$(diary 1), $(diary 2)" = "mail2, post2" ]
	# A last instance of the old version adds one.
	cell jobs run shop/mail --id 5 '{"id": 5}'
	reaches letter 5 'done'
	[ "$(diary 5)" = mail2 ]
	shop post 6 1h
	cell health jobs

	site_undo
	at=shop
	until_so 60 prints 2 counted mail .waiting
	cell -q retire jobs
	cell db get --json store/cell_jobs letter 5 | jq -c '.state = 1 | .token = 0' | cell db put store/cell_jobs
	cell jobs retry --all --state waiting shop/mail
	for id in 2 5 6; do reaches mail $id 'done'; done
	[ "$(diary 2), $(diary 6)" = "post1 mail1, mail1" ]
	cell health jobs
}

@test "a task that moves runs once under load, also if the deploy fails" {
	shop_deploy
	sed -i '/The workflow/,$d' shop/shop.c
	mail_move
	# The last cell fails, after the other two have passed.
	mkdir last
	cp /bin/false last
	printf '[cell]\nexec = false\n[uses]\nshop = app\nstore = app\n' >last/last.cell
	sed -i 's/^cells = .*/cells = store shop last/' site.app
	(
		for ((id = 1; ; id++)); do
			[ ! -e stop ] || break
			cell jobs run shop/mail --id $id --delay 2s "{\"id\": $id}" >/dev/null
			echo $id >>posted
			sleep 0.1
		done
	) 3>&- &
	poster=$!
	run ! site_deploy --accept repeats --accept callers
	[[ $output == *"store, revision 1"*"site goes back"* ]]
	sed -i 's/ last$//' site.app
	site_deploy --accept repeats --accept callers
	touch stop
	wait "$poster"
	mailed() { for cell in shop store; do cell db scan --json $cell/diary; done | jq -r 'select(.text | test("^mail. $")).id' | sort -n; }
	until_so 60 prints "$(cat posted)" mailed
	cell health jobs
}

@test "the plan warns of a schedule in another cell, and of an old program's new signal" {
	local tick='[[jobs::every("1h")]] static int tick(struct cell_call *) { return 0; }'
	shop_write
	echo "$tick" >>shop/shop.c
	site_build
	site_deploy
	shop buy 1
	site_program clock <<<"#include <cell/jobs.h>"$'\n'"$tick"
	site_cells shop clock
	shop_edit '/int tick/d; s/?: ship(call, &paid)/& ?: jobs_await(call, "packed", "3d", NULL)/'
	run -0 site_deploy --check
	[[ $output == *'the schedule shop/tick goes and clock/tick comes'* ]]
	[[ $output != *'wait again'* ]]

	# An earlier release leaves no such note.
	sed -i 's/checks-waits/checks-xxxxx/' shop/build/shop
	run -0 site_deploy --check
	[[ $output == *'a sleep or a signal has another name there, unfinished runs wait again'* ]]
}

@test "a task cannot move to another request, and a workflow or a schedule stays" {
	shop_deploy
	shop buy 1
	cp shop/shop.c kept.c
	mail_move
	sed -i 's/order { uint64_t id;/& bool is_gift;/' store/store.c
	echo '[[jobs::every("1h")]] static int tick(struct cell_call *) { return 0; }' >>store/store.c
	site_build
	run -1 site_deploy --check --accept repeats
	[[ $output == *"shop/mail takes a request with other fields in its new cell"* ]]
	site_cells shop store
	site_add renamed 'job.shop/tick = store/tick'
	run -1 site_deploy --check
	[[ $output == *"no line moves a schedule"* ]]

	site_cells shop store
	site_add renamed 'job.shop/fulfil = store/fulfil'
	at=store shop_write
	shop_edit '/The workflow/,$d'
	run -1 site_deploy
	[[ $output == *"keep it also in shop until its runs have finished, and start new runs in store"* ]]
	site_cells shop store
	cp kept.c shop/shop.c
	site_build
	site_deploy
	cell health jobs
}

@test "a renamed cell must take the requests of its waiting runs" {
	shop_deploy
	shop post 1 1h
	site_cells store
	site_add renamed 'cell.shop = store'
	at=store shop_write
	at=store shop_edit 's/struct order/struct purchase/; s/\]\] order/]] purchase/; s/word/code/g'
	run ! site_deploy --accept numbers
	[[ $output == *"1 unfinished run with the request Order, and now takes Purchase"* ]]
}

@test "a renamed request or step message with other fields is refused" {
	shop_deploy
	shop buy 1
	reaches fulfil 1 "signal paid"
	shop_edit 's/\<bill\>/invoice/g; s/invoice { uint64_t id;/& bool is_due;/; s/{ in->id }/{ .id = in->id }/'
	run ! site_deploy
	[[ $output == *"passed step 'charge' as (bill -> receipt), and it is now (invoice -> receipt)"* ]]

	shop_write
	shop_edit 's/struct order/struct purchase/; s/\]\] order\(.*\)}/]] purchase\1 bool is_gift; }/'
	run ! site_deploy
	[[ $output == *"1 unfinished run with the request Order, and now takes Purchase, which has other fields"* ]]
}

@test "a request loses a member without a flag, unless runs have a value for it" {
	site_program shop <<-'C'
		#include <cell/jobs.h>
		struct [[cell::message]] line { uint64_t item; uint64_t gift; };
		struct [[cell::message]] order { uint64_t id; struct line line; uint64_t coupon; uint64_t spare; };
		[[jobs::step]] static int charge(struct cell_call *, const struct order *) { return 0; }
		[[jobs::workflow]] static int fulfil(struct cell_call *call, const struct order *in)
		{
			return charge(call, in) ?: jobs_await(call, "paid", NULL, NULL);
		}
	C
	site_build
	site_deploy
	cell jobs run shop/fulfil --id 1 '{"id": 1, "line": {"item": 1}}'
	cell jobs run shop/fulfil --id 2 '{"id": 2, "coupon": 5}'
	cell jobs run shop/fulfil --id 3 '{"id": 3, "line": {"gift": 1}}'
	for id in 1 2 3; do reaches fulfil $id "signal paid"; done
	shop_edit 's/ uint64_t \(gift\|coupon\|spare\);//g'
	run -1 site_deploy --check --accept callers
	[[ $output == *"shop/fulfil has 1 run with a value for coupon"*"--accept runs"* ]]
	[[ $output == *"1 run with a value for gift"* && $output != *spare* ]]
	site_deploy --check --accept runs

	for id in 2 3; do cell jobs signal shop/fulfil $id paid; done
	for id in 2 3; do reaches fulfil $id 'done'; done
	run -0 site_deploy
	[[ $output == *"runs that the old version starts during the rollout lose their value"* ]]
	cell jobs signal shop/fulfil 1 paid
	reaches fulfil 1 'done'

	site_undo
	cell jobs run shop/fulfil --id 4 '{"spare": 4}'
	run -1 site_undo
	[[ $output == *"1 run with a value for spare"* ]]
	cell jobs cancel --force shop/fulfil 4
	site_undo
	cell health jobs

	# The callers of a handler need what the job can do without.
	shop_edit '$a [[cell::handler]] static int look(struct cell_call *, const struct order *) { return 0; }'
	site_deploy
	shop_edit 's/uint64_t id; //'
	run -1 site_deploy --check
	[[ $output == *"the field Order.id is gone"*"--accept callers"* ]]
}

@test "a run pauses before it would wait again under a new name" {
	site_program shop <<-'C'
		#include <cell/jobs.h>
		struct [[cell::message]] order { uint64_t id; };
		static int rest(struct cell_call *call, int day)
		{
			return jobs_sleep(call, cell_arena_printf(cell_arena(call), "day-%d", day), "1ms");
		}
		static int begin(struct cell_call *call, uint64_t id)
		{
			if (id == 3)
				return jobs_await(call, "paid", NULL, NULL); // changes
			if (id == 2)
				return rest(call, 1) ?: rest(call, 2);
			return jobs_sleep(call, "trial", "1ms"); // changes
		}
		[[jobs::workflow]] static int fulfil(struct cell_call *call, const struct order *in)
		{
			return begin(call, in->id) ?: jobs_await(call, "arrived", NULL, NULL);
		}
		[[jobs::workflow]] static int renew(struct cell_call *call)
		{
			return jobs_sleep(call, "trial", "1d") ?: jobs_await(call, "paid", NULL, NULL);
		}
	C
	site_build
	site_deploy
	for id in 1 2 3; do cell jobs run shop/fulfil --id $id "{\"id\": $id}"; done
	cell jobs signal shop/fulfil 3 paid
	for id in 1 2 3; do reaches fulfil $id "signal arrived"; done
	shop_edit '/changes/{ s/trial/grace/; s/paid/settled/ }; s/day-/night-/'
	site_deploy
	for id in 1 2 3; do cell jobs signal shop/fulfil $id arrived; done
	for id in 1 2 3; do reaches fulfil $id paused; done
	[[ $(field fulfil 1 .error) == *"sleep 'grace'"*"'trial'"* ]]
	run ! cell health jobs

	# Its owner lets this one sleep again.
	cell jobs retry shop/fulfil 2
	reaches fulfil 2 'done'
	site_undo
	cell jobs retry --all shop/fulfil
	for id in 1 3; do reaches fulfil $id 'done'; done
	until_so 60 cell health jobs
}

@test "the runs of an unused job wait in good health, until an undo or their deletion" {
	shop_deploy
	for id in 1 2; do shop buy $id; done
	for id in 1 2; do reaches fulfil $id "signal paid"; done
	shop_edit '/The workflow/,$d'
	run ! site_deploy
	[[ $output == *"has 2 unfinished runs"*"[unused] job = fulfil"* ]]
	site_add unused 'job = fulfil'
	site_deploy --accept callers
	[ "$(kinds)" = "shop/fulfil:gone shop/mail:task" ]
	cell health jobs

	site_undo
	shop tell 1 paid
	shop tell 1 arrived
	reaches fulfil 1 'done'
	[ "$(diary 1)" = "charge1 told1" ]

	site_deploy --accept callers
	run ! cell app delete site signal paid
	[[ $output == *"unfinished runs have the signal shop/paid"* ]]
	cell app delete site job fulfil
	[ "$(kinds) $(site_rows shop/cell_jobs) $(site_rows shop/cell_job_steps)" = "shop/mail:task 0 0" ]
}

@test "a deploy names the failed runs of a job that it would remove" {
	shop_write
	sed -i 's/return note(call, in->id, "mail");/return note(call, in->id, "mail") ?: CELL_INTERNAL;/' shop/shop.c
	site_build
	site_deploy
	shop post 1
	reaches mail 1 failed
	shop_edit '/jobs::task/,+1d; s/ ?: mail_later.*/;/'
	run ! site_deploy
	[[ $output == *"has 1 failed run"*"cell jobs cancel --all --state failed shop/mail"*"[unused] job = mail"* ]]
	site_deploy --force
	run ! cell health jobs
	[[ $output == *"shop/mail has 1 failed run, but is no job any more"* ]]
	site_undo
	cell jobs cancel --all --state failed shop/mail
	site_deploy
	cell health jobs
}

@test "a job that returns must take the request of its waiting runs" {
	shop_deploy
	shop post 1 1h
	shop_edit '/jobs::task/,/The workflow/d'
	site_add unused 'job = mail'
	site_deploy --accept callers

	site_cells shop
	shop_write
	shop_edit 's/ mail_later(call, in,/ mail_later(call, \&(struct note){ "", in->id },/
		s/\(int mail(.*\)struct order/\1struct note/
		/jobs::task/i struct [[cell::message]] note { const char *to; uint64_t id; };'
	run ! site_deploy --accept numbers
	[[ $output == *"shop/mail has 1 unfinished run with the request Order, and now takes Note"* ]]
}

@test "the runs of a cell that has ended are still counted" {
	shop_deploy
	shop post 1 1h
	cell forget shop
	cell -q retire jobs
	shop_edit 's/int mail(/int letter(/; s/mail_later/letter_later/'
	run ! site_deploy
	[[ $output == *"the job mail has 1 unfinished run"* ]]
	site_add renamed 'job.mail = letter'
	site_deploy
	cell jobs retry shop/letter 1
	reaches letter 1 'done'
}

@test "a schedule that is undone leaves good health" {
	shop_deploy
	shop_edit '$a [[jobs::every("1s")]] static int tick(struct cell_call *call) { return cell_sleep_ms(call, 900); }'
	site_deploy
	until_so 60 prints true counted tick '.done > 0'
	cell jobs run shop/tick --id later --delay 1h
	site_undo
	reaches tick later cancelled
	until_so 60 prints 0 counted tick '.waiting + .running'
	cell health jobs
}

@test "a task of another language is renamed, then its cell, and then it moves" {
	/usr/bin/python3 -c 'import google.protobuf' 2>/dev/null || skip "python3-protobuf is not installed"
	mkdir snake
	cp -r "$CELL_TOP"/tests/integration/jobs/snake.* "$CELL_TOP/clients/python/src/cell" snake
	sed -i '1a ready-timeout = 60s' snake/snake.cell
	printf '[deploy]\nwait = 10ms\n' >>snake/snake.cell
	generate() { cell generate snake/snake.proto --language python --output snake/snake_cell.py; }
	site_cells snake
	generate
	site_deploy
	for id in 1 2; do cell jobs run snake/Double --id $id --delay 1h '{"n": 21}'; done

	sed -i 's/Double/Twice/; s/double/twice/' snake/snake.{proto,py}
	generate
	site_add renamed 'job.Double = Twice'
	site_deploy
	run ! cell jobs run snake/Double --id 1 '{}'
	[[ $output == *"snake/Twice has a run '1' already"* ]]
	cell jobs retry snake/Twice 1
	until_so 60 prints 42 eval "cell jobs show --json snake/Twice 1 | jq .output.n"

	site_undo
	cell jobs retry snake/Double 2
	until_so 60 prints 42 eval "cell jobs show --json snake/Double 2 | jq .output.n"

	cell jobs run snake/Twice --id 3 --delay 1h '{"n": 4}'
	mv snake viper
	mv viper/{snake,viper}.cell
	sed -i 's/^name = snake/name = viper/' viper/viper.cell
	sed -i 's/^cells = snake/cells = viper/' site.app
	site_add renamed 'cell.snake = viper'
	site_deploy
	cell jobs retry viper/Twice 3
	until_so 60 prints 8 eval "cell jobs show --json viper/Twice 3 | jq .output.n"

	cell jobs run viper/Twice --id 4 --delay 1h '{"n": 5}'
	cp -r viper cobra
	mv cobra/{viper,cobra}.cell
	sed -i 's/^name = viper/name = cobra/' cobra/cobra.cell
	sed -i '/rpc Twice/s/(cell.jobs.job) = {/& name: "other",/' viper/snake.proto
	cell generate viper/snake.proto --language python --output viper/snake_cell.py
	sed -i 's/^cells = viper/& cobra/' site.app
	site_add renamed 'job.viper/Twice = cobra/Twice'
	site_deploy --accept repeats
	until_so 60 cell jobs retry cobra/Twice 4
	until_so 60 prints 10 eval "cell jobs show --json cobra/Twice 4 | jq .output.n"
}
