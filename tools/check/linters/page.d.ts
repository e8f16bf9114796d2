// SPDX-License-Identifier: BSD-3-Clause
// The web page loads d3 as a plain script, which has no types.
declare const d3: any;
