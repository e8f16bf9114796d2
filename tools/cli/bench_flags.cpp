// SPDX-License-Identifier: BSD-3-Clause
// The flags of `troupe bench`.
#include "tools/cli/bench_flags.hpp"

#include <CLI/CLI.hpp>

#include <memory>

namespace troupe::cli {
namespace {

void add_gossip_bench(CLI::App& bench, action& chosen, const benchmarks& run) {
  auto topics = std::make_shared<gossip_bench_options>();
  auto* gossip = bench.add_subcommand("gossip", "messages of a topic between 2 and 10 processes");
  gossip->add_flag("--json", topics->json, "print JSON only");
  gossip->add_flag("--rivals", topics->rivals, "let js-libp2p and go-libp2p do the same work");
  gossip->add_option("--seconds", topics->seconds, "how long messages are published in each run")
    ->check(CLI::Range(0.1, 10.0))
    ->capture_default_str();
  gossip->add_option("--samples", topics->samples, "how often each run is repeated; the median counts")
    ->check(CLI::Range(1, 25))
    ->capture_default_str();
  gossip->add_option("--nodes", topics->nodes, "only runs with so many processes: 2, 10")
    ->delimiter(',')
    ->check(CLI::IsMember(std::vector<std::size_t>{2, 10}));
  gossip->callback([&chosen, topics, run] { chosen = [topics, run] { return run.gossip(*topics); }; });
  auto with_signatures = std::make_shared<bool>(false);
  auto* member = bench.add_subcommand("gossip-member", "")->group("");
  member->add_flag("--signed", *with_signatures);
  member->callback([&chosen, with_signatures, run] {
    chosen = [with_signatures, run] { return run.gossip_member(*with_signatures); };
  });
}

void add_blocks_bench(CLI::App& bench, action& chosen, const benchmarks& run) {
  auto files = std::make_shared<blocks_bench_options>();
  auto* blocks = bench.add_subcommand("blocks", "large files between nodes, and to and from the disk");
  blocks->add_flag("--json", files->json, "print JSON only");
  blocks->add_flag("--rivals", files->rivals, "let libtorrent transfer the same files");
  blocks->add_option("--samples", files->samples, "how often each run is repeated; the median counts")
    ->check(CLI::Range(1, 25))
    ->capture_default_str();
  blocks->add_option("--mb", files->megabytes, "MiB of the file; ten nodes get a quarter of that")
    ->check(CLI::Range(std::size_t{4}, std::size_t{16'384}))
    ->capture_default_str();
  blocks->callback([&chosen, files, run] { chosen = [files, run] { return run.blocks(*files); }; });
}

void add_overlay_bench(CLI::App& bench, action& chosen, const benchmarks& run) {
  auto nodes = std::make_shared<overlay_bench_options>();
  auto* overlay = bench.add_subcommand("overlay", "nodes that find each other, and lookups among them");
  overlay->add_flag("--json", nodes->json, "print JSON only");
  overlay->add_flag("--rivals", nodes->rivals, "look up values with OpenDHT, too");
  overlay->add_option("--nodes", nodes->nodes, "real nodes in this process")
    ->check(CLI::Range(std::size_t{8}, std::size_t{256}))
    ->capture_default_str();
  overlay->callback([&chosen, nodes, run] { chosen = [nodes, run] { return run.overlay(*nodes); }; });
}

void add_chunks_bench(CLI::App& bench, action& chosen, const benchmarks& run) {
  auto options = std::make_shared<chunks_bench_options>();
  auto* chunks = bench.add_subcommand("chunks", "hashing, storing, synchronising and retrieving chunks");
  chunks->add_flag("--json", options->json, "print JSON only");
  chunks->add_flag("--rivals", options->rivals, "let Crypto++ hash the same chunk");
  chunks->add_option("--samples", options->samples, "how often each run is repeated; the median counts")
    ->check(CLI::Range(1, 25))
    ->capture_default_str();
  chunks->add_option("--mb", options->megabytes, "MiB that are stored and synchronised")
    ->check(CLI::Range(std::size_t{1}, std::size_t{16'384}))
    ->capture_default_str();
  chunks->add_option("--nodes", options->nodes, "nodes in this process that retrieve chunks from each other")
    ->check(CLI::Range(std::size_t{8}, std::size_t{256}))
    ->capture_default_str();
  chunks->callback([&chosen, options, run] { chosen = [options, run] { return run.chunks(*options); }; });
}

void add_cluster_bench(CLI::App& bench, action& chosen, const benchmarks& run) {
  auto options = std::make_shared<cluster_bench_options>();
  auto* cluster =
    bench.add_subcommand("cluster", "messages between processes of a cluster, and killed workers");
  cluster->add_flag("--json", options->json, "print JSON only");
  cluster->add_option("--samples", options->samples, "how often each run is repeated; the median counts")
    ->check(CLI::Range(1, 25))
    ->capture_default_str();
  cluster->add_option("--kills", options->kills, "how often a worker is killed; the median counts")
    ->check(CLI::Range(1, 1'000))
    ->capture_default_str();
  cluster->callback([&chosen, options, run] { chosen = [options, run] { return run.cluster(*options); }; });
  auto port = std::make_shared<std::uint16_t>(0);
  auto* member = bench.add_subcommand("cluster-member", "")->group("");
  member->add_option("port", *port)->required();
  member->callback([&chosen, port, run] { chosen = [port, run] { return run.cluster_member(*port); }; });
}

void add_durable_bench(CLI::App& bench, action& chosen, const benchmarks& run) {
  auto options = std::make_shared<durable_bench_options>();
  auto* command =
    bench.add_subcommand("durable", "calls of durable actors: over HTTP, within a process, and in a cluster");
  command->add_flag("--json", options->json, "print JSON only");
  command->add_flag(
    "--rivals", options->rivals,
    "also measure workerd, Restate and DBOS, which npm installs, and Temporal, pgbench and Erlang");
  command->add_option("--seconds", options->seconds, "time of each run")
    ->check(CLI::Range(0.1, 60.0))
    ->capture_default_str();
  command->add_option("--keys", options->keys, "actors in the runs with many; rivals get at most 10,000")
    ->check(CLI::Range(1, 100'000'000))
    ->capture_default_str();
  command->add_option("--only", options->only, "measure these parts only, such as postgres,remote")
    ->delimiter(',')
    ->check(CLI::IsMember(
      {"embedded", "postgres", "remote", "flows", "trouble", "collections", "sleeping", "public"}));
  command->callback([&chosen, options, run] { chosen = [options, run] { return run.durable(*options); }; });
  auto folder = std::make_shared<std::string>();
  auto* node = bench.add_subcommand("durable-node", "")->group("");
  node->add_option("folder", *folder)->required();
  node->callback([&chosen, folder, run] { chosen = [folder, run] { return run.durable_node(*folder); }; });
}

void add_link_bench(CLI::App& bench, action& chosen, const benchmarks& run) {
  auto options = std::make_shared<bench_options>();
  auto* link = bench.add_subcommand("link", "streams, messages, pings and handshakes between two processes");
  link->add_flag("--json", options->json, "print JSON only");
  link->add_flag("--rivals", options->rivals, "measure js-libp2p, go-libp2p and raw TLS in the same run");
  link->add_option("--samples", options->samples, "runs of each figure; the median counts")
    ->check(CLI::Range(1, 25))
    ->capture_default_str();
  link->add_option("--only", options->only, "measure these parts only, such as ping,handshakes")
    ->delimiter(',')
    ->check(CLI::IsMember(bench_link_parts));
  const auto transports = CLI::IsMember({"tcp", "noise", "quic"});
  link->add_option("--transport", options->transport, "tcp has TLS; noise is TCP with Noise")
    ->check(transports)
    ->capture_default_str();
  link->add_option("--mb", options->stream_megabytes, "MiB for each figure of streams")
    ->check(CLI::Range(1, 65'536))
    ->capture_default_str();
  link->add_option("--listener", options->listener, "")->group("");
  link->callback([&chosen, options, run] { chosen = [options, run] { return run.link(*options); }; });
  auto* listener = bench.add_subcommand("link-listener", "")->group("");
  auto host = std::make_shared<std::string>("127.0.0.1");
  listener->add_option("--transport", options->transport);
  listener->add_option("--host", *host);
  auto relay = std::make_shared<std::string>();
  listener->add_option("--relay", *relay);
  listener->callback([&chosen, options, host, relay, run] {
    chosen = [options, host, relay, run] { return run.link_listener(options->transport, *host, *relay); };
  });
}

} // namespace

CLI::App& add_bench(CLI::App& app, action& chosen, const benchmarks& run) {
  auto* bench =
    app.add_subcommand("bench", "measure speed on this machine, also beside rivals")->require_subcommand(1);
  add_link_bench(*bench, chosen, run);
  auto simulated = std::make_shared<sim_bench_options>();
  auto* sim = bench->add_subcommand("sim", "the laboratory: messages, schedules, swarms and reports");
  sim->add_flag("--json", simulated->json, "print JSON only");
  sim->add_option("--samples", simulated->samples, "runs of each figure; the median counts")
    ->check(CLI::Range(1, 25))
    ->capture_default_str();
  sim->add_option("--only", simulated->only, "measure these figures only, such as messages_s,jobs_s")
    ->delimiter(',')
    ->check(CLI::IsMember(bench_sim_figures));
  sim->callback([&chosen, simulated, run] { chosen = [simulated, run] { return run.sim(*simulated); }; });
  auto broadcast = std::make_shared<brb_bench_options>();
  auto* brb = bench->add_subcommand("brb", "reliable broadcast in voting groups on loopback");
  brb->add_flag("--json", broadcast->json, "print JSON only");
  brb->add_flag("--rivals", broadcast->rivals,
                "measure brb 1.0.10 in the same run, and the published crate where cargo is installed");
  brb->add_option("--seconds", broadcast->seconds, "measured time of each run at each load")
    ->check(CLI::Range(0.1, 60.0))
    ->capture_default_str();
  brb->add_option("--samples", broadcast->samples, "runs of each figure; the median counts")
    ->check(CLI::Range(1, 25))
    ->capture_default_str();
  brb->add_option("--members", broadcast->members, "groups of these sizes only, such as 4,7")
    ->delimiter(',')
    ->check(CLI::IsMember(std::vector<std::size_t>{4, 7, 16}));
  brb->add_flag("--long", broadcast->long_runs,
                "restart, join, memory and disk over ten million operations too");
  brb
    ->add_option("--light-rate", broadcast->light_rate,
                 "operations per second under light load with batches, instead of a tenth of full load")
    ->check(CLI::Range(1.0, 1e6));
  brb->add_option("--batch", broadcast->batches, "batches of these sizes only: 1, 256")
    ->delimiter(',')
    ->check(CLI::IsMember(std::vector<std::uint64_t>{1, 256}));
  brb
    ->add_flag(
      "--ratios", broadcast->ratios_only,
      "only the three groups that are compared with a lone operation and with the cost of signatures")
    ->excludes("--members", "--batch", "--rivals");
  brb->callback([&chosen, broadcast, run] { chosen = [broadcast, run] { return run.brb(*broadcast); }; });
  auto snapshots = std::make_shared<snapshot_bench_options>();
  auto* snapshot =
    bench->add_subcommand("snapshot", "consistent snapshots of 20 actors that send each other messages");
  snapshot->add_flag("--json", snapshots->json, "print JSON only");
  snapshot->callback(
    [&chosen, snapshots, run] { chosen = [snapshots, run] { return run.snapshot(*snapshots); }; });
  add_gossip_bench(*bench, chosen, run);
  add_blocks_bench(*bench, chosen, run);
  add_overlay_bench(*bench, chosen, run);
  add_chunks_bench(*bench, chosen, run);
  add_cluster_bench(*bench, chosen, run);
  add_durable_bench(*bench, chosen, run);
  return *bench;
}

} // namespace troupe::cli
