/* Parameters of db::query and sqlite::query that are decimals or dates. SQL has them as text.
 */
#pragma once

#include <cell/internal/table/signature.h>

/*
 * Refuse a statement that takes the parameter I for a number. COMPARED is the column that it
 * is compared with, or NULL. Returns 0, -ENOMEM, or negative after a refusal.
 */
int signature_exact_check(struct signature *q, size_t i, const struct table_column *compared);
