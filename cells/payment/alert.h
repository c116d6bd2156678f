/*
 * What a payment's owner must look at. Pure.
 *
 * `alert` has one text. Another problem may cover that of the disputes, but does not end it.
 */
#pragma once

#include "record.h"

/* The report of the disputes, or "". */
const char *alert_of_disputes(const struct payment_record *record);
/* Whether `alert` has the text of another problem. */
bool alert_is_of_other(const struct payment_record *record);
/* End that other problem. */
void alert_end_other(struct payment_record *record);
/* End what health tells first. */
void alert_dismiss(struct payment_record *record);

/* Begin or end the report of the disputes. Call it before RECORD takes the new SUMS. */
void alert_observe_disputes(struct payment_record *record, struct dispute_sums sums);
