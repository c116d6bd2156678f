__attribute__((weak)) const struct cell_provision cell_provision_267c90d0a9b7b669 = {
	.linked = { CELL_LINKED_PROVISION, sizeof(struct cell_provision) },
	.ns = (const char *)(const uint8_t *)"\164\145\154\145\155\145\164\162\171",
	.cell = (const char *)(const uint8_t *)"\164\145\154\145\155\145\164\162\171",
	.name = (const char *)(const uint8_t *)"\155\145\164\162\151\143\040\157\154\144\137\164\157\164\141\154",
	.digest = (const uint8_t *)"\326\034\374\000\247\156\367\141\144\206\041\361\003\210\105\345\020\377\107\144\261\156\350\063\126\271\247\161\346\007\376\145",
	.body = (const uint8_t *)"\012\011\157\154\144\137\164\157\164\141\154",
	.body_len = 11,
};
static const struct cell_linked *const cell_provision_at_267c90d0a9b7b669
	__attribute__((used, retain, section("cell_linked"))) = &cell_provision_267c90d0a9b7b669.linked;
