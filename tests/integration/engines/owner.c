/* Tables with the defaults, triggers, cascades and collations of their owner. */
#include <cell/cell.h>
#include <stdio.h>
#include <string.h>

struct [[db::table(external = true)]] parent {
	[[db::key]] int64_t id;
	[[db::unique]] const char *mail;
	bool has_state;
	const char *state;
};

struct [[db::table(external = true)]] child {
	[[db::key]] int64_t id;
	[[db::index]] int64_t parent;
};

struct [[db::table(external = true)]] person {
	[[db::key]] int64_t id;
	const char *mail;
	const char *name;
	int64_t n_mails;
};

[[db::exec("INSERT INTO parent (id, mail) VALUES (2, 'Bob')")]]
int parent_add(struct cell_call *call);
[[db::exec("UPDATE person SET name = 'by exec'")]] int name_set(struct cell_call *call);
[[db::exec("UPDATE person SET mail = mail")]] int mail_set(struct cell_call *call);

[[db::atomic]] static int defaults(struct cell_call *call)
{
	struct parent row;
	const int err = parent_add(call) ?: parent_get(call, 2, &row);

	if (!err)
		puts(row.has_state ? row.state : "NULL");
	return err;
}

[[db::atomic]] static int collation(struct cell_call *call)
{
	struct parent row = { .id = 3, .mail = "Cy" };
	const int err = parent_insert(call, &row);

	if (!err)
		puts(cell_status_name(parent_by_mail(call, "CY", &row)));
	return err;
}

[[db::atomic]] static int cascade(struct cell_call *call)
{
	struct child_cursor all;
	struct child row;
	uint64_t n = 0;
	int err = child_get(call, 1, &row) ?: parent_delete(call, 1) ?: child_count(call, &n);

	if (err)
		return err;
	printf("%d %s", (int)n, cell_status_name(child_get(call, 1, &row)));
	err = parent_insert(call, &(struct parent){ .id = 1, .mail = "again" })
		      ?: child_insert(call, &row);
	if (err)
		return err;
	all = child_each(call);
	for (const struct child *it; (it = child_next(&all));)
		printf(" %d", (int)it->id);
	puts("");
	return child_end(&all);
}

[[db::atomic]] static int triggered(struct cell_call *call)
{
	struct person row;
	const int err = mail_set(call) ?: person_get(call, 1, &row);

	if (!err)
		printf("%d\n", (int)row.n_mails);
	return err;
}

/* The second update changes nothing, and the third must still know the row's version. */
static int columns(struct cell_call *call)
{
	struct person row;
	const int err = name_set(call) ?: person_get(call, 1, &row);

	if (err)
		return err;
	row.name = "by update";
	return person_update(call, &row) ?: person_update(call, &row) ?: person_put(call, &row);
}

int main(int, char **argv)
{
	struct cell_call *call = cell_open("shop");

	if (strcmp(argv[1], "defaults") == 0)
		return cell_exit(call, defaults(call));
	if (strcmp(argv[1], "collation") == 0)
		return cell_exit(call, collation(call));
	if (strcmp(argv[1], "cascade") == 0)
		return cell_exit(call, cascade(call));
	if (strcmp(argv[1], "triggered") == 0)
		return cell_exit(call, triggered(call));
	return cell_exit(call, columns(call));
}
