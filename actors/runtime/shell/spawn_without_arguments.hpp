// SPDX-License-Identifier: BSD-3-Clause
// When CAF 0.17.6 spawns a function without arguments, it dereferences a null pointer to their empty tuple.
// Without optimisation, libstdc++ checks for that and aborts. This header gives CAF a real tuple.
#pragma once

#include <caf/behavior.hpp>
#include <caf/detail/init_fun_factory.hpp>

#include <memory>
#include <optional>
#include <tuple>
#include <utility>

template <class Base, class Function, bool ReturnsBehavior, bool TakesSelf>
class caf::detail::init_fun_factory_helper<Base, Function, std::shared_ptr<std::tuple<>>, ReturnsBehavior,
                                           TakesSelf>
  final : public init_fun_factory_helper_base {
public:
  init_fun_factory_helper(Function function, const std::shared_ptr<std::tuple<>>&)
    : inner_(std::move(function), std::tuple<>{}) {}

  behavior operator()(local_actor* self) override {
    if (hook_ != nullptr)
      hook_(self);
    return inner_(self);
  }

private:
  init_fun_factory_helper<Base, Function, std::optional<std::tuple<>>, ReturnsBehavior, TakesSelf> inner_;
};
