/* Tries each kind of request with a small object, the probe. */
#include "request.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

/* Several nodes may check at once, so the time and a random number follow. */
#define PROBE_PREFIX    "cell-check-"
#define PROBE_NAME_SIZE 48
/* S3 accepts clocks that are 15 minutes off. */
#define PROBE_ABANDONED_S 3600

/* The names sort by their time. */
static void probe_name(char name[PROBE_NAME_SIZE], time_t at)
{
	(void)snprintf(name, PROBE_NAME_SIZE, PROBE_PREFIX "%012lld-%08x", (long long)at,
		       randombytes_random());
}

/* A check that fails or is killed leaves its probe. */
static int abandoned_remove(struct cell_call *call, const struct s3 *s3)
{
	char limit[PROBE_NAME_SIZE];
	const char **names;
	size_t n;
	int err = s3_list(call, s3, PROBE_PREFIX "0", &names, &n);

	if (err)
		return err;
	probe_name(limit, time(NULL) - PROBE_ABANDONED_S);
	for (size_t i = 0; i < n; i++) {
		if (strlen(names[i]) != strlen(limit) || strcmp(names[i], limit) > 0)
			continue;
		err = s3_remove(call, s3, names[i]);
		if (err)
			return err;
	}
	return 0;
}

int s3_check(struct cell_call *call, const struct s3 *s3)
{
	char name[PROBE_NAME_SIZE];
	const struct s3_request put = { .method = "PUT", .name = name, .text = "check\n" };
	struct s3_reply reply;
	uint64_t size;
	/* The list comes first, since a PUT makes some servers create a misspelled bucket. */
	int err = abandoned_remove(call, s3);

	if (err)
		return err;
	probe_name(name, time(NULL));
	err = s3_send(call, s3, &put, NULL, &reply);
	if (err)
		return err;
	return s3_size(call, s3, name, &size) ?: s3_remove(call, s3, name);
}
