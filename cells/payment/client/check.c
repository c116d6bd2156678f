#include "check.h"

#include <cell/duration.h>
#include <string.h>

#define LETTERS        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define NAME_BYTES_MAX 200
#define ID_BYTES_MAX   255
#define AMOUNT_MAX     INT64_C(999999999999)
#define SECOND_NS      UINT64_C(1000000000)
#define WAIT_MAX_NS    (7 * 86400 * SECOND_NS)

bool cell_payment_is_id(const char *text, const char *prefix)
{
	if (!text || strlen(text) > ID_BYTES_MAX ||
	    strncmp(text, prefix, strlen(prefix)) != 0)
		return false;
	text += strlen(prefix);
	return strpbrk(text, LETTERS) && !text[strspn(text, LETTERS "0123456789_")];
}

int cell_payment_check_name(const char *what, const char *text, struct cell_error *err)
{
	if (!text || !*text || strlen(text) > NAME_BYTES_MAX)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%s: it needs 1 to %d bytes",
				 what, NAME_BYTES_MAX);
	for (; *text; text++)
		if ((uint8_t)*text < ' ')
			return cell_fail(err, CELL_INVALID_ARGUMENT,
					 "%s: it has a control character", what);
	return 0;
}

int cell_payment_check(const struct payment_request *request, int64_t *ret_wait_us,
		       struct cell_error *err)
{
	uint64_t wait_ns = 0;

	if (!request)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "a charge needs a request");
	if (cell_payment_check_name("reference", request->reference, err) < 0)
		return CELL_INVALID_ARGUMENT;
	if (request->amount < 1 || request->amount > AMOUNT_MAX)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "amount: it must be above 0, and have at most 12 digits");
	if (!request->currency || strspn(request->currency, LETTERS) != 3 ||
	    request->currency[3])
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "currency: write three letters, such as \"eur\"");
	if (!cell_payment_is_id(request->method, "pm_"))
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"method: give an id such as \"pm_card_visa\", and never a card's number");
	if (request->customer && *request->customer &&
	    !cell_payment_is_id(request->customer, "cus_"))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "customer: give an id that begins with \"cus_\"");
	if (request->off_session && (!request->customer || !*request->customer))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "off_session: give the customer for whom the card is saved");
	if (request->wait && *request->wait &&
	    (cell_duration_parse(request->wait, &wait_ns) < 0 || wait_ns < SECOND_NS ||
	     wait_ns > WAIT_MAX_NS))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "wait: write a duration from \"1s\" to \"7d\"");
	*ret_wait_us = (int64_t)(wait_ns / 1000);
	return 0;
}
