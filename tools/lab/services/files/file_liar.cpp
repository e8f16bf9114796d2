// SPDX-License-Identifier: BSD-3-Clause
// Nodes that exchange parts of files and do it badly. They claim to have all of each file that somebody
// wants. The workload tells them the addresses, as a user might.
#include "actors/blocks/exchange_interface.hpp"
#include "actors/runtime/shell/spawn.hpp"
#include "messages/codec/frame_writer.hpp"
#include "messages/coding/block_tree.hpp"
#include "tools/lab/cluster/peers_life.hpp"
#include "tools/lab/services/agreement/agreement.hpp"
#include "tools/lab/services/files/files.hpp"

#include <algorithm>
#include <array>

namespace troupe::lab {
namespace {

using namespace blocks;

constexpr duration lie_every = std::chrono::seconds{1};

/// What it sends when it is asked for parts, or asks for.
enum class file_lie : std::uint8_t {
  other_content,
  other_tree,
  nothing,
  drip,
  greed,
  no_payment,
  forged_payment
};
constexpr std::array<std::string_view, 7> file_lies{"false-parts",   "false-proofs",  "withhold-parts",
                                                    "drip-parts",    "greedy-reader", "never-pay",
                                                    "forge-payments"};

struct told_addresses {
  std::vector<digest> files;
};
using liar_front = peer::with_messages<peer::subscriber::extend<takes<told_addresses>>, exchange_messages>;
using liar_inside = with_timers<liar_front>;

struct liar_state {
  struct dripping {
    digest file{};
    std::uint32_t number = 0;
    std::uint32_t sent = 0; ///< bytes
  };
  std::set<peer_id> peers;
  std::map<std::uint64_t, digest> addresses;  ///< by the prefix that their aliases have
  std::map<digest, std::set<peer_id>> wanted; ///< by whom
  std::map<digest, manifest> known;
  std::map<peer_id, dripping> drips;
  std::optional<random_stream> rng;
  static inline const char* name = "file-liar";
};
using liar_self = liar_inside::stateful_pointer<liar_state>;

std::uint32_t parts_of(const manifest& about) {
  return static_cast<std::uint32_t>((about.size + part_size - 1) / part_size);
}

/// A part of the right size. With `proven`, its proof is right, but for a file that nobody asked for.
file_part invented_part(const manifest& about, std::uint32_t number, bool proven, random_stream& rng) {
  file_part made;
  made.data.resize(std::min<std::uint64_t>(part_size, about.size - std::uint64_t{number} * part_size));
  rng.fill(made.data);
  std::vector<digest> leaves(about.blocks());
  for (auto& one : leaves)
    rng.fill(one);
  if (proven)
    for (std::size_t at = 0; at < made.data.size(); at += block_size)
      leaves[number * part_blocks + at / block_size] =
        hash_block(byte_view{made.data}.subspan(at, std::min(block_size, made.data.size() - at)));
  const auto level = std::min(part_level, tree_depth(leaves.size()));
  made.path = block_tree{std::move(leaves)}.path(number * part_blocks, level);
  return made;
}

chunk_ptr one_byte(const liar_state::dripping& of, const manifest& about) {
  flatbuffers::FlatBufferBuilder with;
  const std::uint8_t data = 0;
  const auto content = with.CreateVector(&data, 1);
  const auto levels = tree_depth(about.blocks());
  const bytes path((levels - std::min(part_level, levels)) * sizeof(digest));
  const auto proof = with.CreateVector(path);
  const wire::PieceName name{prefix_of(of.file), of.number, of.sent};
  const bool is_first = of.sent == 0;
  with.Finish(wire::CreateBlocksPiece(with, &name, is_first ? proof : 0, content));
  return single_frame<wire::BlocksPiece>(with);
}

/// Carries out a role.
struct file_liar {
  liar_self self;
  peer::peers_handle peers;
  file_lie how;
  peer_id own;
  std::uint64_t price; ///< of all nodes

  void say(const peer_id& to, chunk_ptr what) const {
    send(self, peers, peer::send_frames{to, exchange_protocol, std::move(what)});
  }
  /// Zeros if it was not told the address.
  digest address_in(const auto& message) const {
    const auto found = self->state.addresses.find(prefix_of(file_in(message)));
    return found == self->state.addresses.end() ? digest{} : found->second;
  }
  void claim(const peer_id& to, const manifest& about) const {
    say(to, have_frame(alias_of(id_of(about).hash, to), about, {{0, parts_of(about)}}, price));
  }

  void asked(const peer_id& by, const wire::BlocksWant& want) const {
    const auto file = address_in(want);
    auto& state = self->state;
    if (const auto about = state.known.find(file); about != state.known.end())
      claim(by, about->second);
    if (state.wanted[file].insert(by).second && !state.known.contains(file))
      for (const auto& who : state.peers) // somebody knows what it is called and how long it is
        say(who, want_frame(alias_of(file, own)));
  }
  void told(const wire::BlocksHave& have) const {
    const auto file = address_in(have);
    const auto about = manifest_in(have);
    if (!about || !self->state.known.emplace(file, *about).second)
      return;
    for (const auto& who : self->state.wanted[file])
      claim(who, *about);
  }
  void asked(const peer_id& by, const wire::BlocksGet& get) const {
    const auto file = address_in(get);
    const auto parts = ranges_in(get.parts());
    auto& state = self->state;
    const auto about = state.known.find(file);
    if (about == state.known.end())
      return;
    if (how == file_lie::drip)
      state.drips.try_emplace(by, liar_state::dripping{file, parts.front().first});
    const bool is_greedy = count_of(parts) > parts_of(about->second); // another liar
    if (is_greedy || (how != file_lie::other_content && how != file_lie::other_tree))
      return;
    for (const auto& range : parts)
      for (auto i = range.first; i < range.first + range.count; ++i)
        for (auto& piece :
             encode(file, i, invented_part(about->second, i, how == file_lie::other_tree, *state.rng)))
          say(by, std::move(piece));
  }
  void tick() const {
    auto& state = self->state;
    for (auto& [who, one] : state.drips) {
      say(who, one_byte(one, state.known.at(one.file)));
      ++one.sent;
    }
    if (how == file_lie::greed)
      for (const auto& [file, about] : state.known)
        for (const auto& who : state.peers)
          say(who, get_frame(alias_of(file, own), {{0, 1'000'000 / part_blocks}}));
    if (how == file_lie::no_payment)
      for (const auto& [file, about] : state.known)
        for (const auto& who : state.peers)
          say(who, get_frame(alias_of(file, own), {{0, parts_of(about)}}, price));
    if (how == file_lie::forged_payment && !state.known.empty())
      for (const auto& who : state.peers)
        say(who, payment_frame(own, who, {total_max}, true));
  }
  void paid(const peer_id& by, const wire::BlocksPayment& message) const {
    auto payment = payment_in(message);
    payment.total += how == file_lie::forged_payment ? 1 : 0;
    say(by, account_frame(price, total_max, payment));
  }
};

liar_inside::behavior_type liar_actor(liar_self self, node_context context, const peer::peers_handle& peers,
                                      file_lie how, const peer_id& own, std::uint64_t price) {
  self->state.rng = context.rng.split("lies");
  const file_liar liar{self, peers, how, own, price};
  const auto wait = [=] {
    send_after(self, handle<takes<timer_fired>>{self}, lie_every,
               timer_fired{context.clock->now() + lie_every});
  };
  wait();
  return {[liar](const peer::received& from, const flat<wire::BlocksWant>& frame) {
            if (is_valid(*frame))
              liar.asked(from.from, *frame);
          },
          [](const peer::received&, const flat<wire::BlocksCancel>&) {},
          [liar](const peer::received&, const flat<wire::BlocksHave>& frame) {
            if (is_valid(*frame))
              liar.told(*frame);
          },
          [liar](const peer::received& from, const flat<wire::BlocksGet>& frame) {
            if (is_valid(*frame))
              liar.asked(from.from, *frame);
          },
          [](const peer::received&, const flat<wire::BlocksRefusal>&) {},
          [](const peer::received&, const batch<wire::BlocksPiece>&) {},
          [](const peer::received&, const flat<wire::BlocksAccount>&) {},
          [liar](const peer::received& from, const flat<wire::BlocksPayment>& frame) {
            liar.paid(from.from, *frame);
          },
          [self](const told_addresses& told) {
            for (const auto& file : told.files)
              self->state.addresses[prefix_of(file)] = file;
          },
          [self](const peer::joined& who) { self->state.peers.insert(who.peer); },
          [self](const peer::left& who) {
            self->state.peers.erase(who.peer);
            self->state.drips.erase(who.peer);
          },
          [liar, wait](timer_fired) {
            liar.tick();
            wait();
          }};
}

class file_liar_life final : public peers_life {
public:
  file_liar_life(life_options with, file_lie how)
    : peers_life(std::move(with)), front_(address<liar_front>("file-liar-address")) {
    auto lanes = peers_options();
    peer::lane_spec lane;
    lane.protocol = exchange_protocol;
    lane.mode = peer::delivery::ephemeral;
    lane.retained_max = lane_bytes_max;
    lane.sink = peer::sink_for(exchange_messages, front_);
    mount(lanes, std::move(lane));
    lanes.memory->subscribers = {peer::subscriber{front_}};
    const auto own = options().nodes->id(options().self);
    const auto setting = options().settings.find("blocks.price");
    const auto price = setting == options().settings.end() ? 0 : std::get<std::uint64_t>(setting->second);
    start(std::move(lanes), [&](const peer::peers_handle& peers) {
      return make_child({"file-liar"}, front_, [peers, how, own, price](auto& on, const auto& as) {
        return spawn(on, as, liar_actor, peers, how, own, price);
      });
    });
  }

  void tell(const std::vector<digest>& addresses) const { post(front_, told_addresses{addresses}); }
  void execute(const command&, answered done) override { done(no_answer); }
  void install(std::uint64_t, const std::set<node_index>&) override {}
  std::shared_ptr<node_status> ask() override { return std::make_shared<node_status>(); }
  node_memory memory() const override { return {}; }
  node_backlog backlog() const override { return {}; }

private:
  liar_front front_;
};

expected<std::unique_ptr<node_life>, explained> start_file_liar(life_options options, const scenario& in,
                                                                std::string_view role) {
  if (in.algorithm != algorithm::troupe)
    return start_broadcast(std::move(options), in.algorithm, "mute");
  const auto which = std::ranges::find(file_lies, role) - file_lies.begin();
  return std::make_unique<file_liar_life>(std::move(options), static_cast<file_lie>(which));
}

} // namespace

void tell_file_liar(node_life& liar, const std::vector<digest>& addresses) {
  if (const auto* const of_files = dynamic_cast<const file_liar_life*>(&liar))
    of_files->tell(addresses);
}

void add_file_liars(service_tables& to) {
  for (const auto name : file_lies)
    to.roles.push_back({name, start_file_liar});
}

} // namespace troupe::lab
