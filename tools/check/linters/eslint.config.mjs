// SPDX-License-Identifier: BSD-3-Clause
// The modules of the web page run in a browser, and all other JavaScript in Node.js.
import js from "@eslint/js";
import globals from "globals";

export default [
  js.configs.recommended,
  {rules: {"eqeqeq": ["error", "smart"], "no-var": "error", "prefer-const": "error"}},
  {files: ["node/page/**"], languageOptions: {globals: {...globals.browser, d3: "readonly"}}},
  {ignores: ["node/page/**"], languageOptions: {globals: globals.node}},
];
