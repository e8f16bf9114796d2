// SPDX-License-Identifier: BSD-3-Clause
// The type of a file in a folder follows from its extension. The table is fixed, so that all nodes serve a
// site alike. Pure.
#pragma once

#include "messages/codec/typed_text.hpp"

#include <map>
#include <string>

namespace troupe {

constexpr std::string_view unknown_media_type = "application/octet-stream";

inline const std::map<std::string_view, std::string_view> media_types{
  {"aac", "audio/aac"},
  {"apng", "image/apng"},
  {"atom", "application/atom+xml"},
  {"avif", "image/avif"},
  {"bmp", "image/bmp"},
  {"cjs", "text/javascript"},
  {"css", "text/css"},
  {"csv", "text/csv"},
  {"eot", "application/vnd.ms-fontobject"},
  {"epub", "application/epub+zip"},
  {"flac", "audio/flac"},
  {"geojson", "application/geo+json"},
  {"gif", "image/gif"},
  {"glb", "model/gltf-binary"},
  {"gltf", "model/gltf+json"},
  {"gz", "application/gzip"},
  {"htm", "text/html"},
  {"html", "text/html"},
  {"ico", "image/x-icon"},
  {"ics", "text/calendar"},
  {"jpeg", "image/jpeg"},
  {"jpg", "image/jpeg"},
  {"js", "text/javascript"},
  {"json", "application/json"},
  {"jsonld", "application/ld+json"},
  {"jxl", "image/jxl"},
  {"m3u8", "application/vnd.apple.mpegurl"},
  {"m4a", "audio/mp4"},
  {"m4v", "video/mp4"},
  {"map", "application/json"},
  {"md", "text/markdown"},
  {"mjs", "text/javascript"},
  {"mov", "video/quicktime"},
  {"mp3", "audio/mpeg"},
  {"mp4", "video/mp4"},
  {"mpd", "application/dash+xml"},
  {"oga", "audio/ogg"},
  {"ogg", "audio/ogg"},
  {"ogv", "video/ogg"},
  {"opus", "audio/ogg"},
  {"otf", "font/otf"},
  {"pdf", "application/pdf"},
  {"png", "image/png"},
  {"rss", "application/rss+xml"},
  {"svg", "image/svg+xml"},
  {"tif", "image/tiff"},
  {"tiff", "image/tiff"},
  {"toml", "application/toml"},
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
  {"xsl", "application/xslt+xml"},
  {"xslt", "application/xslt+xml"},
  {"yaml", "application/yaml"},
  {"yml", "application/yaml"},
  {"zip", "application/zip"}};

inline std::string media_type_of(std::string_view name) {
  const auto dot = name.rfind('.');
  const auto found = dot == std::string_view::npos
                       ? media_types.end()
                       : media_types.find(typed::lower_case(name.substr(dot + 1)));
  if (found == media_types.end())
    return std::string{unknown_media_type};
  // A page names its own encoding, and its styles and scripts follow it. A header would override that.
  const auto type = found->second;
  const bool is_plain_text =
    type.starts_with("text/") && type != "text/html" && type != "text/css" && type != "text/javascript";
  return std::string{type} + (is_plain_text ? "; charset=utf-8" : "");
}

} // namespace troupe
