// SPDX-License-Identifier: BSD-3-Clause
// The modules of the web pages and troupe.js run in a browser, and all other JavaScript in Node.js.
import js from "@eslint/js";
import globals from "globals";

const forEndUsers = ["node/public/**", "examples/*/www/**"];

export default [
  js.configs.recommended,
  {rules: {"eqeqeq": ["error", "smart"], "no-var": "error", "prefer-const": "error"}},
  {files: ["node/page/**"], languageOptions: {globals: {...globals.browser, d3: "readonly"}}},
  {files: forEndUsers, languageOptions: {globals: globals.browser}},
  {ignores: ["node/page/**", ...forEndUsers], languageOptions: {globals: globals.node}},
];
