// SPDX-License-Identifier: BSD-3-Clause
// Quotes a word for a line that people paste into a shell.
#pragma once

#include <string>

namespace troupe {

inline std::string shell_word(const std::string& word) {
  constexpr auto safe = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./+:@%,=";
  if (!word.empty() && word.find_first_not_of(safe) == std::string::npos)
    return word;
  std::string out = "'";
  for (const char c : word)
    if (c == '\'')
      out += "'\\''";
    else
      out += c;
  return out + "'";
}

} // namespace troupe
