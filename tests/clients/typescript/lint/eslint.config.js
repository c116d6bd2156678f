import js from "@eslint/js";
import ts from "typescript-eslint";

export default [
  js.configs.recommended,
  ...ts.configs.strictTypeChecked,
  {
    languageOptions: { parserOptions: { project: true } },
    linterOptions: { noInlineConfig: true },
  },
  {
    // Generated code gets no exceptions.
    ignores: ["src/gen/**"],
    rules: {
      // tsc checks this, and knows Node's globals.
      "no-undef": "off",
      "@typescript-eslint/no-require-imports": "off",
      "@typescript-eslint/restrict-template-expressions": ["error", { allowNumber: true }],
      "@typescript-eslint/no-floating-promises": [
        "error",
        { allowForKnownSafeCalls: [{ from: "package", package: "node:test", name: "test" }] },
      ],
    },
  },
  { files: ["pages/**/*.{ts,tsx}"], ...ts.configs.disableTypeChecked },
];
