/* The options of security_marks.proto, and their fields. */
#pragma once

enum { MARK_SUBJECT = 211070, MARK_PII = 211071, MARK_SEALED = 211072 };
enum { MARK_SUBJECT_MEMBER = 1, MARK_SUBJECT_OF = 2, MARK_PII_AUDITED = 1 };
