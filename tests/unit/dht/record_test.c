#include "help.h"

TEST(a_node_id_is_the_sha1_of_its_key)
{
	struct kad_id id = kad_id_of_node((uint8_t[KAD_KEY_SIZE]){ 0 });
	char hex[41];

	/* head -c 32 /dev/zero | sha1sum */
	ck_assert_str_eq(sodium_bin2hex(hex, sizeof hex, id.bytes, sizeof id.bytes),
			 "de8a847bff8c343d69b853a215e6ee775ef2ef96");
}

TEST(no_byte_of_a_signed_record_can_be_changed)
{
	struct kad_record changed;
	struct made made;

	make(&made, "a", (struct kad_record){ VALUE("hello") });
	ck_assert(kad_record_is_authentic(&made.record));
	for (size_t i = 0; i < made.record.len; i++) {
		made.bytes[i] ^= 1;
		ck_assert_msg(!kad_record_parse(&changed, made.bytes, made.record.len) ||
				      !kad_record_is_authentic(&changed),
			      "byte %zu", i);
		made.bytes[i] ^= 1;
	}
}

TEST(a_record_that_is_cut_is_malformed)
{
	struct kad_record parsed;
	struct made made;

	make(&made, "a", (struct kad_record){ VALUE("hello") });
	for (size_t len = 0; len < made.record.len; len++)
		ck_assert(!kad_record_parse(&parsed, made.bytes, len));
}

/* As proto/dht.proto tells callers that sign for themselves. */
TEST(the_signed_bytes_are_those_of_the_contract)
{
	uint8_t text[256];
	struct cell_writer writer = cell_writer(text, sizeof text);
	struct made made;

	make(&made, "a",
	     (struct kad_record){ VALUE("hi"), .sequence = 7, .scope = ENDPOINT_PRIVATE });
	cell_write_bytes(&writer, "cell.dht.v1\2\1", 13);
	cell_write_u64(&writer, made.record.expires_ms);
	cell_write_u64(&writer, made.record.expires_ms);
	cell_write_u64(&writer, 7);
	cell_write_u32(&writer, 0);
	cell_write_bytes(&writer, made.record.owner, 32);
	crypto_generichash(cell_write_room(&writer, 20), 20, (const uint8_t *)"name", 4, NULL,
			   0);
	cell_write_bytes(&writer, "\2\0hi", 4);
	ck_assert_int_eq(crypto_sign_verify_detached(made.record.signature, text,
						     (size_t)(writer.at - text),
						     made.record.owner),
			 0);
}

TEST(an_immutable_value_cannot_take_the_key_of_a_mutable_one)
{
	uint8_t both[KAD_KEY_SIZE + KAD_ID_SIZE];
	struct made named, squatter;

	make(&named, "a", (struct kad_record){ 0 });
	memcpy(both, named.record.owner, KAD_KEY_SIZE);
	memcpy(both + KAD_KEY_SIZE, named.record.salt, KAD_ID_SIZE);
	make(&squatter, "a",
	     (struct kad_record){
		     .kind = KAD_IMMUTABLE, .value = both, .value_len = sizeof both });
	ck_assert(!kad_id_equals(&named.slot.key, &squatter.slot.key));
}
