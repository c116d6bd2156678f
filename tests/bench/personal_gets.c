/* For personal.sh: "load N" fills both tables, and "get N" times gets from all over them. */
#include <cell/cell.h>
#include <cell/extend.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BATCH  2000 /* rows of a commit, and of a round of gets */
#define ROUNDS 15

struct [[db::table]] plain {
	[[db::key]] uint64_t id;
	[[db::unique]] const char *email;
};

struct [[db::table, security::subject(id)]] person {
	[[db::key]] uint64_t id;
	[[security::pii, db::unique]] const char *email;
};

static struct cell_call *call;

static void must(int err)
{
	if (!err)
		return;
	fprintf(stderr, "personal: %s\n", cell_error(call)->text);
	exit(1);
}

static void load(uint64_t n)
{
	static struct plain plain[BATCH];
	static struct person sealed[BATCH];
	static char emails[BATCH][48];

	for (uint64_t id = 0; id < n;) {
		for (int i = 0; i < BATCH; i++, id++) {
			snprintf(emails[i], sizeof emails[i], "user%" PRIu64 "@example.org",
				 id);
			plain[i] = (struct plain){ .id = id, .email = emails[i] };
			sealed[i] = (struct person){ .id = id, .email = emails[i] };
		}
		must(plain_put_all(call, plain, BATCH));
		must(person_put_all(call, sealed, BATCH));
	}
}

static int by_value(const void *a, const void *b)
{
	const double *x = a, *y = b;

	return (*x > *y) - (*x < *y);
}

static double median(double *values, size_t n)
{
	qsort(values, n, sizeof *values, by_value);
	return values[n / 2];
}

static double round_us(uint64_t n, bool is_sealed)
{
	const struct cell_arena_mark mark = cell_mark(call);
	static double times_us[BATCH];

	for (int i = 0; i < BATCH; i++) {
		const uint64_t id = i * (n / BATCH), began_ns = cell_now_ns();

		if (is_sealed)
			must(person_get(call, id, &(struct person){ 0 }));
		else
			must(plain_get(call, id, &(struct plain){ 0 }));
		times_us[i] = (double)(cell_now_ns() - began_ns) / 1000;
		cell_rewind(call, mark);
	}
	return median(times_us, BATCH);
}

static void get(uint64_t n)
{
	const double cold_us = round_us(n, true);
	double plain_us[ROUNDS], sealed_us[ROUNDS], ratios[ROUNDS];

	for (int i = 0; i < ROUNDS; i++) {
		plain_us[i] = round_us(n, false);
		sealed_us[i] = round_us(n, true);
		ratios[i] = sealed_us[i] / plain_us[i];
	}
	printf("plain                %8.2f us\n", median(plain_us, ROUNDS));
	printf("sealed, key at hand  %8.2f us  %.2f times the plain one; target: at most 2\n",
	       median(sealed_us, ROUNDS), median(ratios, ROUNDS));
	printf("sealed, key fetched  %8.2f us\n", cold_us);
}

int main(int argc, char **argv)
{
	if (argc != 3)
		return 2;
	call = cell_open("people");
	if (strcmp(argv[1], "load") == 0)
		load(strtoull(argv[2], NULL, 10));
	else
		get(strtoull(argv[2], NULL, 10));
	cell_close(call);
	return 0;
}
