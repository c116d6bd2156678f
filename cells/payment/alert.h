/*
 * What a payment's owner must look at. Pure.
 *
 * `alert` has one text. Another problem may cover that of the disputes, but does not end it.
 */
#pragma once

#include "record.h"

/* The tables hold these texts. The second one begins an alert. */
#define ALERT_MISSING "Stripe does not have it; the key may be that of another account"
#define ALERT_CAPTURE "Stripe refuses to capture it"

/* The report of the disputes, or "". */
const char *alert_of_disputes(const struct payment_record *record);
/* Whether `alert` has the text of another problem. */
bool alert_is_of_other(const struct payment_record *record);
/* End that other problem. */
void alert_end_other(struct payment_record *record);
/* End it if Stripe's answer, which has made RECORD of BEFORE, shows that it is over. */
void alert_end_outdated(struct payment_record *record, const struct payment_record *before);
/* End what health tells first. */
void alert_dismiss(struct payment_record *record);

/* Begin or end the report of the disputes. Call it before RECORD takes the new SUMS. */
void alert_observe_disputes(struct payment_record *record, struct dispute_sums sums);
