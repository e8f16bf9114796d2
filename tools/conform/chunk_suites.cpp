// SPDX-License-Identifier: BSD-3-Clause
// The suites about chunks: which ones a node gets, which ones it has, and their addresses.
#include "actors/chunks/sync/intervals.hpp"
#include "actors/chunks/sync/sync_bins.hpp"
#include "messages/codec/hex.hpp"
#include "messages/coding/chunk_tree.hpp"
#include "tools/conform/suites.hpp"

#include <boost/json/array.hpp>

#include <limits>

namespace troupe::conform {
namespace {

constexpr std::uint64_t interval_end_max = std::numeric_limits<std::int64_t>::max();
constexpr std::size_t bins_max = 255;
constexpr std::size_t chunked_file_max = std::size_t{1} << 27;

expected<chunks::interval, explained> interval_in(const boost::json::value& from) {
  const auto* ends = from.if_array();
  if (!ends || ends->size() != 2)
    return bad_case("a range is no array of two numbers");
  const auto first = whole_number((*ends)[0], "the start of a range", 0, interval_end_max);
  const auto last = whole_number((*ends)[1], "the end of a range", 0, interval_end_max);
  if (!first || !last)
    return unexpected{first ? last.error() : first.error()};
  if (*first > *last)
    return bad_case("a range ends before it begins");
  return chunks::interval{*first, *last};
}

expected<std::vector<chunks::interval>, explained> intervals_field(const boost::json::object& from,
                                                                   std::string_view name) {
  const auto all = array_field(from, name);
  if (!all)
    return unexpected{all.error()};
  std::vector<chunks::interval> made;
  for (const auto& one : **all) {
    const auto range = interval_in(one);
    if (!range)
      return unexpected{range.error()};
    made.push_back(*range);
  }
  return made;
}

boost::json::array pair_json(const chunks::interval& from) {
  return {from.first, from.last};
}

struct bin_changes {
  boost::json::array subscribe; // ascending
  boost::json::array quit;
};
/// What to do when the depth changes. `previous`: nothing if the peer is new. Bins go up to `max`.
bin_changes changed_bins(std::size_t proximity, std::optional<std::size_t> previous, std::size_t depth,
                         std::size_t max) {
  bin_changes made;
  for (std::size_t bin = 0; bin <= max; ++bin) {
    const bool before = previous && chunks::syncs(bin, proximity, *previous);
    const bool now = chunks::syncs(bin, proximity, depth);
    if (now && !before)
      made.subscribe.push_back(bin);
    if (before && !now)
      made.quit.push_back(bin);
  }
  return made;
}

} // namespace

outcome evaluate_syncbins(const boost::json::object& from) {
  const auto max = number_field(from, "max", 0, bins_max, 16);
  if (!max)
    return unexpected{max.error()};
  const auto proximity = number_field(from, "po", 0, *max);
  const auto depth = number_field(from, "depth", 0, bins_max);
  const auto* before = from.if_contains("previous");
  const bool is_new = before && before->is_int64() && before->as_int64() == -1;
  const auto previous =
    is_new ? expected<std::uint64_t, explained>{0} : number_field(from, "previous", 0, bins_max);
  if (!proximity || !depth || !previous)
    return unexpected{!proximity ? proximity.error() : !depth ? depth.error() : previous.error()};
  auto made =
    changed_bins(*proximity, is_new ? std::nullopt : std::optional<std::size_t>{*previous}, *depth, *max);
  return boost::json::object{{"subscribe", std::move(made.subscribe)}, {"quit", std::move(made.quit)}};
}

outcome evaluate_intervals(const boost::json::object& from) {
  const auto start = number_field(from, "start", 0, interval_end_max, 0);
  const auto known = intervals_field(from, "ranges");
  const auto which = one_field(from, "add", "merge");
  if (!start || !known || !which)
    return unexpected{!start ? start.error() : !known ? known.error() : which.error()};
  chunks::intervals all{*start};
  for (const auto& one : *known) {
    const auto& before = all.ranges();
    if (one.first < *start || (!before.empty() && one.first <= before.back().last + 1))
      return bad_case("the given ranges begin below the start, are not ascending, or touch");
    all.add(one);
  }
  std::vector<chunks::interval> more;
  if (*which == "add") {
    const auto one = interval_in(from.at("add"));
    if (!one)
      return unexpected{one.error()};
    more = {*one};
  } else {
    auto several = intervals_field(from, "merge");
    if (!several)
      return unexpected{several.error()};
    more = *std::move(several);
  }
  for (const auto& one : more)
    all.add(one);
  boost::json::array ranges;
  for (const auto& one : all.ranges())
    ranges.push_back(pair_json(one));
  return boost::json::object{
    {"ranges", std::move(ranges)}, {"next", pair_json(all.next())}, {"last", all.last()}};
}

outcome evaluate_bmt(const boost::json::object& from) {
  const auto which = one_field(from, "data", "file");
  if (!which)
    return unexpected{which.error()};
  const bool is_file = *which == "file";
  const auto content = repeatable_field(from, *which, 0, is_file ? chunked_file_max : chunks::chunk_size);
  if (!content)
    return unexpected{content.error()};
  if (!is_file)
    return boost::json::object{{"address", to_hex(chunks::address_of(content->size(), *content))}};
  const auto made = chunks::tree_of(*content);
  return boost::json::object{{"root", to_hex(made.root)}, {"chunks", made.chunks}};
}

} // namespace troupe::conform
