#include "alert.h"

#include <cell/internal/text.h>

/* The tables hold these texts. An earlier release stores the first two without the flags. */
#define OPEN_TEXT "it is disputed, and Stripe may need your answer"
#define LOST_TEXT "its dispute is lost, and the money is gone"
#define BOTH_TEXT "one dispute is lost, and another may need your answer"

const char *alert_of_disputes(const struct payment_record *record)
{
	if (record->has_new_dispute)
		return record->has_new_loss ? BOTH_TEXT : OPEN_TEXT;
	return record->has_new_loss ? LOST_TEXT : "";
}

bool alert_is_of_other(const struct payment_record *record)
{
	static const char *const texts[] = { "", OPEN_TEXT, LOST_TEXT, BOTH_TEXT };

	return !strings_have(texts, sizeof texts / sizeof *texts, record->alert);
}

void alert_end_other(struct payment_record *record)
{
	if (alert_is_of_other(record))
		record->alert = alert_of_disputes(record);
}

void alert_end_outdated(struct payment_record *record, const struct payment_record *before)
{
	/* The dashboard may have made the last refund, or its reply was lost. */
	const bool is_refunded = record->refunded > before->refunded && !record_kept(record);

	if (strcmp(record->alert, before->alert) != 0)
		return;
	if (is_refunded || strcmp(record->alert, ALERT_MISSING) == 0 ||
	    (record->captured && starts_with(record->alert, ALERT_CAPTURE)))
		alert_end_other(record);
}

void alert_dismiss(struct payment_record *record)
{
	if (!alert_is_of_other(record) && !record->is_unclaimed) {
		record->has_new_dispute = record->has_new_loss = false;
		record->alert = "";
	}
	alert_end_other(record);
	record->is_unclaimed = record->is_corrected = false;
}

/* The owner's own answer puts a dispute under review, so that is no news. */
static bool is_news(const struct payment_record *record,
		    const struct payment_open_dispute *dispute)
{
	if (strcmp(record->alert, OPEN_TEXT) == 0)
		return true;
	for (size_t i = 0; i < record->n_open_disputes; i++) {
		const struct payment_open_dispute *known = &record->open_disputes[i];

		if (strcmp(known->id, dispute->id) == 0)
			return strcmp(known->status, dispute->status) != 0 &&
			       !len_before(dispute->status, "_review");
	}
	return true;
}

void alert_observe_disputes(struct payment_record *record, struct dispute_sums sums)
{
	for (size_t i = 0; i < sums.n_open; i++)
		if (is_news(record, &sums.open[i]))
			record->has_new_dispute = true;
	record->open_disputes = sums.open;
	record->n_open_disputes = sums.n_open;
	if (sums.lost > record->charged_back || strcmp(record->alert, LOST_TEXT) == 0)
		record->has_new_loss = true;
	if (sums.outcome != PAYMENT_DISPUTE_OPEN)
		record->has_new_dispute = false;
	if (!sums.lost)
		record->has_new_loss = false;
	if (!alert_is_of_other(record))
		record->alert = alert_of_disputes(record);
}
