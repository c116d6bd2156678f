/* Tables with personal data. The argument names a step. Each personal text has MARKER. */
#include "check.h"

#define ADA      "ada@MARKER"
#define BOB      "bob@MARKER"
#define IS(a, b) (strcmp(a, b) == 0)

struct [[db::table, security::subject(id)]] customer {
	[[db::key, db::serial]] uint64_t id;
	[[security::pii, db::unique]] const char *email;
	bool has_phone;
	[[security::pii]] const char *phone;
	size_t n_aliases;
	[[security::pii]] const char *const *aliases;
	size_t n_photo;
	[[security::pii]] const uint8_t *photo;
	[[db::counter, db::default(0)]] int64_t points;
};

struct [[db::table, security::subject(customer, of = "customer")]] parcel {
	[[db::key]] int64_t id;
	[[db::index]] uint64_t customer;
	[[security::pii, db::index, db::default("unknown")]] const char *town;
	[[db::computed(id * 2)]] int64_t twice;
};

static void rows(void)
{
	struct customer ada = { .email = ADA,
				.has_phone = true,
				.phone = "1 MARKER",
				.n_aliases = 2,
				.aliases = (const char *[]){ "a MARKER", "b MARKER" },
				.n_photo = 7,
				.photo = (const uint8_t *)"\0MARKER" };
	struct customer got, bob = { .email = BOB };
	struct customer_change_cursor watch = customer_watch(call, UINT64_MAX);
	const struct customer_change *change;

	CHECK(customer_insert(call, &ada) == 0 && ada.id == 1 && IS(ada.email, ADA));
	CHECK(customer_insert(call, &bob) == 0 && bob.id == 2);
	CHECK((change = customer_change_next(&watch)) && IS(change->row->email, ADA));
	CHECK(customer_change_end(&watch) == 0);

	CHECK(customer_increment_points(call, 1, 5) == 0);
	CHECK(customer_get(call, 1, &got) == 0 && IS(got.email, ADA) && got.points == 5);
	CHECK(got.has_phone && got.n_aliases == 2 && IS(got.aliases[1], "b MARKER"));
	CHECK(got.n_photo == 7 && memcmp(got.photo, "\0MARKER", 7) == 0);
	CHECK(customer_by_email(call, BOB, &got) == 0 && got.id == 2 && !got.has_phone);
	CHECK(customer_by_email(call, "eve@MARKER", &got) == CELL_NOT_FOUND);

	got.email = ADA;
	CHECK(customer_update(call, &got) == CELL_ALREADY_EXISTS);
	CHECK(cell_error_violates(call, "customer", "email"));
	CHECK(!strstr(cell_error(call)->text, "MARKER"));
	got.email = "\xff";
	CHECK(customer_put(call, &got) == CELL_INVALID_ARGUMENT);

	CHECK(cell_txn_begin(call) == 0);
	got.email = "new@MARKER";
	CHECK(customer_put(call, &got) == 0);
	CHECK(customer_by_email(call, "new@MARKER", &got) == 0 && got.id == 2);
	CHECK(customer_by_email(call, BOB, &got) == CELL_NOT_FOUND);
	CHECK(cell_txn_end(call, CELL_CANCELLED) == CELL_CANCELLED);
}

static void cursors(void)
{
	struct parcel all[10], bare = { .id = 10, .customer = 2 };
	const char *token = "";
	int n = 0;

	for (int i = 0; i < 10; i++)
		all[i] = (struct parcel){ .id = i,
					  .customer = 1 + i / 5,
					  .town = i % 2 ? "Oslo MARKER" : "Rome MARKER" };
	CHECK(parcel_put_all(call, all, 10) == 0);
	CHECK(parcel_insert(call, &bare) == 0 && IS(bare.town, "unknown") &&
	      bare.twice == 20);
	do {
		struct parcel_cursor page =
			parcel_by_town(cell_page(call, 2, token, &token), "Rome MARKER");

		for (struct parcel *it; (it = parcel_next(&page)); n++)
			CHECK(it->id == 2 * n && IS(it->town, "Rome MARKER"));
		CHECK(parcel_end(&page) == 0);
	} while (*token);
	CHECK(n == 5);
}

#ifdef QUERIES
struct label {
	int64_t id;
	const char *mail, *town;
};

[[db::query("SELECT * FROM customer WHERE email = $1")]]
int whole(struct cell_call *call, const char *email, struct customer *ret);
[[db::query("SELECT town FROM parcel WHERE id = $1")]]
int town_of(struct cell_call *call, int64_t id, const char **ret);
[[db::query("SELECT p.id, c.email AS mail, town FROM parcel p JOIN customer c "
	    "ON c.id = p.customer WHERE $1 = p.town AND phone IS NOT NULL ORDER BY p.id")]]
int labels(struct cell_call *call, const char *town, size_t *ret_n, struct label **ret_rows);
[[db::query("SELECT * FROM parcel ORDER BY id", full_scan = true)]]
struct parcel *parcels(struct cell_call *call, struct cell_rows *rows);
[[db::exec("UPDATE parcel SET town = $1 WHERE town = $2")]]
int move(struct cell_call *call, const char *to, const char *from, uint64_t *ret_n);
[[db::exec("INSERT INTO customer (email, phone) VALUES ($1, $2)")]]
int enrol(struct cell_call *call, const char *email, const char *phone);
[[db::exec("UPDATE customer SET phone = NULL WHERE email = $1")]]
int unlist(struct cell_call *call, const char *email);
[[db::exec("DELETE FROM customer WHERE email = $1")]]
int expel(struct cell_call *call, const char *email);

static void queries(void)
{
	struct cell_rows stream = { 0 };
	struct customer got;
	struct label *found;
	const char *town;
	size_t n;

	CHECK(whole(call, ADA, &got) == 0 && IS(got.phone, "1 MARKER") && got.n_aliases == 2);
	CHECK(move(call, "Bern MARKER", "Oslo MARKER", &n) == 0 && n == 5);
	CHECK(town_of(call, 9, &town) == 0 && IS(town, "Bern MARKER"));
	CHECK(labels(call, "Bern MARKER", &n, &found) == 0 && n == 2);
	CHECK(found[1].id == 3 && IS(found[1].mail, ADA) && IS(found[1].town, "Bern MARKER"));
	n = 0;
	for (struct parcel *it; (it = parcels(call, &stream));)
		n += IS(it->town, "Rome MARKER");
	CHECK(cell_rows_end(&stream) == 0 && n == 5);

	CHECK(enrol(call, "cy@MARKER", "2 MARKER") == 0);
	CHECK(enrol(call, "cy@MARKER", "") == CELL_ALREADY_EXISTS);
	CHECK(customer_by_email(call, "cy@MARKER", &got) == 0 && IS(got.phone, "2 MARKER"));
	CHECK(unlist(call, "cy@MARKER") == 0);
	CHECK(whole(call, "cy@MARKER", &got) == 0 && !got.has_phone);
	CHECK(expel(call, "cy@MARKER") == 0 &&
	      whole(call, "cy@MARKER", &got) == CELL_NOT_FOUND);
}
#else
static void queries(void)
{
}
#endif

/* Customer 1 is forgotten. */
static void forgotten(void)
{
	struct parcel_cursor all = parcel_each(call);
	struct customer got;

	for (struct parcel *it; (it = parcel_next(&all));)
		CHECK(IS(it->town, "") == (it->customer == 1));
	CHECK(parcel_end(&all) == 0);
	CHECK(customer_by_email(call, ADA, &got) == CELL_NOT_FOUND);
	CHECK(customer_insert(call, &(struct customer){ .email = ADA }) == 0);
	CHECK(customer_get(call, 1, &got) == 0 && IS(got.email, "") && !got.has_phone);
	CHECK(!got.n_aliases && !got.n_photo && got.points++ == 5);
	CHECK(customer_update(call, &got) == 0);
	got.email = "back@MARKER";
	CHECK(customer_insert(call, &got) == CELL_ALREADY_EXISTS);
	CHECK(customer_update(call, &got) == CELL_FAILED_PRECONDITION);
	CHECK(customer_delete(call, 1) == 0 && customer_insert(call, &got) == 0);
}

int main(int argc, char **argv)
{
	struct customer got;

	call = cell_open("people");
	CHECK(argc == 2);
	if (IS(argv[1], "fill")) {
		rows();
		cursors();
		queries();
	} else if (IS(argv[1], "forgotten")) {
		forgotten();
	} else {
		CHECK(customer_get(cell_within_ms(call, 2000), 2, &got) == 0);
	}
	cell_close(call);
	return 0;
}
