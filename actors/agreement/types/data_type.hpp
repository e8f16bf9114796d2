// SPDX-License-Identifier: BSD-3-Clause
// A replicated data type as broadcast uses it. Operations are opaque bytes, applied in the order of each
// source. If a type needs a stricter order, its outlook must enforce it. Pure. Owned by the replica.
// Embedders implement this interface for their own types, or derive from simple_data_type.
#pragma once

#include "messages/codec/hex.hpp"
#include "messages/crypto/sha256.hpp"
#include "messages/types/bytes.hpp"
#include "messages/types/expected.hpp"
#include "messages/types/peer_id.hpp"

#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace troupe {

/// A command or question of a user, e.g. "add" {"3"}.
struct command {
  std::string action;
  std::vector<std::string> arguments = {};
  std::string id = {}; ///< If it is not empty, a repeat on the same node joins the first operation.
};

/// What an outlook may ask about the members.
class member_keys {
public:
  /// The keys that this key has replaced, the newest first. All members have the same answer.
  virtual std::vector<peer_id> earlier_keys(const peer_id& key) const = 0;
  /// Whether this key, or one that has replaced it, can issue operations. Only prepare() may ask that, as the
  /// answer differs among members.
  virtual bool can_sign(const peer_id& key) const = 0;

protected:
  ~member_keys() = default;
};

class data_type {
public:
  /// Judges the next operations of one source, based on the state and on the source's undelivered
  /// operations. Operations may be applied in between; those that the outlook has admitted then count only
  /// once. Must not outlive its data type.
  class outlook {
  public:
    virtual ~outlook() = default;
    /// Makes the operation for a command of the source. The error is a name.
    virtual expected<bytes, std::string> prepare(const command& what) const = 0;
    /// Returns an error name if the operation may not come next. Otherwise the operation counts
    /// as undelivered from now on.
    virtual std::optional<std::string> admit(byte_view operation) = 0;

    /// The replica calls this function before all others. `keys` outlives the outlook.
    virtual void use(const member_keys& keys) { static_cast<void>(keys); }
    /// The command with which a source that has replaced another key begins, if the type needs one.
    virtual std::optional<command> first_command() const { return std::nullopt; }
  };

  virtual ~data_type() = default;

  virtual std::unique_ptr<outlook> look_ahead(const peer_id& source) const = 0;
  /// Applies a delivered operation. Cannot fail; invalid operations change nothing.
  virtual void apply(const peer_id& source, byte_view operation) = 0;
  /// The value as one line, e.g. "{1, 3}".
  virtual std::string read() const = 0;
  /// Answers a question of a user that changes nothing, e.g. "balance" {peer id}, in one line. The error is a
  /// name. By default a question without arguments returns read().
  virtual expected<std::string, std::string> answer(const command& question) const {
    if (question.arguments.empty())
      return read();
    return unexpected(std::string{"BadArgument"});
  }
  /// Turns an operation back into its command, which programs get when they follow the group.
  virtual command command_of(byte_view operation) const { return {"operation", {to_hex(operation)}}; }

  /// The whole state, for a checkpoint. Equal states give equal bytes.
  virtual bytes save() const = 0;
  /// Replaces the whole state. Returns false, and changes nothing, if the bytes are not from save().
  virtual bool load(byte_view saved) = 0;
};

} // namespace troupe
