/* Shows the stored findings of the chosen functions. Each returns 0 or the command's error.
 */
#pragma once

#include "project.h"

/* As a compiler's warnings, or as JSON. Fails if the project makes one of them an error. */
int findings_warn(struct project *project);
int findings_list(struct project *project);
/* Print the proposed fixes, against the sources as they are now. */
int findings_diff(struct project *project);
/* Hide them until their function changes. */
int findings_dismiss(struct project *project);
