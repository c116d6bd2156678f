/* A signal's text has no marks. It belongs to the subject of its run's input. */
#pragma once

#include <cell/personal_message.h>
#include <jobs.cell.h>

/* If INPUT, with its PLAN, has a subject, move the text of SIGNAL into `sealed`. May wait. */
int cell_jobs_signal_seal(struct cell_call *call, const struct cell_personal_plan *plan,
			  struct cell_bytes input, struct jobs_sending *signal);
