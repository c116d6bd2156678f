#include "traffic.h"

#include <string.h>

void traffic_count(struct traffic *traffic, const struct follower_place *place,
		   const char *node)
{
	traffic->n_all++;
	if (strcmp(node, place->leader) == 0) {
		traffic->n_own++;
		return;
	}
	for (size_t i = 0; i < place->n_holders; i++)
		traffic->n_from[i] += strcmp(node, place->holders[i]) == 0;
}

static const char *favourite_of(const struct traffic *traffic,
				const struct follower_place *place)
{
	for (size_t i = 0; i < place->n_holders; i++)
		if (traffic->n_from[i] > traffic->n_all / 2 &&
		    traffic->n_from[i] > 2 * traffic->n_own)
			return place->holders[i];
	return "";
}

const char *traffic_judge(struct traffic *traffic, const struct follower_place *place,
			  uint64_t now_ms)
{
	const char *favourite;
	bool is_repeated;

	if (traffic->n_all < TRAFFIC_SPAN_COMMITS ||
	    now_ms < traffic->began_ms + TRAFFIC_SPAN_MS)
		return NULL;
	favourite = favourite_of(traffic, place);
	is_repeated = *favourite && strcmp(favourite, traffic->favourite) == 0;
	*traffic = (struct traffic){ .began_ms = now_ms };
	if (is_repeated)
		return favourite;
	strcpy(traffic->favourite, favourite);
	return NULL;
}
