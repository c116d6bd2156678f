-- The tables of pull.bats: what schemas of other applications have.
CREATE SCHEMA "Back Office";
CREATE TYPE rating AS ENUM ('G', 'PG-13');
CREATE DOMAIN year AS integer CHECK (VALUE > 1900);
CREATE TYPE "Pair" AS (a integer, b text);
CREATE SEQUENCE numbers;
CREATE EXTENSION citext;

CREATE TABLE "User" (
	id uuid PRIMARY KEY DEFAULT gen_random_uuid(),
	"createdAt" timestamp(3) NOT NULL DEFAULT CURRENT_TIMESTAMP,
	"default" boolean NOT NULL,
	"2fa" bytea,
	email varchar(40) NOT NULL UNIQUE,
	photo text,
	has_photo boolean,
	"say ""what""?" char(3)
);
CREATE TABLE "Back Office"."User" (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, call smallint);
CREATE INDEX ON "Back Office"."User" (call, id);
CREATE TABLE "group" (code text NOT NULL UNIQUE, size real, weight double precision);
CREATE TABLE plan (
	id integer PRIMARY KEY DEFAULT nextval('numbers'),
	price numeric(10,2) NOT NULL,
	gross numeric GENERATED ALWAYS AS (price * 2) STORED,
	due date,
	since year,
	rating rating,
	ratings rating[],
	tags text[],
	counts integer[] NOT NULL,
	settings jsonb,
	raw json,
	pause interval,
	opens time,
	address inet,
	words tsvector,
	login citext UNIQUE,
	prices numeric[],
	days date[],
	keys uuid[],
	pair "Pair"
);
CREATE INDEX ON plan (due) WHERE due IS NOT NULL;
CREATE INDEX ON plan ((price + 1));
CREATE TABLE plan_change (b integer, a integer, PRIMARY KEY (a, b));
CREATE TABLE payment (id serial, at timestamptz, PRIMARY KEY (at, id)) PARTITION BY RANGE (at);
CREATE TABLE payment_all PARTITION OF payment DEFAULT;
CREATE TABLE log (line text);
CREATE VIEW cheap AS SELECT id FROM plan;
