// SPDX-License-Identifier: BSD-3-Clause
// The check "acknowledged-readable". It also fails if the files were never read.
#include "tools/lab/check/check.hpp"
#include "tools/lab/services/chunks/uploads.hpp"

#include <fmt/format.h>

namespace troupe::lab {
namespace {

constexpr std::string_view acknowledged_name = "acknowledged-readable";

class acknowledged_check final : public check {
public:
  acknowledged_check() : check(acknowledged_name) {}

  void saw(const observation& what) override {
    const auto* event = std::get_if<std::shared_ptr<const service_event>>(&what.what);
    const auto* told = event ? dynamic_cast<const uploads_event*>(event->get()) : nullptr;
    if (!told)
      return;
    if (!told->found().error.empty())
      complain(what.at, told->found().error);
    files_ += told->found().acknowledged;
    unit_ = fmt::format(" files read everywhere, {} chunks deleted to make room", told->found().deleted);
  }

  void judge(const final_state& end, duration at) override {
    if (end.reached && !end.unsettled.empty())
      complain(at, end.unsettled);
    else if (end.reached && files_ == 0)
      complain(at, "no file was read: this needs a workload of kind \"uploads\", and a quorum of voters");
    checked(end, files_, unit_);
  }

private:
  std::size_t files_ = 0;
  std::string unit_;
};

} // namespace

check_kind acknowledged_kind() {
  return {acknowledged_name,
          "each correct node can read each file whose put and wait for copies have succeeded",
          new_check<acknowledged_check>, false};
}

} // namespace troupe::lab
