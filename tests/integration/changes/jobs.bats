#!/usr/bin/env bats
# Jobs, signals and requests that are renamed or removed while runs wait.

load site

setup() { site_start; }
teardown() { site_stop; }

signals() { cell app show | awk '$2 == "signal" { print $3 }' | xargs -d '\n'; }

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
