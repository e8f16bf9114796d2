// SPDX-License-Identifier: BSD-3-Clause
#include "tools/cli/put_source.hpp"

#include <fmt/format.h>

#include <cerrno>
#include <cstring>

#include <fcntl.h>
#include <unistd.h>

namespace troupe::cli {
namespace {

constexpr std::size_t read_at_once = 1u << 20;

} // namespace

expected<put_source, explained> put_source::open(const std::string& name, folders::store_kind store,
                                                 folders::directory_options how) {
  put_source made;
  made.from_ = open_file{name.empty() ? STDIN_FILENO : ::open(name.c_str(), O_RDONLY | O_CLOEXEC)};
  const auto shown = name.empty() ? "standard input" : name;
  if (!made.from_ || ::fstat(made.from_.get(), &made.known_) != 0)
    return unexpected(explained{fmt::format("{} cannot be read: {}", shown, std::strerror(errno))});
  if (S_ISDIR(made.known_.st_mode) || (how.is_site && S_ISREG(made.known_.st_mode) && !name.empty())) {
    if (name.empty())
      return unexpected(explained{shown + " is a folder: give its name"});
    const auto pack = folders::pack_of_directory(made.name_ = name, made.store_ = store, how);
    made.how_ = std::move(how);
    made.how_.warn_of = nullptr; // A second scan does not warn again.
    if (!pack)
      return unexpected(pack.error());
    made.pack_ = *pack;
  }
  made.start_ = ::lseek(made.from_.get(), 0, SEEK_CUR);
  return made;
}

void put_source::encrypt(const std::string& name) {
  using enum folders::entry_kind;
  const bool is_program = S_ISREG(known_.st_mode) && (known_.st_mode & S_IXUSR) != 0;
  sealing_ = std::make_unique<folders::private_writer>(pack_ ? folder : is_program ? program : file, name);
  private_name_ = name;
}

expected<std::string, explained> put_source::next() {
  if (!sealing_)
    return next_plain();
  expected<std::string, explained> sealed;
  while (sealed && sealed->empty() && !sealing_->has_ended())
    sealed = next_plain().and_then([this](const std::string& piece) { return sealing_->write(piece); });
  return sealed;
}

expected<std::string, explained> put_source::next_plain() {
  auto piece = taken_ == 0 && !first_.empty() ? first_ : read_piece();
  if (!piece)
    return piece;
  if (taken_ == 0 && !S_ISREG(known_.st_mode))
    first_ = *piece;
  taken_ += piece->size();
  return piece;
}

expected<std::string, explained> put_source::peek() {
  auto piece = next();
  if (piece && !rewind())
    return unexpected(explained{std::string{"cannot be read: "} + std::strerror(errno)});
  return piece;
}

// The content may have changed, and one key must never encrypt two.
bool put_source::rewind() {
  const auto name = sealing_ ? std::optional{private_name_} : std::nullopt;
  if (!rewind_plain())
    return false;
  if (name)
    encrypt(*name);
  return true;
}

bool put_source::rewind_plain() {
  if (pack_)
    return open(name_, store_, how_).map([this](put_source again) { *this = std::move(again); }).has_value();
  if (S_ISREG(known_.st_mode)) {
    if (::lseek(from_.get(), start_, SEEK_SET) < 0)
      return false;
    has_ended_ = false;
  } else if (taken_ > first_.size()) {
    return false;
  }
  taken_ = 0;
  return true;
}

std::uint64_t put_source::size() const {
  const auto size = pack_                     ? pack_->known_size().value_or(0)
                    : S_ISREG(known_.st_mode) ? static_cast<std::uint64_t>(known_.st_size)
                                              : 0;
  return sealing_ && size > 0 ? folders::sealed_size_of(size + folders::trailer_size) : size;
}

expected<std::string, explained> put_source::read_piece() {
  if (pack_) {
    expected<std::string, explained> packed;
    pack_->next([&](auto next) { packed = std::move(next); }); // it answers at once
    return packed;
  }
  std::string piece(read_at_once, '\0');
  std::size_t filled = 0;
  while (filled < piece.size() && !has_ended_) { // a pipe gives less at once
    const auto got = ::read(from_.get(), piece.data() + filled, piece.size() - filled);
    if (got < 0 && errno == EINTR)
      continue;
    if (got < 0)
      return unexpected(explained{std::string{"cannot be read: "} + std::strerror(errno)});
    if (got == 0 && has_changed()) // what was read may be half old and half new
      return unexpected(explained{"the file was changed meanwhile (try again when it is complete)"});
    has_ended_ = got == 0;
    filled += static_cast<std::size_t>(got);
  }
  piece.resize(filled);
  return piece;
}

/// Only regular files have a size and a time that tell it.
bool put_source::has_changed() const {
  struct stat now{};
  return S_ISREG(known_.st_mode) &&
         (::fstat(from_.get(), &now) != 0 || now.st_size != known_.st_size ||
          now.st_mtim.tv_sec != known_.st_mtim.tv_sec || now.st_mtim.tv_nsec != known_.st_mtim.tv_nsec);
}

} // namespace troupe::cli
