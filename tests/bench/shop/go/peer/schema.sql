-- The tables of the example shop, and of the cells that it uses.
CREATE TABLE account (
	id text PRIMARY KEY,
	token_hash bytea NOT NULL UNIQUE,
	email text NOT NULL,
	key bytea NOT NULL -- for this customer's personal data
);
CREATE TABLE product (
	code text PRIMARY KEY,
	name text NOT NULL,
	description text NOT NULL,
	cents bigint NOT NULL CHECK (cents > 0 AND cents < 1000000),
	stock int NOT NULL CHECK (stock >= 0)
);
CREATE INDEX ON product USING gin (to_tsvector('english', name || ' ' || description));
CREATE TABLE customer (id text PRIMARY KEY, name bytea NOT NULL, email bytea NOT NULL);
CREATE TABLE purchase (
	customer text,
	id text,
	address bytea NOT NULL,
	placed_at timestamptz NOT NULL DEFAULT now(),
	state text NOT NULL,
	cents bigint NOT NULL,
	lines jsonb NOT NULL,
	PRIMARY KEY (customer, id)
);
CREATE TABLE payment (
	reference text PRIMARY KEY,
	amount bigint NOT NULL,
	currency text NOT NULL,
	state text NOT NULL,
	created_at timestamptz NOT NULL DEFAULT now()
);
-- Sales that the audit trail and the daily counts still lack.
CREATE TABLE outbox (id bigserial PRIMARY KEY, at timestamptz NOT NULL DEFAULT now(), entry jsonb NOT NULL);
CREATE TABLE audit_block (
	number bigint PRIMARY KEY,
	entries jsonb NOT NULL,
	hash bytea NOT NULL,
	signature bytea NOT NULL
);
CREATE TABLE event_count (day date, event text, count bigint NOT NULL, PRIMARY KEY (day, event));
