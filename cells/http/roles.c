#include "roles.h"

#include "door.h"

#include <auth_marks.cell.h>
#include <cell/cell.h>
#include <cell/internal/facts.h>
#include <cell/internal/ticket.h>
#include <http_roles.cell.h>

static int roles_add(struct cell_call *call, const struct schema_options *options,
		     uint32_t number, struct http_role_list *out)
{
	struct auth_guard guard;
	int err = schema_mark(options, number, &auth_guard_type, &guard, cell_arena(call),
			      cell_error_slot(call));

	if (err <= 0)
		return err;
	err = 0;
	for (size_t i = 0; !err && i < guard.n_roles; i++)
		err = cell_append(call, out->n_roles, out->roles, guard.roles[i]);
	return err;
}

static int service_add(struct cell_call *call, const struct schema_service *service,
		       struct http_role_list *out)
{
	int err = roles_add(call, &service->options, MARK_SERVICE_GUARD, out);

	for (size_t i = 0; !err && i < service->n_methods; i++)
		err = roles_add(call, &service->methods[i].options, MARK_GUARD, out);
	return err;
}

static int file_add(struct cell_call *call, const struct schema_file *file,
		    struct http_role_list *out)
{
	int err = 0;

	for (size_t i = 0; !err && i < file->n_services; i++)
		if (file->services[i].is_served)
			err = service_add(call, &file->services[i], out);
	return err;
}

static int list(struct cell_call *call, void *self, struct http_role_list *out)
{
	const struct door *door = self;
	const struct route_table *table = door->table;
	int err = 0;

	if (!facts_caller_is(call, "auth"))
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only the cell auth may list the roles");
	for (size_t i = 0; i < table->n_cells; i++) {
		const struct schema *schema = table->cells[i].schema;

		for (size_t k = 0; !err && schema && k < schema->n_files; k++)
			err = file_add(call, &schema->files[k], out);
	}
	return err;
}

int roles_serve(struct door *door, struct cell_call *call)
{
	static const struct http_roles_handlers handlers = { .list = list };

	return cell_serve(call, &http_roles_service, &handlers, door);
}
