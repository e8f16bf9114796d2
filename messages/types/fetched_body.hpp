// SPDX-License-Identifier: BSD-3-Clause
// The content of a file that may have to come from other nodes.
#pragma once

#include "messages/types/http.hpp"

namespace troupe {

/// It fails by itself when it makes no progress. So the HTTP server waits for its next piece for as long as
/// the client does.
class fetched_body : public http_body {
public:
  /// After an error: whether the cause can pass, such as overload, or a peer that has stopped sending.
  virtual bool is_worth_retrying() const = 0;
  /// After an error: whether the cause is a price or a lack of credit.
  virtual bool needs_payment() const { return false; }
};

} // namespace troupe
