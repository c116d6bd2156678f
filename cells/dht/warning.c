#include "warning.h"

#include <stdio.h>
#include <stdlib.h>

#define DIFFERENCE_SIZE 64

/* "is 2h 0m behind", for peers that are AHEAD_S ahead of us. */
static const char *difference(char out[DIFFERENCE_SIZE], int32_t ahead_s)
{
	const char *side = ahead_s > 0 ? "behind" : "ahead of";
	long seconds = labs(ahead_s), minutes = (seconds + 30) / 60;

	if (seconds == 0)
		return "seems to differ from";
	if (seconds < 120)
		(void)snprintf(out, DIFFERENCE_SIZE, "is %lds %s", seconds, side);
	else if (minutes < 60)
		(void)snprintf(out, DIFFERENCE_SIZE, "is %ldm %s", minutes, side);
	else if (minutes < 48L * 60)
		(void)snprintf(out, DIFFERENCE_SIZE, "is %ldh %ldm %s", minutes / 60,
			       minutes % 60, side);
	else
		(void)snprintf(out, DIFFERENCE_SIZE, "is %ld days %s",
			       (minutes / 60 + 12) / 24, side);
	return out;
}

const char *warning_of_clock(char out[WARNING_SIZE], const struct kad_node *node)
{
	const struct kad_skew *skew = &node->skew;
	char text[DIFFERENCE_SIZE];

	*out = '\0';
	if (skew->is_wrong)
		(void)snprintf(
			out, WARNING_SIZE,
			"this machine's clock %s those of %u peers, so values expire at the "
			"wrong time; set the clock (see: date -u)",
			difference(text, skew->ahead_s), skew->n_off);
	else if (kad_skew_matters(skew))
		(void)snprintf(
			out, WARNING_SIZE,
			"this machine's clock %s that of its only peer; set the one that is "
			"wrong (see: date -u)",
			difference(text, skew->ahead_s));
	return out;
}

const char *warning_of_put(char out[WARNING_SIZE], const struct kad_put *put)
{
	const char *which = put->n_expired ? "it has expired at once on the other nodes"
			    : put->copies  ? "no other node has stored it"
					   : "no node has stored it";
	char text[DIFFERENCE_SIZE];

	/* A second or two may be the way of the reply. */
	if (labs(put->ahead_s) > 2)
		(void)snprintf(out, WARNING_SIZE,
			       "%s: this machine's clock %s that of another node; "
			       "set the one that is wrong (see: date -u)",
			       which, difference(text, put->ahead_s));
	else
		(void)snprintf(out, WARNING_SIZE,
			       "%s; is this machine's clock right? (see: date -u)", which);
	return out;
}
