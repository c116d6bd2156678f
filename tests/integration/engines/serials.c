/* Inserts rows for each line of its input, and prints the status. */
#include <cell/cell.h>
#include <stdio.h>
#include <string.h>

struct [[db::table(external = true)]] tag {
	[[db::key, db::serial]] int64_t id;
	const char *name;
};

[[db::exec("INSERT INTO tag (name) VALUES ($1) ON CONFLICT DO NOTHING")]]
int tag_add(struct cell_call *call, const char *name);
[[db::exec("INSERT INTO tag (name) SELECT 'copy' FROM tag")]]
int tags_copy(struct cell_call *call);

[[db::atomic]] static int three_insert(struct cell_call *call)
{
	int err = 0;

	for (int i = 0; !err && i < 3; i++)
		err = tag_insert(call, &(struct tag){ .name = "three" });
	return err;
}

static int line_run(struct cell_call *call, const char *line)
{
	if (strcmp(line, "three") == 0)
		return three_insert(call);
	if (strcmp(line, "copy") == 0)
		return tags_copy(call);
	if (strcmp(line, "insert") == 0)
		return tag_insert(call, &(struct tag){ .name = line });
	return tag_add(call, line);
}

int main(void)
{
	struct cell_call *call = cell_open("shop");
	char line[32];

	while (scanf("%31s", line) == 1) {
		puts(cell_status_name(line_run(call, line)));
		(void)fflush(stdout);
	}
	return cell_exit(call, 0);
}
