// SPDX-License-Identifier: BSD-3-Clause
// Compares layouts. A layout has an entry and a note for each field, under a path of field ids (see
// kind_record and add_layout). FlatBuffers finds a field by its id, so a field may get a new name, but must
// keep its id, type and default. A layout that the release 0.3.0 has stored has no notes.
#include "actors/durable/layout.hpp"

#include "actors/durable/api/message.hpp"
#include "actors/durable/http/json/table_schema.hpp"
#include "messages/codec/utf8.hpp"
#include "messages/types/assert.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace troupe::durable {
namespace {

/// The paths of a state's fields begin with this root instead of the name of the table. Otherwise renaming
/// that table would look like a new table, and its fields would escape the comparison.
constexpr auto state_root = "(state)";
/// The root of a collection's entries is this text, its name and ")". The `type` of that root describes the
/// keys.
constexpr std::string_view entries_root = "(entries ";
/// The `type` of this root lists the indexes. A kind without any lacks the root.
constexpr auto indexes_root = "(indexes)";
/// The `type` of the root with this text, a name and ")" has kind::index::since, unless that is the kind's
/// version.
constexpr std::string_view index_root = "(index ";
/// A kind has a root with this text, a table and ")" for each message that begins a flow, or once did.
constexpr std::string_view flow_root = "(flow ";
// The note of a root has these words in its `name` if the kind takes the table as a message or as a task.
constexpr std::string_view message_role = "message ";
constexpr std::string_view task_role = "task ";

/// Says what is wrong with a change. It is empty if nothing is.
using objection = std::string;

// ---- reading a layout

std::string root_of(const std::string& path) {
  return path.substr(0, path.find('/'));
}

std::string parent_of(const std::string& path) {
  return path.substr(0, path.rfind('/'));
}

/// Returns whether the path belongs to a field or to a member, and not to a root or a note.
bool is_field_path(const std::string& path) {
  return path != root_of(path) && !path.starts_with(note_prefix);
}

std::string note_path(const std::string& path) {
  return std::string{note_prefix} + path;
}

const kind_record::field* note_in(const kind_record& layout, const std::string& path) {
  const auto found = layout.fields.find(note_path(path));
  return found == layout.fields.end() ? nullptr : &found->second;
}

std::string_view mark_in(const kind_record& layout, const std::string& path) {
  const auto* const note = note_in(layout, path);
  return note == nullptr ? std::string_view{} : note->name;
}

bool is_deprecated_in(const kind_record& layout, const std::string& path) {
  return !mark_in(layout, path).empty();
}

/// Returns whether `holds` is true for the field, or for a field that contains it.
bool here_or_above(std::string path, const auto& holds) {
  for (; is_field_path(path); path = parent_of(path))
    if (holds(path))
      return true;
  return false;
}

/// Splits the `type` of an entry into the word for `(required)`, which is the last but one, and all the rest.
std::pair<bool, std::string> split_required(const std::string& type) {
  const auto end = type.rfind(' ');
  if (end == std::string::npos)
    return {false, type};
  const auto space = type.rfind(' ', end - 1);
  return {type.substr(space, end - space) == " true", type.substr(0, space) + type.substr(end)};
}

/// Returns whether all tables that were written with this layout have the field.
bool is_required_in(const kind_record& layout, const std::string& path) {
  const auto found = layout.fields.find(path);
  return found != layout.fields.end() && split_required(found->second.type).first &&
         !is_deprecated_in(layout, path);
}

// ---- the layouts of a program

std::string root_of(const kind::collection& kept) {
  return fmt::format("{}{})", entries_root, kept.name);
}

std::string indexes_in(const kind_record& layout) {
  return layout.fields.contains(indexes_root) ? layout.fields.at(indexes_root).type : "";
}

std::string type_of(const kind::collection& kept) {
  return fmt::format("a {}{}{}", kept.is_log() ? "log" : "map with the key ", fmt::join(kept.key_types, ", "),
                     kept.table == done_table      ? " without values"
                     : kept.table == refusal_table ? " of refusals"
                                                   : "");
}

expected<void, explained> add_root(const std::string& root, std::string_view table, kind_record& layout) {
  if (table.empty() || table == done_table || table == refusal_table)
    return {};
  const auto schema = find_table(table);
  if (!schema)
    return unexpected(explained{fmt::format(
      "the schema of {} is not in this program (make its header with troupe_schema() in CMake)", table)});
  layout.fields[root] = {"table", std::string{table}};
  return add_layout(*schema, root, layout);
}

expected<kind_record, explained> layout_with(std::uint32_t version,
                                             const std::map<std::string, std::string_view>& tables) {
  kind_record layout{version};
  for (const auto& [root, table] : tables)
    if (const auto added = add_root(root, table, layout); !added)
      return unexpected(added.error());
  return layout;
}

std::string roles_of(const kind& of, std::string_view table) {
  return fmt::format("{}{}", of.handler_for(table) != nullptr ? message_role : "",
                     of.runner_for(table) != nullptr ? task_role : "");
}

/// Returns the layout of all tables whose bytes the store may hold for this kind: messages, answers, tasks
/// and the state.
expected<kind_record, explained> layout_of(const kind& of) {
  std::map<std::string, std::string_view> tables{{state_root, of.state_table}};
  for (const auto& handler : of.handlers)
    for (const auto table : {handler.table, handler.answer_table})
      tables.emplace(table, table);
  for (const auto& runner : of.tasks)
    for (const auto table : {runner.table, runner.result_table})
      tables.emplace(table, table);
  for (const auto table : of.recorded_tables)
    tables.emplace(table, table);
  for (const auto& kept : of.collections)
    tables.emplace(root_of(kept), kept.table);
  return layout_with(of.version, tables).map([&](kind_record layout) {
    for (const auto& kept : of.collections)
      layout.fields[root_of(kept)] = {type_of(kept), std::string{kept.name}};
    for (const auto& each : of.handlers)
      if (each.begin_flow != nullptr)
        layout.fields[fmt::format("{}{})", flow_root, each.table)] = {
          "flow", fmt::format("the flow {}", short_name_of(each.table))};
    std::set<std::string> indexes;
    for (const auto& each : of.indexes)
      indexes.insert(fmt::format("{} {}", each.name, each.type));
    for (const auto& each : of.indexes)
      if (const auto since = of.unchanged_since(each); since != of.version)
        layout.fields[fmt::format("{}{})", index_root, each.name)].type = std::to_string(since);
    if (!indexes.empty())
      layout.fields[indexes_root].type = fmt::to_string(fmt::join(indexes, ", "));
    return layout;
  });
}

/// Returns the layout of the old tables that the kind's `migrate` functions take, each under the root of the
/// table that it stands for.
expected<kind_record, explained> old_layout_of(const kind& of) {
  std::map<std::string, std::string_view> tables{{state_root, of.old_state_table}};
  for (const auto& handler : of.handlers)
    tables.emplace(handler.table, handler.old_table);
  for (const auto& runner : of.tasks)
    tables.emplace(runner.table, runner.old_table);
  for (const auto& [table, old] : of.migrated_results)
    tables.emplace(table, old);
  for (const auto& kept : of.collections)
    tables.emplace(root_of(kept), kept.old_table);
  return layout_with(of.version, tables);
}

// ---- changes that no version allows

/// Each field of a table that is still in use must keep its path, type and default, or stored bytes would
/// change their meaning.
objection changed_field(const kind_record& before, const kind_record& now) {
  for (const auto& [path, field] : before.fields) {
    if (!is_field_path(path) || !now.fields.contains(root_of(path)))
      continue;
    const auto same = now.fields.find(path);
    const auto* const note = note_in(before, path);
    if (same == now.fields.end() ||
        split_required(same->second.type).second != split_required(field.type).second ||
        (note != nullptr && note->type != note_in(now, path)->type))
      return field.name + " was removed or moved, or has another type or default";
  }
  return {};
}

/// Two fields of one type, or two members of an enum, that have swapped places pass changed_field() as if
/// both were renamed, and would read each other's values. So an old name must not turn up at another place of
/// the same table or enum. But a deprecated field may pass its name on to its successor.
objection moved_field(const kind_record& before, const kind_record& now) {
  const auto own_name = [](const kind_record::field& field) { return short_name_of(field.name); };
  for (const auto& [path, field] : before.fields) {
    const auto same = now.fields.find(path);
    if (!is_field_path(path) || same == now.fields.end() || own_name(same->second) == own_name(field))
      continue;
    for (const auto& [other_path, other] : now.fields)
      if (is_field_path(other_path) && own_name(other) == own_name(field) &&
          parent_of(other_path) == parent_of(path) &&
          (!is_deprecated_in(now, path) || before.fields.contains(other_path)))
        return field.name + " was moved";
  }
  return {};
}

objection misread_field(const kind_record& before, const kind_record& now) {
  const auto changed = changed_field(before, now);
  return changed.empty() ? moved_field(before, now) : changed;
}

/// Returns the name of a field that `reader` requires, and that a table from `writer` may lack. A table that
/// is new as a whole may require what it likes, as nothing has stored it.
std::string missing_field(const kind_record& writer, const kind_record& reader) {
  for (const auto& [path, field] : reader.fields)
    if (is_field_path(path) && is_required_in(reader, path) && writer.fields.contains(parent_of(path)) &&
        !is_required_in(writer, path))
      return field.name;
  return {};
}

// ---- changes that need a higher version, or a migration

/// Compares a program with the stored layout of its kind.
class layout_change {
public:
  layout_change(const kind& of, const kind_record& before)
    : of_(of), before_(before), now_(*layout_of(of)), old_(*old_layout_of(of)) {}

  objection find_objection() const {
    if (before_.version > now_.version)
      return fmt::format("they have version {}, and this program has {} (use the newer program)",
                         before_.version, now_.version);
    if (before_.fields.contains(state_root) && !now_.fields.contains(state_root))
      return "they have a state, and the kind has none any more (give the kind another name)";
    if (auto why = changed_collection(); !why.empty())
      return why;
    if (before_.version == now_.version && indexes_in(before_) != indexes_in(now_))
      return fmt::format("its indexes have changed (write `static constexpr unsigned version = {};` in the "
                         "kind, so that they are filled again)",
                         now_.version + 1);
    if (const auto why = misread_field(before_, now_); !why.empty())
      return why + " (put it back, and add new ones at the end)";
    if (const auto name = missing_field(before_, now_); !name.empty())
      return name + " is required, but stored tables may lack it (remove `required`, or `key` from a string)";
    for (const auto& [path, field] : now_.fields) {
      if (!is_field_path(path) || !before_.fields.contains(root_of(path)) || is_deprecated_since_0_3(path))
        continue;
      if (loses_values(path))
        return fmt::format("{} is deprecated, and its stored values would be lost (write a `migrate` that "
                           "reads it from a copy of {}, or give the values up: declare `attribute "
                           "\"discard\";`, and mark the field `(deprecated, discard)`)",
                           field.name, table_at(root_of(path)));
      if (const auto news = news_of(path); !news.empty() && before_.version == now_.version)
        return fmt::format("{} {} (write `static constexpr unsigned version = {};` in the kind, so that "
                           "older programs cannot misread or drop the field)",
                           field.name, news, now_.version + 1);
    }
    return {};
  }

  /// The result keeps the tables that the program no longer uses: their dead letters may still be stored, and
  /// a later program that uses such a table again must be checked against it.
  kind_record merged() const {
    auto all = now_;
    all.fields.insert(before_.fields.begin(), before_.fields.end());
    if (of_.indexes.empty())
      all.fields.erase(indexes_root);
    std::erase_if(all.fields, [&](const auto& each) {
      return each.first.starts_with(index_root) && !now_.fields.contains(each.first);
    });
    for (const auto& [path, field] : now_.fields)
      if (is_field_path(path) && is_deprecated_in(now_, path) && is_given_up(path))
        all.fields.at(note_path(path)).name = discarded_mark;
    for (const auto* layout : {&before_, &now_})
      for (const auto& [path, field] : layout->fields)
        if (path == root_of(path) && !path.starts_with(index_root))
          all.fields[note_path(path)].name = roles_of(of_, path);
    return all;
  }

private:
  objection changed_collection() const {
    bool had_any = of_.has_flows();
    for (const auto& [path, stored] : before_.fields) {
      if (path != root_of(path) || !path.starts_with(entries_root))
        continue;
      had_any = true;
      if (!now_.fields.contains(path) || now_.fields.at(path).type != stored.type)
        return fmt::format(
          "they keep {} as {} (put that collection back into `keeps`, and give a new one another name)",
          stored.name, stored.type);
    }
    for (const auto& [path, field] : now_.fields)
      if (before_.version == now_.version && path == root_of(path) && !before_.fields.contains(path) &&
          (path.starts_with(entries_root) || path.starts_with(flow_root) || (had_any && path == state_root)))
        return fmt::format("{} is new (write `static constexpr unsigned version = {};` in the kind, so that "
                           "older programs cannot drop it)",
                           field.name, now_.version + 1);
    return {};
  }

  std::string_view table_at(const std::string& root) const {
    const std::string_view name = now_.fields.at(root).name;
    if (!root.starts_with(entries_root))
      return name;
    const auto* kept = of_.collection_named(name);
    TROUPE_ASSERT(kept != nullptr); // now_ is the layout of this kind
    return kept->table;
  }

  /// The release 0.3.0 did not record which fields are deprecated. Its stores must open, so if the
  /// version is the same and no `migrate` reads the field, the field counts as deprecated all along.
  bool is_deprecated_since_0_3(const std::string& path) const {
    return before_.fields.contains(path) && note_in(before_, path) == nullptr &&
           before_.version == now_.version && is_deprecated_in(now_, path) && !is_migrated(path);
  }

  bool is_migrated(const std::string& path) const {
    return old_.fields.contains(path) &&
           !here_or_above(path, [&](const auto& at) { return is_deprecated_in(old_, at); });
  }

  /// Returns whether the store has no value of this deprecated field that anybody wants to keep.
  bool is_given_up(const std::string& path) const {
    return here_or_above(path, [&](const auto& at) {
      return is_deprecated_in(now_, at) &&
             (!before_.fields.contains(at) || mark_in(now_, at) == discarded_mark ||
              mark_in(before_, at) == discarded_mark || is_deprecated_since_0_3(at));
    });
  }

  /// States are only migrated when they are loaded, so an old value may stay in the store through any number
  /// of versions, and each of them must be able to read it. Answers and nested buffers are never written
  /// back.
  bool loses_values(const std::string& path) const {
    const auto root = root_of(path);
    return (root == state_root || root.starts_with(entries_root) || !roles_of(of_, root).empty()) &&
           is_deprecated_in(now_, path) && !is_given_up(path) && !is_migrated(path);
  }

  /// Describes a change after which the previous program would drop the field, or miss it.
  std::string_view news_of(const std::string& path) const {
    if (!before_.fields.contains(path))
      return "is new";
    if (is_deprecated_in(before_, path) != is_deprecated_in(now_, path))
      return is_deprecated_in(now_, path) ? "is deprecated now" : "is no longer deprecated";
    return is_required_in(before_, path) != is_required_in(now_, path) ? "is no longer required" : "";
  }

  const kind& of_;
  const kind_record& before_;
  kind_record now_;
  kind_record old_;
};

explained misfit_of(std::string_view kind_name, std::string_view why) {
  return {fmt::format("the kind {} does not fit its stored actors: {}", kind_name, why)};
}

} // namespace

expected<void, explained> check_tables(const kind& of) {
  auto now = layout_of(of);
  const auto old = now ? old_layout_of(of) : now;
  if (!old)
    return unexpected(old.error());
  // The answers of other kinds are not in the layout of the kind that asks for them.
  for (const auto& [table, old_table] : of.migrated_results)
    if (auto added = add_root(std::string{table}, table, *now); !added)
      return added;
  // An old table reads the bytes of all versions, so it must be to today's table what a stored layout is.
  if (const auto why = misread_field(*old, *now); !why.empty())
    return unexpected(explained{fmt::format(
      "a `migrate` of the kind {} takes an old table that does not match the current one: {} (copy the "
      "current table, and only leave out `deprecated`)",
      of.name, why)});
  if (const auto name = missing_field(*now, *old); !name.empty())
    return unexpected(explained{fmt::format("a `migrate` of the kind {} takes an old table that requires {}, "
                                            "but later versions may lack that field (remove `required`)",
                                            of.name, name)});
  return {};
}

expected<kind_record, explained> next_layout(const kind& of, const kind_record& before) {
  const layout_change change{of, before};
  if (const auto why = change.find_objection(); !why.empty())
    return unexpected(misfit_of(of.name, why));
  return change.merged();
}

std::optional<std::uint32_t> unchanged_since(const kind_record& layout, const kind::index& of) {
  if (fmt::format(", {}, ", indexes_in(layout)).find(fmt::format(", {} {}, ", of.name, of.type)) ==
      std::string::npos)
    return std::nullopt;
  const auto since = layout.fields.find(fmt::format("{}{})", index_root, of.name));
  return since == layout.fields.end() ? layout.version
                                      : static_cast<std::uint32_t>(std::stoul(since->second.type));
}

std::optional<letter> coming_answer(const std::vector<kind>& kinds, const letter& waiting) {
  const auto* const of =
    waiting.is_answered || waiting.waiter.flow != 0 ? nullptr : find_kind(kinds, waiting.to.kind);
  if (of == nullptr)
    return std::nullopt;
  if (const auto* const handler = of->handler_for(waiting.table);
      handler && waiting.role == letter_role::question)
    return letter{.to = waiting.from, .table = std::string{handler->answer_table}, .is_answer = true};
  if (const auto* const runner = of->runner_for(waiting.table); runner && waiting.role == letter_role::task)
    return letter{.to = waiting.to, .table = std::string{runner->result_table}, .is_answer = true};
  return std::nullopt;
}

dropped_tables::dropped_tables(const kind& of, const kind_record& before) {
  const auto now = *layout_of(of);
  const bool has_changed =
    before.version != now.version || std::ranges::any_of(now.fields, [&](const auto& entry) {
      return !entry.first.starts_with('(') && !before.fields.contains(entry.first);
    });
  for (const auto& [path, field] : before.fields) {
    if (path != root_of(path) || path.starts_with('('))
      continue;
    // The release 0.3.0 did not record which tables its last program took. If the program has not changed, it
    // has dropped none. Otherwise it may have dropped any.
    const auto* const note = note_in(before, path);
    const auto had = [&](std::string_view role) {
      return note == nullptr ? has_changed : note->name.find(role) != std::string::npos;
    };
    if (had(message_role) && of.handler_for(path) == nullptr)
      messages_.insert(path);
    if (had(task_role) && of.runner_for(path) == nullptr)
      tasks_.insert(path);
  }
}

std::optional<explained> dropped_tables::objection_to(const letter& waiting) const {
  const bool is_task = waiting.role == letter_role::task;
  if (waiting.answers_flow() || !(is_task ? tasks_ : messages_).contains(waiting.table))
    return std::nullopt;
  const auto* const sort = is_task                              ? "a task"
                           : waiting.role == letter_role::timer ? "a timer"
                           : waiting.is_answer                  ? "an answer"
                                                                : "a message";
  return misfit_of(waiting.to.kind,
                   fmt::format("{} with the table {} waits for the actor {}, and this program does not take "
                               "that table (keep it under this name until none waits any more)",
                               sort, waiting.table, printable(waiting.to.key)));
}

} // namespace troupe::durable
