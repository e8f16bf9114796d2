// SPDX-License-Identifier: BSD-3-Clause
// The type of a file in a folder follows from its extension. The table is fixed, so that all nodes serve a
// site alike. Pure.
#pragma once

#include "messages/codec/typed_text.hpp"

#include <map>
#include <string>

namespace troupe::folders {

inline std::string media_type_of(std::string_view name) {
  static const std::map<std::string_view, std::string_view> types{
    {"atom", "application/atom+xml"},
    {"avif", "image/avif"},
    {"bmp", "image/bmp"},
    {"css", "text/css"},
    {"csv", "text/csv"},
    {"flac", "audio/flac"},
    {"gif", "image/gif"},
    {"gz", "application/gzip"},
    {"htm", "text/html"},
    {"html", "text/html"},
    {"ico", "image/x-icon"},
    {"ics", "text/calendar"},
    {"jpeg", "image/jpeg"},
    {"jpg", "image/jpeg"},
    {"js", "text/javascript"},
    {"json", "application/json"},
    {"m3u8", "application/vnd.apple.mpegurl"},
    {"m4a", "audio/mp4"},
    {"map", "application/json"},
    {"md", "text/markdown"},
    {"mjs", "text/javascript"},
    {"mov", "video/quicktime"},
    {"mp3", "audio/mpeg"},
    {"mp4", "video/mp4"},
    {"ogg", "audio/ogg"},
    {"opus", "audio/ogg"},
    {"otf", "font/otf"},
    {"pdf", "application/pdf"},
    {"png", "image/png"},
    {"rss", "application/rss+xml"},
    {"svg", "image/svg+xml"},
    {"ttf", "font/ttf"},
    {"txt", "text/plain"},
    {"vtt", "text/vtt"},
    {"wasm", "application/wasm"},
    {"wav", "audio/wav"},
    {"webm", "video/webm"},
    {"webmanifest", "application/manifest+json"},
    {"webp", "image/webp"},
    {"woff", "font/woff"},
    {"woff2", "font/woff2"},
    {"xhtml", "application/xhtml+xml"},
    {"xml", "application/xml"},
    {"zip", "application/zip"}};
  const auto dot = name.rfind('.');
  const auto found =
    dot == std::string_view::npos ? types.end() : types.find(typed::lower_case(name.substr(dot + 1)));
  if (found == types.end())
    return "application/octet-stream";
  return std::string{found->second} + (found->second.starts_with("text/") ? "; charset=utf-8" : "");
}

} // namespace troupe::folders
