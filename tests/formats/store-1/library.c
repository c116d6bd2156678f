#include <cell/cell.h>
enum shelf { LOW, HIGH = 7 };
/* What can be lent. */
struct [[db::table]] book {
	[[db::key, db::serial]]        uint64_t id;
	[[db::unique]]                 const char *title;
	[[db::index]]                  int32_t year;
	bool has_price;                double price;
	                               enum shelf shelf;
	[[db::default(true)]]          bool good;
	                               uint8_t mark[4];
	size_t n_tags;                 const char *const *tags;
	[[db::computed(year * 2)]]     int64_t twice;
	[[db::encrypted]]              const char *word;
	[[db::default(3)]] uint32_t copies;
};
struct [[db::table]] loan {
	[[db::key]] char who[20];
	[[db::key]] uint32_t day;
	[[db::ref("book", on_delete = "cascade")]] uint64_t book;
	[[db::check(days > 0)]] int32_t days;
};
