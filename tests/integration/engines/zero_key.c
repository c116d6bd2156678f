/* Writes a row whose key is 0, in the way that its argument names. */
#include <cell/cell.h>
#include <string.h>

struct [[db::table]] tag {
	[[db::key, db::serial]] int64_t id;
	const char *name;
};

[[db::atomic]] static int atomic_put(struct cell_call *call, const struct tag *tag)
{
	return tag_put(call, tag);
}

static int write_back(struct cell_call *call)
{
	struct tag tag;
	const int err = tag_get(call, 0, &tag);

	if (err)
		return err;
	tag.name = "back";
	return tag_put(call, &tag);
}

static int way_run(struct cell_call *call, const char *way)
{
	struct tag tags[] = { { .id = 7, .name = way }, { .name = way } };

	if (strcmp(way, "insert") == 0)
		return tag_insert(call, &tags[1]);
	if (strcmp(way, "all") == 0)
		return tag_put_all(call, tags, 2);
	if (strcmp(way, "atomic") == 0)
		return atomic_put(call, &tags[1]);
	if (strcmp(way, "back") == 0)
		return write_back(call);
	return tag_put(call, &tags[1]);
}

int main(int, char **argv)
{
	struct cell_call *call = cell_open("shop");

	return cell_exit(call, way_run(call, argv[1]));
}
