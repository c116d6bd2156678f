graphql_MAX_KIB := 150
