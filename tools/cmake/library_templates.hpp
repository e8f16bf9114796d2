// SPDX-License-Identifier: BSD-3-Clause
// The first of the precompiled headers. libstdc++ has these templates compiled already, but says so only in
// C++20. Without these lines, each unit would instantiate them again, although troupe never calls
// std::format.
#pragma once

#include <format>

#if _GLIBCXX_RELEASE == 16
extern template std::format_context::iterator
std::__format::__do_vformat_to<char, 1>(std::format_context::iterator, std::string_view,
                                        std::format_context&);
extern template std::wformat_context::iterator
std::__format::__do_vformat_to<wchar_t, 1>(std::wformat_context::iterator, std::wstring_view,
                                           std::wformat_context&);
#endif
