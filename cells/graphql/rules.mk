graphql_MAX_KIB := 380
