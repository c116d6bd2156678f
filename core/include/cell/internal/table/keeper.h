/* The cells that keep tables start a program when entries wait in its outbox. Pure. */
#pragma once

/* They ping it with this data. cellcore gives them the channel ops of every cell for that. */
#define OUTBOX_WAKE "outbox"
