/* The resolver of placer.proto. */
#include <cell/cell.h>
#include <cell/internal/node.h>
#include <placer.cell.h>
#include <stdio.h>

#define PLACES_MAX 8

static struct cell_place places[PLACES_MAX];
static size_t n_places, turn;
static uint32_t n_questions;
static int status = CELL_NOT_FOUND;

static int list(struct cell_call *call, void *, const struct core_list_request *in,
		struct core_instance_page *out)
{
	return core_list_instances(call, in, out);
}

static int get(struct cell_call *call, void *, const struct core_deployment_request *in,
	       struct core_deployment *out)
{
	return core_get_deployment(call, in, out);
}

static int deployers(struct cell_call *call, void *, struct core_deployers *out)
{
	return core_get_deployers(call, out);
}

static int set(struct cell_call *call, void *, const struct core_deployment *in)
{
	return core_set_deployment(call, in);
}

static int spawn(struct cell_call *call, void *, const struct core_spawn_revision_request *in,
		 struct core_instance_info *out)
{
	return core_spawn_revision(call, in, out);
}

static int answer(struct cell_call *call, void *, const struct placer_answers *in)
{
	if (in->n_places > PLACES_MAX)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "too many places");
	for (n_places = 0; n_places < in->n_places; n_places++) {
		struct cell_place *place = &places[n_places];

		(void)snprintf(place->node, sizeof place->node, "%s",
			       in->places[n_places].node);
		place->instance = in->places[n_places].instance | CELL_PLACE_PREFERRED;
	}
	status = cell_status_from_wire(in->status);
	turn = 0;
	return 0;
}

static int asked(struct cell_call *, void *, struct placer_questions *out)
{
	out->count = n_questions;
	return 0;
}

static int resolve(struct cell_call *call, void *, const char *, const char *,
		   struct cell_place *ret_place)
{
	n_questions++;
	if (n_places == 0 && status == CELL_DEADLINE_EXCEEDED)
		(void)cell_sleep_ms(call, 20);
	if (n_places == 0)
		return cell_refuse(call, status, "the test says no");
	*ret_place = places[turn++ % n_places];
	return 0;
}

int main(void)
{
	static const struct placer_handlers handlers = {
		.list = list,
		.get = get,
		.deployers = deployers,
		.set = set,
		.spawn = spawn,
		.answer = answer,
		.asked = asked,
	};
	struct cell_call *call = cell_open("placer");
	int err = cell_serve(call, &placer_service, &handlers, NULL);

	cell_on_resolve(call, resolve, NULL);
	return cell_exit(call, err ? err : cell_loop_run(call));
}
