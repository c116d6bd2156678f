-- Gives each empty table two rows: one with all values, and one with NULLs where they may be.
-- A row that breaks a check is left out.
CREATE FUNCTION pg_temp.sample(type oid, n integer) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
	t pg_type := (SELECT y FROM pg_type y WHERE oid = type);
BEGIN
	RETURN CASE
		WHEN t.typtype = 'd' THEN pg_temp.sample(t.typbasetype, n)
		WHEN t.typtype = 'e' THEN (SELECT max(enumlabel) FROM pg_enum WHERE enumtypid = type)
		WHEN t.typcategory = 'A' THEN ARRAY[pg_temp.sample(t.typelem, n)]::text
		WHEN t.typname IN ('numeric', 'float4', 'float8') THEN '0.' || n
		WHEN t.typcategory = 'N' THEN (2000 + n)::text
		WHEN t.typcategory = 'B' THEN 'true'
		WHEN t.typcategory = 'D' THEN '2024-02-2' || n || ' 10:11:12.345678+01'
		WHEN t.typcategory = 'T' THEN '1 month 2 days 03:04:05.678'
		WHEN t.typcategory = 'I' THEN '192.0.2.' || n
		WHEN t.typname = 'uuid' THEN md5(n::text)
		WHEN t.typname IN ('json', 'jsonb') THEN '{"b": [1.50, null],  "a": "é"}'
		WHEN t.typtype = 'c' THEN '(' || n || repeat(',', (SELECT relnatts - 1 FROM pg_class WHERE oid = t.typrelid)) || ')'
		WHEN t.typname = 'hstore' THEN 'a=>1'
		ELSE n || 'é'
	END;
END $$;

DO $$
DECLARE
	t regclass;
	is_empty boolean;
	statement text;
BEGIN
	FOR t IN SELECT oid FROM pg_class WHERE relkind IN ('r', 'p') AND NOT relispartition
		AND relnamespace::regnamespace::text NOT IN ('pg_catalog', 'information_schema')
	LOOP
		EXECUTE format('SELECT NOT EXISTS (SELECT FROM %s)', t) INTO is_empty;
		CONTINUE WHEN NOT is_empty;
		FOR n IN 1..2 LOOP
			SELECT format('INSERT INTO %s (%s) OVERRIDING SYSTEM VALUE VALUES (%s)', t,
				string_agg(quote_ident(attname), ', '),
				string_agg(format('%L::%s', CASE WHEN n = 1 OR attnotnull
					THEN pg_temp.sample(atttypid, n) END, format_type(atttypid, atttypmod)), ', '))
			INTO statement FROM pg_attribute
			WHERE attrelid = t AND attnum > 0 AND NOT attisdropped AND attgenerated = '';
			BEGIN
				EXECUTE statement;
			EXCEPTION WHEN integrity_constraint_violation OR data_exception THEN
				RAISE NOTICE 'no row % for %: %', n, t, SQLERRM;
			END;
		END LOOP;
	END LOOP;
END $$;
