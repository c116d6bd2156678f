#include "record.h"

#include <cell/internal/memory.h>
#include <cell/internal/personal_message.h>
#include <cell/internal/text.h>
#include <stdio.h>
#include <strings.h>

#define WORD "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-"

struct cell_bytes record_header(const struct stream_record *record, const char *name)
{
	for (size_t i = 0; i < record->n_headers; i++) {
		const struct stream_header *it = &record->headers[i];

		if (it->n_value && strcasecmp(it->name, name) == 0)
			return (struct cell_bytes){ .len = it->n_value, .at = it->value };
	}
	return (struct cell_bytes){ 0 };
}

char *record_text(const struct stream_record *record, const char *name,
		  char out[static RECORD_TEXT_MAX + 1])
{
	struct cell_bytes value = record_header(record, name);
	size_t len = value.len < RECORD_TEXT_MAX ? value.len : RECORD_TEXT_MAX;

	if (len)
		memcpy(out, value.at, len);
	out[len] = '\0';
	return out;
}

int record_add(struct cell_call *call, struct stream_record *record, const char *name,
	       const char *text)
{
	if (!text)
		return no_memory(cell_error_slot(call), "the header %s", name);
	if (!*text)
		return 0;
	return cell_append(call, record->n_headers, record->headers,
			   (struct stream_header){ .name = name,
						   .n_value = strlen(text),
						   .value = (const uint8_t *)text });
}

bool record_may_repeat(const struct stream_record *record)
{
	const struct cell_bytes id = record_header(record, HEADER_ID);

	if (!id.at)
		return false;
	return memchr(id.at, '/', id.len) || record_header(record, HEADER_MOVED).at;
}

bool record_is_history(const struct stream_record *record)
{
	return record_header(record, HEADER_MOVED).at &&
	       !record_header(record, HEADER_QUEUED).at;
}

bool record_is_queued(const struct stream_record *record)
{
	return record_header(record, HEADER_QUEUED).at &&
	       !record_header(record, HEADER_MOVED).at;
}

bool record_is_handled(const struct stream_record *record, const char *group)
{
	const struct cell_bytes names = record_header(record, HEADER_HANDLED);
	const size_t len = strlen(group);

	for (size_t start = 0, end; start < names.len; start = end + 1) {
		const uint8_t *space = memchr(names.at + start, ' ', names.len - start);

		end = space ? (size_t)(space - names.at) : names.len;
		if (end - start == len && memcmp(names.at + start, group, len) == 0)
			return true;
	}
	return false;
}

bool record_is_json(const struct stream_record *record)
{
	char format[RECORD_TEXT_MAX + 1];

	if (*record_text(record, HEADER_FORMAT, format))
		return strstr(format, "json");
	return record->n_value && *record->value == '{';
}

/* Where the hexadecimal digits of byte I stand in "00-TRACE-SPAN-FLAGS". */
static size_t digits_at(size_t i)
{
	return 3 + 2 * i + (i >= 16) + (i >= 24);
}

struct cell_bytes record_sealed(const struct stream_record *record,
				struct cell_bytes *ret_rest)
{
	*ret_rest = (struct cell_bytes){ .at = record->value, .len = record->n_value };
	if (cell_personal_message_is_sealed(*ret_rest))
		return cell_personal_members_take(ret_rest);
	return record_header(record, PERSONAL_HEADER);
}

char *record_trace_write(const uint8_t trace[static TRACE_BYTES], char out[static 56])
{
	memset(out, '-', 55);
	out[0] = out[1] = '0';
	out[55] = '\0';
	for (size_t i = 0; i < TRACE_BYTES; i++) {
		out[digits_at(i)] = "0123456789abcdef"[trace[i] >> 4];
		out[digits_at(i) + 1] = "0123456789abcdef"[trace[i] & 15];
	}
	return out;
}

bool record_trace_read(const struct stream_record *record, uint8_t out[static TRACE_BYTES])
{
	struct cell_bytes text = record_header(record, HEADER_TRACE);

	if (text.len < 55)
		return false;
	for (size_t i = 0; i < TRACE_BYTES; i++) {
		int high = hex_digit((char)text.at[digits_at(i)]);
		int low = hex_digit((char)text.at[digits_at(i) + 1]);

		if (high < 0 || low < 0)
			return false;
		out[i] = (uint8_t)(high << 4 | low);
	}
	return true;
}

int topic_name_check(const char *name, struct cell_error *err)
{
	size_t len = strspn(name, WORD ".");

	if (!len || len > TOPIC_NAME_MAX || name[len] || strchr(".-", *name))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "'%.60s' is no topic name: use 1 to %d letters, digits and "
				 ". _ -, and begin with a letter or digit",
				 name, TOPIC_NAME_MAX);
	if (len_before(name, ".dead"))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "'%s': names that end in .dead are for dead letters", name);
	return 0;
}

int group_name_check(const char *name, struct cell_error *err)
{
	size_t len = strspn(name, WORD);

	if (!len || len > GROUP_NAME_MAX || name[len] || *name == '-')
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "'%.80s' is no group name: use 1 to %d letters, digits and "
				 "_ -, and begin with a letter or digit",
				 name, GROUP_NAME_MAX);
	return 0;
}

bool record_is_event(const struct stream_record *record)
{
	char type[RECORD_TEXT_MAX + 1];

	return starts_with(record_text(record, HEADER_TYPE, type), EVENT_TYPE_PREFIX);
}
