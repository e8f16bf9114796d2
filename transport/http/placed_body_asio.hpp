// SPDX-License-Identifier: BSD-3-Clause
// A body for Beast's parser, which goes into the caller's memory. Unlike with buffer_body, the content may be
// in its place already. Lives on the server's thread.
#pragma once

#include <boost/asio/buffer.hpp>
#include <boost/beast/http/error.hpp>
#include <boost/beast/http/message.hpp>

#include <algorithm>

namespace troupe::transport {

struct placed_body {
  struct value_type {
    boost::asio::mutable_buffer room; ///< for the next content
    std::uint64_t chunk_left = 0;     ///< bytes of content before the next header of a chunk

    /// For on_chunk_header() of the parser.
    void operator()(std::uint64_t size, boost::beast::string_view, boost::system::error_code&) {
      chunk_left = size;
    }
  };

  class reader {
  public:
    template <bool IsRequest, class Fields>
    reader(boost::beast::http::header<IsRequest, Fields>&, value_type& body) : body_(&body) {}

    static void init(const boost::optional<std::uint64_t>&, boost::system::error_code& failed) {
      failed = {};
    }
    static void finish(boost::system::error_code& failed) { failed = {}; }
    std::size_t put(boost::asio::const_buffer content, boost::system::error_code& failed) {
      const auto size = std::min(content.size(), body_->room.size());
      if (content.data() != body_->room.data())
        boost::asio::buffer_copy(body_->room, content);
      body_->room += size;
      body_->chunk_left -= std::min<std::uint64_t>(body_->chunk_left, size);
      failed = size < content.size() ? boost::beast::http::error::need_buffer : boost::system::error_code{};
      return size;
    }

  private:
    value_type* body_;
  };
};

} // namespace troupe::transport
