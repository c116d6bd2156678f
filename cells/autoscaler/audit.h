/* The audit entry of a rollback that no command has ordered. */
#pragma once

#include "deploy.cell.h"

/* The newest rollout of WANTED is rolled back. Never waits; a failure is logged. */
void audit_rollback(struct cell_call *call, const struct deploy_deployment *wanted);
