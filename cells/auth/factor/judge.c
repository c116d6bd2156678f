#include "judge.h"

#include "totp.h"

#include <cell/internal/strbuf.h>
#include <ctype.h>
#include <sodium.h>
#include <string.h>
#include <sys/param.h>

/* A phone's clock may be so many steps behind or ahead. */
#define DRIFT_STEPS 1
#define HASH_CHARS  32

/* A CODE that is too long becomes "". */
static void code_clean(char clean[RECOVERY_CHARS + 1], const char *code)
{
	size_t len = 0;

	for (; *code; code++) {
		if (*code == ' ' || *code == '-')
			continue;
		if (len == RECOVERY_CHARS) {
			len = 0;
			break;
		}
		clean[len++] = (char)toupper((uint8_t)*code);
	}
	clean[len] = '\0';
}

bool code_is_recovery(const char *code)
{
	char clean[RECOVERY_CHARS + 1];

	code_clean(clean, code);
	return strlen(clean) == RECOVERY_CHARS;
}

/* The user's name is the salt. */
static void recovery_hash(char hex[HASH_CHARS + 1], const char *user, const char *code)
{
	uint8_t hash[HASH_CHARS / 2];

	(void)crypto_generichash(hash, sizeof hash, (const uint8_t *)user, strlen(user),
				 (const uint8_t *)code, RECOVERY_CHARS);
	sodium_bin2hex(hex, HASH_CHARS + 1, hash, sizeof hash);
}

bool recovery_make(struct factor_row *factor,
		   const uint8_t random[RECOVERY_CODES * RECOVERY_CHARS],
		   const char *ret_codes[RECOVERY_CODES], struct cell_arena *arena)
{
	struct strbuf hashes = strbuf_new(arena);

	for (size_t i = 0; i < RECOVERY_CODES; i++) {
		char code[RECOVERY_CHARS + 1], hash[HASH_CHARS + 1];

		base32_from_random(code, random + i * RECOVERY_CHARS, RECOVERY_CHARS);
		recovery_hash(hash, factor->user, code);
		strbuf_put(&hashes, "%s", hash);
		ret_codes[i] = cell_arena_printf(arena, "%.4s-%.4s-%.4s-%.4s", code, code + 4,
						 code + 8, code + 12);
		if (!ret_codes[i])
			return false;
	}
	factor->recovery = strbuf_text(&hashes);
	return factor->recovery;
}

unsigned recovery_count(const struct factor_row *factor)
{
	return (unsigned)(strlen(factor->recovery) / HASH_CHARS);
}

static enum verdict recovery_spend(struct factor_row *factor, const char *code,
				   struct cell_arena *arena)
{
	const char *all = factor->recovery;
	char hash[HASH_CHARS + 1];

	recovery_hash(hash, factor->user, code);
	for (const char *at = all; strlen(at) >= HASH_CHARS; at += HASH_CHARS) {
		if (sodium_memcmp(at, hash, HASH_CHARS) != 0)
			continue;
		factor->recovery = cell_arena_printf(arena, "%.*s%s", (int)(at - all), all,
						     at + HASH_CHARS);
		return factor->recovery ? VERDICT_RIGHT : VERDICT_NO_MEMORY;
	}
	return VERDICT_WRONG;
}

/* Two steps may have the same code. The later one comes first, so it still counts once. */
static enum verdict step_spend(struct factor_row *factor, const char *code, cell_time now)
{
	const int64_t present = totp_step(now);
	char expected[TOTP_DIGITS + 1];

	for (int64_t step = present + DRIFT_STEPS; step >= present - DRIFT_STEPS; step--) {
		if (!totp_code(expected, factor->key, step) ||
		    sodium_memcmp(expected, code, TOTP_DIGITS) != 0)
			continue;
		if (step <= factor->last_step)
			return VERDICT_USED;
		factor->last_step = step;
		return VERDICT_RIGHT;
	}
	return VERDICT_WRONG;
}

unsigned factor_wait_s(const struct factor_row *factor, cell_time now)
{
	int64_t wait_s = WAIT_FIRST_S;
	cell_time left;

	if (factor->failures < FAILURES_FREE)
		return 0;
	for (uint32_t n = FAILURES_FREE; n < factor->failures && wait_s < WAIT_MAX_S; n++)
		wait_s = MIN(2 * wait_s, WAIT_MAX_S);
	left = factor->failed + wait_s * CELL_TIME_SECOND - now;
	if (left <= 0)
		return 0;
	return (unsigned)((left + CELL_TIME_SECOND - 1) / CELL_TIME_SECOND);
}

/* A recovery code also works during a wait, so a thief of the password locks nobody out. */
enum verdict factor_judge(struct factor_row *factor, const char *code, cell_time now,
			  struct cell_arena *arena)
{
	const bool must_wait = factor_wait_s(factor, now);
	enum verdict verdict = VERDICT_WRONG;
	char clean[RECOVERY_CHARS + 1];

	code_clean(clean, code);
	if (strlen(clean) == RECOVERY_CHARS)
		verdict = recovery_spend(factor, clean, arena);
	else if (strlen(clean) == TOTP_DIGITS && !must_wait)
		verdict = step_spend(factor, clean, now);

	if (verdict == VERDICT_RIGHT)
		factor->failures = 0;
	if (verdict != VERDICT_WRONG)
		return verdict;
	if (must_wait)
		return VERDICT_WAIT;
	factor->failures++;
	factor->failed = now;
	return VERDICT_WRONG;
}

void factor_note_restore(struct factor_row *factor, cell_time restored)
{
	if (restored)
		factor->last_step = MAX(factor->last_step, totp_step(restored) + DRIFT_STEPS);
}
