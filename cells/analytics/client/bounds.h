/* The limits of an event, for programs and the cell. */
#pragma once

#define EVENT_ID_BYTES       16
#define EVENT_NAME_MAX       64
#define EVENT_PROPERTIES_MAX 64
/* Mixpanel keeps no more. */
#define EVENT_TEXT_MAX 255
