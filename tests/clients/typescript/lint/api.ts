// The compiler checks here that the runtime is what api.d.ts and host.d.ts declare.
import type * as declared from "cell-runtime";
import type * as declaredHost from "cell-runtime/host";
import * as implementedHost from "../runtime/src/host-index.js";
import * as implemented from "../runtime/src/index.js";

export const api: typeof declared = implemented;
export const host: typeof declaredHost = implementedHost;
