/* Each reference has an accessor, unless the program has that name. */
#include "check.h"

struct [[db::table]] post {
	[[db::key]] int64_t id;
	[[db::ref("people")]] int64_t author_id;
	[[db::ref("people.code")]] char editor[2];
	[[db::ref("people")]] int64_t owner;
	[[db::ref("people")]] int64_t judge;
	bool has_parent;
	[[db::ref("post")]] int64_t parent;
	bool has_next;
	[[db::ref("post")]] int64_t next;
};

struct [[db::table("people", prefix = "who")]] person {
	[[db::key]] int64_t id;
	[[db::unique]] const char *code;
};

#define post_judge(post) ((post)->judge)

static int64_t post_owner(const struct post *post)
{
	return post->owner;
}

int main(void)
{
	const struct person people[] = { { .id = 65, .code = "ab" },
					 { .id = 2, .code = "cd" } };
	struct post post = { .id = 1,
			     .author_id = 65,
			     .editor = { 'c', 'd' },
			     .owner = 2,
			     .judge = 2 },
		    parent;
	struct post_cursor all;
	struct person person;

	call = cell_open("columns");
	CHECK(who_put_all(call, people, 2) == 0 && post_put(call, &post) == 0);
	CHECK(post_author(call, &post, &person) == 0 && person.id == 65);
	CHECK(post_editor(call, &post, &person) == 0 && person.id == 2);
	post.parent = 1;
	CHECK(post_parent(call, &post, &parent) == CELL_NOT_FOUND);
	post.has_parent = true;
	CHECK(post_parent(call, &post, &parent) == 0 && post_owner(&parent) == 2);
	all = post_each(call);
	CHECK(post_judge(post_next(&all)) == 2 && post_end(&all) == 0);
	cell_close(call);
	return 0;
}
