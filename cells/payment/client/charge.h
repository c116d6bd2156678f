/* The parts of charge.c that the library's other files use. */
#pragma once

#include "check.h"

/* listen.c sets it. So only a program that listens links the tables of jobs. */
extern int (*cell_payment_on_events)(struct cell_call *call,
				     const struct payment_reply *reply);

/* 0 if RECEIPT is paid, or else the error for its state. */
int cell_payment_outcome(struct cell_call *call, const struct payment_receipt *receipt);

/* Api.Resume. Waits. */
int cell_payment_resume(struct cell_call *call, const struct payment_call *in,
			struct payment_receipt *receipt);
