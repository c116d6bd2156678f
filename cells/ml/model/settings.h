/* The cell's variables. `cell ml runtime` sets the first four, in an override. */
#pragma once

#define ENV_RUNTIME  "ML_RUNTIME" /* the path of the library */
#define ENV_SERVER   "ML_SERVER"
#define ENV_TOKEN    "ML_TOKEN_SECRET"
#define ENV_PERSONAL "ML_PERSONAL"   /* the server may get personal inputs */
#define ENV_ROOM     "ML_MODELS_MIB" /* for the files of all loaded models */
