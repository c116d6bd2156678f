/* For a cell whose health can change while it sleeps. */
#pragma once

struct cell_call;

/*
 * FN runs whenever somebody asks for the health, and may call cell_set_health(). It must not
 * wait. FN NULL ends that.
 */
void health_on_ask(struct cell_call *call, void (*fn)(struct cell_call *, void *),
		   void *userdata);
