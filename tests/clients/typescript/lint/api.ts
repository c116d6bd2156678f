// The compiler checks here that the runtime is what api.d.ts declares.
import type * as declared from "cell-runtime";
import * as implemented from "../runtime/src/index.js";

export const api: typeof declared = implemented;
