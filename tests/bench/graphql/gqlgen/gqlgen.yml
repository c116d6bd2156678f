schema: [schema.graphql]
exec: { filename: graph/generated.go, package: graph }
model: { filename: graph/models.go, package: graph }
omit_resolver_fields: true
skip_mod_tidy: true
skip_validation: true
models:
  User: { fields: { orders: { resolver: true, batch: true } } }
  Order: { fields: { product: { resolver: true, batch: true } } }
