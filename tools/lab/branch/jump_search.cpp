// SPDX-License-Identifier: BSD-3-Clause
#include "tools/lab/branch/jump_search.hpp"

#include <algorithm>
#include <cmath>

namespace troupe::lab {
namespace {

constexpr std::size_t first_intervals = 12;
// These three are logarithms of likelihood ratios.
constexpr double evidence_to_look = 4.5; // for two levels in place of one
constexpr double evidence_of_place = 5;  // for a gap, against the next best
constexpr double evidence_of_jump = 6;   // chance gives such a rise about once in 3,000 tries
constexpr std::size_t widenings_max = 3;

double log_likelihood(const failure_share& share) {
  const auto term = [](std::uint64_t count, double chance) {
    return count == 0 ? 0 : static_cast<double>(count) * std::log(chance);
  };
  return term(share.failed, share.value()) + term(share.runs - share.failed, 1 - share.value());
}

/// For two different chances, against a common one.
double evidence_for(const failure_share& left, const failure_share& right) {
  return log_likelihood(left) + log_likelihood(right) - log_likelihood(left + right);
}

/// Gap `i` lies between the points `i - 1` and `i`.
class jump_search {
public:
  jump_search(std::uint64_t runs_max, const share_sampler& sampler)
    : sampler_(sampler), runs_left_(runs_max), runs_to_confirm_(runs_max / 3),
      batch_(std::max<std::uint64_t>(runs_max / 100, 4)) {}

  share_curve run(std::size_t last) {
    for (std::size_t i = 0; i <= first_intervals; ++i)
      sample(last * i / first_intervals, batch_);
    while (runs_left_ >= runs_to_confirm_ + batch_)
      if (const auto moment = most_telling_moment())
        sample(*moment, batch_);
      else
        break;
    for (const auto& step : rising_steps())
      confirm(step.gap);
    std::ranges::stable_sort(jumps_, std::greater{}, &share_jump::rise);
    const auto gaps = level_borders();
    for (std::size_t i = 1; i < gaps.size(); ++i)
      for (auto point = gaps[i - 1]; point < gaps[i]; ++point)
        points_[point].level = sum(gaps[i - 1], gaps[i]).value();
    return {points_, jumps_, is_partial_};
  }

private:
  /// The points from `begin` to `gap` have one level, and those up to `end` another.
  struct level_step {
    std::size_t begin, gap, end;
  };

  failure_share sample(std::size_t moment, std::uint64_t runs) {
    if (runs > runs_left_)
      return {};
    const auto failed = sampler_(moment, runs);
    is_partial_ = !failed;
    runs_left_ = failed ? runs_left_ - runs : 0;
    if (!failed)
      return {};
    auto point = std::ranges::lower_bound(points_, moment, {}, &share_point::moment);
    if (point == points_.end() || point->moment != moment)
      point = points_.insert(point, share_point{moment});
    point->share = point->share + failure_share{*failed, runs};
    return {*failed, runs};
  }

  failure_share sum(std::size_t begin, std::size_t end) const {
    failure_share total;
    for (auto i = begin; i < end; ++i)
      total = total + points_[i].share;
    return total;
  }

  /// The evidence for a step at each gap between these points, and the gap; the best first.
  std::vector<std::pair<double, std::size_t>> ranked_gaps(std::size_t begin, std::size_t end) const {
    std::vector<std::pair<double, std::size_t>> gaps;
    const auto total = sum(begin, end);
    failure_share left;
    for (auto gap = begin + 1; gap < end; ++gap) {
      left = left + points_[gap - 1].share;
      gaps.emplace_back(evidence_for(left, total - left), gap);
    }
    std::ranges::sort(gaps, std::greater{});
    return gaps;
  }

  /// Splits the points until each part fits one level. Both ends are borders, too.
  std::vector<std::size_t> level_borders() const {
    std::vector<std::size_t> borders{0, points_.size()};
    for (auto end = borders.begin() + 1; end != borders.end();)
      if (const auto gaps = ranked_gaps(end[-1], *end); !gaps.empty() && gaps[0].first >= evidence_to_look)
        end = borders.insert(end, gaps[0].second);
      else
        ++end;
    return borders;
  }

  /// The largest first.
  std::vector<level_step> rising_steps() const {
    const auto rise = [this](const level_step& step) {
      return sum(step.gap, step.end).value() - sum(step.begin, step.gap).value();
    };
    std::vector<level_step> steps;
    const auto borders = level_borders();
    for (std::size_t i = 2; i < borders.size(); ++i)
      steps.push_back({borders[i - 2], ranked_gaps(borders[i - 2], borders[i])[0].second, borders[i]});
    std::erase_if(steps, [&](const level_step& step) { return rise(step) <= 0; });
    std::ranges::stable_sort(steps, std::greater{}, rise);
    return steps;
  }

  /// A bisection that goes back when it may have been misled by chance.
  std::optional<std::size_t> most_telling_moment() const {
    const auto steps = rising_steps();
    for (const auto& [begin, gap, end] : steps) {
      const auto gaps = ranked_gaps(begin, end);
      if (gaps.size() > 1 && gaps[0].first - gaps[1].first < evidence_of_place)
        if (const auto& doubtful = points_[gaps[1].second < gap ? gap - 1 : gap];
            doubtful.share.runs < 4 * batch_)
          return doubtful.moment;
      if (const auto width = points_[gap].moment - points_[gap - 1].moment; width > 1)
        return points_[gap - 1].moment + width / 2;
    }
    if (!steps.empty() || sum(0, points_.size()).value() == 1)
      return std::nullopt;
    // Some branches pass, so there is a rise that does not show yet. The share is highest at the end.
    if (points_.back().share.runs < 6 * batch_)
      return points_.back().moment;
    return std::ranges::min(points_, {}, [](const share_point& point) { return point.share.runs; }).moment;
  }

  /// Tests the gap with new branches. A rise that is spread over many events needs a wider one.
  void confirm(std::size_t gap) {
    const auto runs = 4 * batch_;
    for (std::size_t widenings = 0; widenings <= widenings_max && runs_left_ >= 2 * runs; ++widenings) {
      const auto more = widenings * widenings;
      share_jump jump{points_[gap - std::min(gap, more + 1)].moment,
                      points_[std::min(gap + more, points_.size() - 1)].moment};
      if (std::ranges::any_of(
            jumps_, [&](const auto& known) { return known.from < jump.until && jump.from < known.until; }))
        return;
      jump.before = sample(jump.from, runs);
      jump.after = sample(jump.until, runs);
      if (jump.rise() > 0 && evidence_for(jump.before, jump.after) >= evidence_of_jump)
        return jumps_.push_back(jump);
    }
  }

  const share_sampler& sampler_;
  std::uint64_t runs_left_;
  const std::uint64_t runs_to_confirm_;
  const std::uint64_t batch_;
  std::vector<share_point> points_;
  std::vector<share_jump> jumps_;
  bool is_partial_ = false;
};

} // namespace

share_curve find_jumps(std::size_t last, std::uint64_t runs_max, const share_sampler& sampler) {
  return jump_search{runs_max, sampler}.run(last);
}

} // namespace troupe::lab
