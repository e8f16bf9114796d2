// SPDX-License-Identifier: BSD-3-Clause
// A program for storage_test.py. Its node is only destroyed after the statics of the libraries that it uses.
#include "operated_generated.h"
#include <troupe/durable.hpp>
#include <troupe/node.hpp>

#include <boost/asio/use_future.hpp>

#include <iostream>

namespace {

struct counter {
  static constexpr auto kind = "counter";
  using takes = troupe::messages<operated::AddT>;
  operated::CountT state;

  operated::CountT on(const operated::AddT&, troupe::turn&) { return {.count = ++state.count}; }
};

std::optional<troupe::runtime> threads;
std::unique_ptr<troupe::node> host;

} // namespace

int main(int, char** argv) {
  troupe::node::options options{.kinds = troupe::kinds<counter>};
  options.config.data = argv[1];
  host = troupe::node::start(threads.emplace(), std::move(options)).value();
  auto answer = troupe::durable::actors{*host}.at<counter>("ada").ask(
    operated::AddT{}, std::chrono::minutes{1}, boost::asio::use_future);
  std::cout << answer.get().value().count << '\n';
}
