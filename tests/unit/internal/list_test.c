#include <cell/internal/list.h>

#include "test.h"

struct item {
	char name;
	struct list link;
};

static struct list list;
static struct item a = { .name = 'a' }, b = { .name = 'b' }, c = { .name = 'c' };

static void setup(void)
{
	list_init(&list);
	list_append(&list, &a.link);
	list_append(&list, &b.link);
	list_append(&list, &c.link);
}

/* The names in LIST, from either end. */
static const char *names(const struct list *head, bool is_back)
{
	static char text[8];
	struct item *item;
	size_t n = 0;

	if (is_back) {
		list_walk_back(item, head, struct item, link) {
			text[n++] = item->name;
		}
	} else {
		list_walk(item, head, struct item, link) {
			text[n++] = item->name;
		}
	}
	text[n] = '\0';
	return text;
}

TEST_DEFAULTS(.before = setup);

TEST(keeps_the_order)
{
	ck_assert_str_eq(names(&list, false), "abc");
	ck_assert_str_eq(names(&list, true), "cba");
	list_move(&list, &a.link);
	ck_assert_str_eq(names(&list, false), "bca");
	list_move(&c.link, &a.link); /* before a node */
	ck_assert_str_eq(names(&list, false), "bac");
	ck_assert_ptr_eq(list_first(&list, struct item, link), &b);
	ck_assert_ptr_eq(list_after(&list, &b.link, struct item, link), &a);
	ck_assert_ptr_null(list_after(&list, &c.link, struct item, link));
}

TEST(unlinks_during_a_walk)
{
	struct item *item;

	list_walk(item, &list, struct item, link) {
		list_unlink(&item->link);
		list_unlink(&item->link); /* once more is nothing */
		ck_assert(list_is_empty(&item->link));
	}
	ck_assert(list_is_empty(&list));
	ck_assert_ptr_null(list_first(&list, struct item, link));
}

TEST(moves_all_at_once)
{
	struct item d = { .name = 'd' };
	struct list other = { &other, &other };

	list_move_all(&list, &other);
	ck_assert_str_eq(names(&list, false), "abc");
	list_append(&other, &d.link);
	list_move_all(&other, &list);
	ck_assert(list_is_empty(&list));
	ck_assert_str_eq(names(&other, false), "dabc");
	ck_assert_str_eq(names(&other, true), "cbad");
}
