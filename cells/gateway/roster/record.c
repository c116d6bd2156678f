#include "field.h"
#include "inside.h"

#include <cell/internal/fnv.h>
#include <errno.h>
#include <string.h>

/* What is signed begins with what it is, so that no signature serves for anything else. */
#define STATEMENT_CONTEXT "cell mesh member 1"
#define CARD_CONTEXT      "cell mesh address 1"
#define SERVER_CONTEXT    "cell mesh server 1"

/* ---- fields --------------------------------------------------------------------- */

static void write_said(struct cell_writer *writer, const struct roster_member *member)
{
	const struct roster_statement *statement = &member->statement;

	field_write_raw(writer, member->key, sizeof member->key);
	field_write_raw(writer, statement->by, sizeof statement->by);
	cell_write_u32(writer, statement->version);
	cell_write_u8(writer, statement->is_removed);
	cell_write_u64(writer, statement->changed_ms);
	field_write_text(writer, member->name);
}

static void read_said(struct cell_reader *reader, struct roster_member *member)
{
	struct roster_statement *statement = &member->statement;
	uint8_t removed;

	field_read_raw(reader, member->key, sizeof member->key);
	field_read_raw(reader, statement->by, sizeof statement->by);
	statement->version = cell_read_u32(reader);
	removed = cell_read_u8(reader);
	statement->is_removed = removed;
	statement->changed_ms = cell_read_u64(reader);
	field_read_text(reader, member->name, sizeof member->name);
	/* One encoding for each statement, as its signature is over the bytes. */
	reader->failed = reader->failed || removed > 1 || !statement->version ||
			 statement->version > ROSTER_VERSION_MAX ||
			 !roster_name_is_valid(member->name);
}

static void write_card(struct cell_writer *writer, const struct roster_member *member)
{
	const struct roster_addresses *addresses = &member->card.addresses;

	field_write_raw(writer, member->key, sizeof member->key);
	cell_write_u64(writer, member->card.version);
	field_write_addresses(writer, addresses);
}

static void read_card(struct cell_reader *reader, struct roster_member *member)
{
	struct roster_addresses *addresses = &member->card.addresses;

	field_read_raw(reader, member->key, sizeof member->key);
	member->card.version = cell_read_u64(reader);
	field_read_addresses(reader, addresses);
	reader->failed = reader->failed || !member->card.version ||
			 !roster_addresses_are_valid(addresses);
}

static void write_appointed(struct cell_writer *writer,
			    const struct roster_appointment *appointment)
{
	field_write_raw(writer, appointment->key, sizeof appointment->key);
	field_write_raw(writer, appointment->by, sizeof appointment->by);
	cell_write_u32(writer, appointment->version);
	cell_write_u8(writer, appointment->has_ended);
}

/* ---- items ---------------------------------------------------------------------- */

void item_write(struct cell_writer *writer, enum item item,
		const struct roster_member *member)
{
	cell_write_u8(writer, (uint8_t)item);
	if (item != ITEM_CARD) {
		write_said(writer, member);
		field_write_raw(writer, member->statement.signature,
				sizeof member->statement.signature);
	} else {
		write_card(writer, member);
		field_write_raw(writer, member->card.signature,
				sizeof member->card.signature);
	}
}

int item_read(struct cell_reader *reader, enum item *ret_item,
	      struct roster_member *ret_member, struct cell_error *err)
{
	uint8_t item = cell_read_u8(reader);

	if (item == ITEM_STATEMENT || item == ITEM_VOTE) {
		read_said(reader, ret_member);
		if (item == ITEM_VOTE && !ret_member->statement.is_removed)
			reader->failed = true;
		field_read_raw(reader, ret_member->statement.signature,
			       sizeof ret_member->statement.signature);
	} else if (item == ITEM_CARD) {
		read_card(reader, ret_member);
		field_read_raw(reader, ret_member->card.signature,
			       sizeof ret_member->card.signature);
	} else {
		reader->failed = true;
	}
	if (reader->failed)
		return cell_fail(err, -EPROTO, "it sent a malformed roster");
	*ret_item = (enum item)item;
	return 0;
}

bool appointment_is_next(struct cell_reader reader)
{
	return cell_read_u8(&reader) == ITEM_APPOINTMENT;
}

void appointment_write(struct cell_writer *writer,
		       const struct roster_appointment *appointment)
{
	cell_write_u8(writer, ITEM_APPOINTMENT);
	write_appointed(writer, appointment);
	field_write_raw(writer, appointment->signature, sizeof appointment->signature);
}

int appointment_read(struct cell_reader *reader, struct roster_appointment *ret_appointment,
		     struct cell_error *err)
{
	struct roster_appointment read = { 0 };
	uint8_t item = cell_read_u8(reader), ended;

	field_read_raw(reader, read.key, sizeof read.key);
	field_read_raw(reader, read.by, sizeof read.by);
	read.version = cell_read_u32(reader);
	ended = cell_read_u8(reader);
	read.has_ended = ended;
	field_read_raw(reader, read.signature, sizeof read.signature);
	if (reader->failed || item != ITEM_APPOINTMENT || ended > 1 || !read.version ||
	    read.version > ROSTER_VERSION_MAX)
		return cell_fail(err, -EPROTO, "it sent a malformed list of servers");
	*ret_appointment = read;
	return 0;
}

/* ---- signatures ----------------------------------------------------------------- */

struct signed_bytes {
	size_t len;
	uint8_t at[sizeof CARD_CONTEXT + ITEM_SIZE_MAX];
};

static struct signed_bytes signed_bytes(enum item item, const struct roster_member *member)
{
	struct signed_bytes bytes;
	struct cell_writer writer = cell_writer(bytes.at, sizeof bytes.at);

	if (item == ITEM_STATEMENT) {
		field_write_raw(&writer, STATEMENT_CONTEXT, sizeof STATEMENT_CONTEXT);
		write_said(&writer, member);
	} else {
		field_write_raw(&writer, CARD_CONTEXT, sizeof CARD_CONTEXT);
		write_card(&writer, member);
	}
	bytes.len = (size_t)(writer.at - bytes.at);
	return bytes;
}

static struct signed_bytes appointment_bytes(const struct roster_appointment *appointment)
{
	struct signed_bytes bytes;
	struct cell_writer writer = cell_writer(bytes.at, sizeof bytes.at);

	field_write_raw(&writer, SERVER_CONTEXT, sizeof SERVER_CONTEXT);
	write_appointed(&writer, appointment);
	bytes.len = (size_t)(writer.at - bytes.at);
	return bytes;
}

void appointment_sign(struct roster_appointment *appointment, const struct identity *identity)
{
	struct signed_bytes bytes;

	memcpy(appointment->by, identity->key, sizeof appointment->by);
	bytes = appointment_bytes(appointment);
	identity_sign(appointment->signature, identity, bytes.at, bytes.len);
}

bool appointment_verify(const struct roster_appointment *appointment)
{
	struct signed_bytes bytes = appointment_bytes(appointment);

	return identity_verify(appointment->signature, appointment->by, bytes.at, bytes.len);
}

void statement_sign(struct roster_member *member, const struct identity *identity)
{
	struct signed_bytes bytes;

	memcpy(member->statement.by, identity->key, sizeof member->statement.by);
	bytes = signed_bytes(ITEM_STATEMENT, member);
	identity_sign(member->statement.signature, identity, bytes.at, bytes.len);
}

bool statement_verify(const struct roster_member *member)
{
	struct signed_bytes bytes = signed_bytes(ITEM_STATEMENT, member);

	return identity_verify(member->statement.signature, member->statement.by, bytes.at,
			       bytes.len);
}

void card_sign(struct roster_member *member, const struct identity *identity)
{
	struct signed_bytes bytes = signed_bytes(ITEM_CARD, member);

	identity_sign(member->card.signature, identity, bytes.at, bytes.len);
}

bool card_verify(const struct roster_member *member)
{
	struct signed_bytes bytes = signed_bytes(ITEM_CARD, member);

	return identity_verify(member->card.signature, member->key, bytes.at, bytes.len);
}

/* FNV-1a: two that differ are told apart, nothing more hangs on it. */
uint32_t statement_sum(const struct roster_member *member)
{
	uint8_t bytes[8 + ROSTER_NAME_SIZE + 2];
	struct cell_writer writer = cell_writer(bytes, sizeof bytes);

	if (member->statement.is_removed)
		return 0;
	cell_write_u64(&writer, member->statement.changed_ms);
	field_write_text(&writer, member->name);
	cell_write_u8(&writer,
		      memcmp(member->key, member->statement.by, sizeof member->key) == 0);
	return fnv32(FNV32_BASIS, bytes, (size_t)(writer.at - bytes));
}
