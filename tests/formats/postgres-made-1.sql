CREATE INDEX bill_a_idx ON bill (a, id); COMMENT ON INDEX bill_a_idx IS 'made by Cell'
