import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { test } from "node:test";
import { isModuleNamespaceObject } from "node:util/types";
import * as imported from "../src/index.js";

const require = createRequire(import.meta.url);

test("require() needs no ES modules, and gives the classes that import gives", () => {
  /** @type {unknown} */
  const required = require("../src/index.js");
  assert.ok(!isModuleNamespaceObject(required));
  for (const [name, value] of Object.entries(required ?? {})) {
    assert.equal(Reflect.get(imported, name), value, name);
  }
});
