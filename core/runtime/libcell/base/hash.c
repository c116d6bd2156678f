#include <cell/internal/fnv.h>
#include <cell/internal/hash.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define BUCKETS_MIN 16

/* FNV-1a, and the last steps of MurmurHash3, which spread it over all bits. */
uint64_t hash_bytes(uint64_t seed, const void *bytes, size_t len)
{
	uint64_t value = fnv64(seed ^ FNV64_BASIS, bytes, len);

	value = (value ^ (value >> 33)) * UINT64_C(0xff51afd7ed558ccd);
	value = (value ^ (value >> 33)) * UINT64_C(0xc4ceb9fe1a85ec53);
	return value ^ (value >> 33);
}

uint64_t hash_text(uint64_t seed, const char *text)
{
	return hash_bytes(seed, text, strlen(text));
}

static void bucket_add(struct hash *hash, struct hash_link *link)
{
	struct hash_link **bucket = &hash->buckets[link->hash & hash->mask];

	link->next = *bucket;
	*bucket = link;
}

static int grow(struct hash *hash)
{
	size_t n = hash->buckets ? 2 * (hash->mask + 1) : BUCKETS_MIN;
	struct hash old = *hash;
	struct hash_link **buckets = calloc(n, sizeof *buckets);

	if (!buckets)
		return -ENOMEM;
	hash->buckets = buckets;
	hash->mask = n - 1;
	for (size_t i = 0; old.buckets && i <= old.mask; i++)
		for (struct hash_link *link = old.buckets[i], *next; link; link = next) {
			next = link->next;
			bucket_add(hash, link);
		}
	free(old.buckets);
	return 0;
}

int hash_add(struct hash *hash, struct hash_link *link, uint64_t value)
{
	/* A full table that cannot grow gets longer chains; only the first buckets are a
	 * must. */
	if ((!hash->buckets || hash->n > hash->mask) && grow(hash) < 0 && !hash->buckets)
		return -ENOMEM;
	link->hash = value;
	bucket_add(hash, link);
	hash->n++;
	return 0;
}

void hash_remove(struct hash *hash, struct hash_link *link)
{
	struct hash_link **at = &hash->buckets[link->hash & hash->mask];

	while (*at != link)
		at = &(*at)->next;
	*at = link->next;
	hash->n--;
}

static struct hash_link *equal_from(struct hash_link *link, uint64_t value)
{
	while (link && link->hash != value)
		link = link->next;
	return link;
}

struct hash_link *hash_first(const struct hash *hash, uint64_t value)
{
	return hash->buckets ? equal_from(hash->buckets[value & hash->mask], value) : NULL;
}

struct hash_link *hash_next(const struct hash_link *link)
{
	return equal_from(link->next, link->hash);
}

struct hash_link *hash_each(const struct hash *hash, const struct hash_link *link)
{
	size_t i = link ? (link->hash & hash->mask) + 1 : 0;

	if (link && link->next)
		return link->next;
	while (hash->buckets && i <= hash->mask) {
		if (hash->buckets[i])
			return hash->buckets[i];
		i++;
	}
	return NULL;
}

void hash_deinit(struct hash *hash)
{
	free(hash->buckets);
	*hash = (struct hash){ .n = 0 };
}
