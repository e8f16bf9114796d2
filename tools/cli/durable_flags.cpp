// SPDX-License-Identifier: BSD-3-Clause
#include "tools/cli/durable_flags.hpp"

#include "tools/cli/flag_values.hpp"
#include "tools/cli/snapshot_command.hpp"

#include <CLI/CLI.hpp>

namespace troupe::cli {
namespace {

/// An empty word, for example from an unset shell variable, would ask for something else.
std::string refuse_empty_word(const std::string& value) {
  return value.empty() ? "must not be empty" : "";
}

class durable_command {
public:
  durable_command(CLI::App& parent, const char* name, const char* help, int (*run)(const durable_options&),
                  std::function<int()>& chosen)
    : command_(parent.add_subcommand(name, help)) {
    command_->add_flag("--json", options_->json, "print JSON only");
    command_->callback(
      [&chosen, options = options_, run] { chosen = [options, run] { return run(*options); }; });
  }

  durable_command& with_api() {
    add_api_options(*command_, *options_);
    return *this;
  }
  durable_command& with(const char* name, std::string durable_options::* value, const char* type,
                        const char* help, bool is_required = true) {
    command_->add_option(name, (*options_).*value, help)
      ->required(is_required)
      ->type_name(type)
      ->check(refuse_empty_word);
    return *this;
  }
  durable_command& with_database() {
    with("--store", &durable_options::data, "URL", "the database of PostgreSQL");
    command_->get_option("--store")->envname("TROUPE_DURABLE_STORE");
    return *this;
  }
  durable_command& with_kind() {
    return with_api().with("kind", &durable_options::kind, "KIND", "the kind of the actor");
  }
  durable_command& with_actor() { return with_kind().with("key", &durable_options::key, "KEY", "its key"); }
  durable_command& with_flow() {
    return with_actor().with("id", &durable_options::id, "ID", "the flow, as `flows list` prints it");
  }
  durable_command& with_flag(const char* name, bool durable_options::* value, const char* help) {
    command_->add_flag(name, (*options_).*value, help);
    return *this;
  }
  durable_command& with_parameter(const std::string& name, const char* type, const char* help) {
    command_
      ->add_option_function<std::string>(
        "--" + name,
        [options = options_, name](const std::string& value) { options->query.emplace_back(name, value); },
        help)
      ->type_name(type);
    return *this;
  }
  durable_command& with_actor_or_kind() {
    return with_kind()
      .with("key", &durable_options::key, "KEY", "its key; without one: all actors of the kind", false)
      .with("--data,--store", &durable_options::data, "STORE",
            "change this store while no node uses it: a data directory, the folder of a cluster, or a URL",
            false);
  }
  durable_command& with_dead_filter() {
    return with_api()
      .with("--kind", &durable_options::kind, "KIND", "those for actors of this kind", false)
      .with("--key", &durable_options::key, "KEY", "those for actors with this key", false)
      .with("--message", &durable_options::message, "MESSAGE", "those with this table", false);
  }
  durable_command& with_dead_choice() {
    return with("id", &durable_options::id, "ID", "one dead letter, as `dead list` prints it", false)
      .with_dead_filter()
      .with_flag("--all", &durable_options::takes_all, "all dead letters");
  }

private:
  CLI::App* command_;
  std::shared_ptr<durable_options> options_ = std::make_shared<durable_options>();
};

void add_reading_commands(CLI::App& durable, std::function<int()>& chosen) {
  durable_command{durable, "keys", "list the keys of a kind's stored actors", run_durable_keys, chosen}
    .with_kind()
    .with_parameter("by", "INDEX", "sort them by the values of this index")
    .with_parameter("is", "VALUE", "only those with this value")
    .with_parameter("from", "VALUE", "only those with at least this value")
    .with_parameter("until", "VALUE", "only those with a smaller value")
    .with_flag("--backward", &durable_options::is_backward, "begin with the largest value");
  durable_command{durable, "follow", "print the entries of an actor's log, and then each new one",
                  run_durable_follow, chosen}
    .with_actor()
    .with("log", &durable_options::log, "LOG", "the name of the log")
    .with("--after", &durable_options::id, "ID", "begin behind the entry with this number or id", false)
    .with_flag("--no-wait", &durable_options::stops_at_end, "end with the latest entry");
}

void add_work_commands(CLI::App& durable, std::function<int()>& chosen) {
  auto& work = *durable.add_subcommand("work", "the timers, tasks and waiting messages of an actor")
                  ->require_subcommand(1);
  durable_command{work, "list", "list them, and the handler that is running", run_work_list, chosen}
    .with_actor();
  durable_command{work, "remove", "remove one or many of them", run_work_remove, chosen}
    .with_actor()
    .with("id", &durable_options::id, "ID", "one piece of work, as `work list` prints it", false)
    .with("--message", &durable_options::message, "MESSAGE", "all with this table; pause the actor first",
          false)
    .with_flag("--all", &durable_options::takes_all, "all except refusals; pause the actor first");
}

void add_flow_commands(CLI::App& durable, std::function<int()>& chosen) {
  auto& flows = *durable.add_subcommand("flows", "the handlers that wait")->require_subcommand(1);
  durable_command{flows, "list", "list the open flows, or the ended ones", run_flows_list, chosen}
    .with_api()
    .with("kind", &durable_options::kind, "KIND", "only those of this kind", false)
    .with("key", &durable_options::key, "KEY", "only those of the actor with this key", false)
    .with_flag("--stuck", &durable_options::only_stuck, "only those that are stuck")
    .with_flag("--ended", &durable_options::has_ended, "those that have ended; the next three imply it")
    .with_parameter("outcome", "WORD", "only those that are done, refused or cancelled")
    .with("--since", &durable_options::since, "TIME",
          "only those that have ended within this time, such as 2h", false)
    .with("--until", &durable_options::until, "TIME", "only those that had ended this long ago", false);
  durable_command{flows, "show", "print the message, the steps and the result of a flow", run_flows_show,
                  chosen}
    .with_flow();
  durable_command{flows, "cancel", "cancel a flow; exits with 3 if it is stuck", run_flows_cancel, chosen}
    .with_flow()
    .with_flag("--force", &durable_options::is_forced,
               "end it at once, and run none of its code to compensate");
  durable_command{flows, "retry", "run a stuck flow again; fails if it stays stuck", run_flows_retry, chosen}
    .with_flow();
}

void add_dead_commands(CLI::App& durable, std::function<int()>& chosen) {
  auto& dead = *durable.add_subcommand("dead", "messages, timers and tasks that could not be handled")
                  ->require_subcommand(1);
  durable_command{dead, "list", "list them, with the reasons", run_dead_list, chosen}.with_dead_filter();
  durable_command{dead, "resend", "send one or many again", run_dead_resend, chosen}
    .with_dead_choice()
    .with_flag("--force", &durable_options::is_forced, "also those whose actor has got a refusal");
  durable_command{dead, "delete", "delete one or many", run_dead_delete, chosen}.with_dead_choice();
}

} // namespace

void add_durable(CLI::App& app, std::function<int()>& chosen) {
  durable_command{app, "call", "call a durable actor, and print its answer", run_call, chosen}
    .with_actor()
    .with("message", &durable_options::message, "MESSAGE", "the name of a table that the kind takes")
    .with("fields", &durable_options::body, "JSON",
          "the fields of the message; - reads them from standard input", false)
    .with("--idempotency-key", &durable_options::idempotency_key, "TEXT",
          "a call with the same text gets the first answer again, by default for 24 hours", false)
    .with_flag("--no-wait", &durable_options::is_detached,
               "if a flow has to wait, print its id instead of its answer");

  auto& durable =
    *app.add_subcommand("durable", "look after the durable actors of a node")->require_subcommand(1);
  durable_command{durable, "status", "list the kinds, what waits, and the busiest actors", run_durable_status,
                  chosen}
    .with_api();
  add_reading_commands(durable, chosen);
  durable_command{durable, "show", "print the state and the timers of an actor", run_durable_show, chosen}
    .with_actor();
  durable_command{durable, "delete", "delete the state and the timers of an actor", run_durable_delete,
                  chosen}
    .with_actor()
    .with_flag("--with-work", &durable_options::with_work,
               "also remove its tasks and the messages that wait for it");
  durable_command{durable, "pause", "keep an actor or a kind from handling anything", run_durable_pause,
                  chosen}
    .with_actor_or_kind();
  durable_command{durable, "resume", "let a paused actor or kind go on", run_durable_resume, chosen}
    .with_actor_or_kind();
  durable_command{durable, "snapshot", "show all actors at one moment, with the messages between them",
                  run_durable_snapshot, chosen}
    .with_api();
  durable_command{durable, "backup", "copy the store of a data directory, also while its node runs",
                  run_durable_backup, chosen}
    .with("--data", &durable_options::data, "DIR", "the data directory")
    .with("copy", &durable_options::copy, "COPY",
          "a new folder; to restore it, put it in place of DIR/durable");
  durable_command{durable, "check", "try this program against a store, and change nothing; a node may run",
                  run_durable_check, chosen}
    .with("--data,--store", &durable_options::data, "STORE",
          "a data directory, the folder of a cluster, or a URL of PostgreSQL");
  durable_command{durable, "copy", "move all actors to another store, while no node uses either",
                  run_durable_copy, chosen}
    .with("from", &durable_options::data, "STORE",
          "a data directory, the folder of a cluster, or a URL of PostgreSQL")
    .with("to", &durable_options::copy, "STORE", "the same; it must have no durable actors")
    .with_flag("--keep-source", &durable_options::keeps_source, "make a clone: the source can still serve");
  durable_command{durable, "create", "make a new store, for workers that cannot write to their folder",
                  run_durable_create, chosen}
    .with_database();
  durable_command{durable, "migrate", "migrate the tables of an earlier release, as a start would",
                  run_durable_migrate, chosen}
    .with_database();
  add_work_commands(durable, chosen);
  add_flow_commands(durable, chosen);
  add_dead_commands(durable, chosen);
}

void add_snapshot(CLI::App& app, std::function<int()>& chosen) {
  durable_command{app, "snapshot", "take a consistent snapshot of a running network or cluster", run_snapshot,
                  chosen}
    .with_api();
}

} // namespace troupe::cli
