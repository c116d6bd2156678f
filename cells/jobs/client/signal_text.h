/* A signal's text has no marks. It belongs to the first subject of its run's input. */
#pragma once

#include <cell/call.h>
#include <jobs.cell.h>

/* If the N bytes of that INPUT are sealed, move the text of SIGNAL into `sealed`. May wait.
 */
int cell_jobs_signal_seal(struct cell_call *call, const uint8_t *input, size_t n,
			  struct jobs_sending *signal);
