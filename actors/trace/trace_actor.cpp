// SPDX-License-Identifier: BSD-3-Clause
// The service itself. Work that takes long runs in a short-lived actor with a thread of its own.
#include "actors/runtime/shell/spawn.hpp"
#include "actors/runtime/trace/recorder.hpp"
#include "actors/trace/dump_file.hpp"
#include "actors/trace/trace_interface.hpp"
#include "actors/trace/trace_json.hpp"
#include "messages/codec/typed_text.hpp"

#include <fmt/format.h>

#include <atomic>

namespace troupe::trace {
namespace {

constexpr std::size_t listed_usually = 100;
constexpr std::size_t listed_max = 1'000;
constexpr std::size_t console_lines = 20;

using work = std::function<void()>;

caf::behavior helper_actor(caf::event_based_actor*, node_context, const work& what) {
  what();
  return {};
}

constexpr int helpers_max = 4; // for all nodes of the process, as each copies all spans
constexpr const char* too_busy = "too many questions about traces at once: try again in a second";

/// Runs `what` on a new thread: it copies all spans, or writes a file. Returns false if too many are at work.
bool run_aside(const service_links& links, const work& what) {
  static std::atomic<int> helpers{0};
  if (++helpers > helpers_max) {
    --helpers;
    return false;
  }
  const work counted = [what] {
    what();
    --helpers;
  };
  spawn_at<caf::detached>(*links.system, nullptr, links.context.named("trace-helper"), helper_actor, counted);
  return true;
}

/// The service's service_parts::handles.
struct running {
  std::function<void(const console_answer&)> dump;
  std::shared_ptr<const trace_recorder::crash_hook> on_crash; ///< registered as long as the node exists
};

trace_options options_of(const section_values& with) {
  return {with.number("spans_max"), with.number("sample_every"),
          std::chrono::milliseconds{with.number("slow_ms")}};
}

expected<std::string, explained> dump(const node_context& context, const std::filesystem::path& folder) {
  const auto content = perfetto_json(context.traces->spans(), context.traces->anchor());
  return write_dump_file(folder, context.clock->wall_ms(), content).map([](const auto& file) {
    return file.string();
  });
}

running make_running(const service_links& links, const std::filesystem::path& folder) {
  running made;
  made.dump = [links, folder](const console_answer& done) {
    if (!run_aside(links, [context = links.context, folder, done] { done(dump(context, folder)); }))
      done(unexpected(explained{too_busy}));
  };
  made.on_crash =
    std::make_shared<const trace_recorder::crash_hook>([context = links.context, dump = made.dump] {
      dump([context](const expected<std::string, explained>& file) {
        context.line(log_level::warn, file ? "an actor has crashed: what happened before is in " + *file
                                           : "an actor has crashed: " + file.error().text);
      });
    });
  links.context.traces->on_crash(made.on_crash);
  return made;
}

// ---- routes

http_response list_of(const trace_recorder& from, const http_request& asked) {
  const auto text = asked.parameter("limit");
  const auto limit = text.empty() ? listed_usually : typed::parse_number(text);
  if (!limit)
    return http_error(400, "limit must be a whole number, such as 20");
  return json_response(list_json(from.spans(), from.anchor(), std::min<std::size_t>(*limit, listed_max),
                                 asked.parameter("search")));
}

http_response export_of(const trace_recorder& from, const http_request& asked) {
  const auto format = typed::lower_case(typed::trimmed(asked.parameter("format")));
  if (!format.empty() && format != "otlp" && format != "perfetto")
    return http_error(400, "format must be otlp or perfetto");
  auto spans = from.spans();
  if (const auto id = asked.parameter("id"); !id.empty()) {
    auto found = find_trace(std::move(spans), typed::trimmed(id));
    if (!found)
      return http_error(404, found.error().text);
    spans = std::move(*found);
  }
  return json_response(format == "perfetto" ? perfetto_json(spans, from.anchor())
                                            : otlp_json(spans, from.anchor()));
}

std::vector<api_route> routes_of(const service_links& links, const running& parts) {
  using answer = std::function<http_response(const trace_recorder&, const http_request&)>;
  const auto aside = [links](const answer& make) -> http_handler {
    return [links, make](const http_request& asked, const http_reply& reply) {
      if (!run_aside(links, [=, from = links.context.traces] { reply(make(*from, asked)); }))
        reply(http_error(503, too_busy));
    };
  };
  const auto show = [](const trace_recorder& from, const http_request& asked) {
    const auto found = find_trace(from.spans(), asked.last_segment());
    return found ? json_response(trace_json(*found, from.anchor())) : http_error(404, found.error().text);
  };
  const auto dump = [write = parts.dump](const http_request&, const http_reply& reply) {
    write([reply](const expected<std::string, explained>& file) {
      reply(file ? json_response(file_json(*file)) : http_error(500, file.error().text));
    });
  };
  // The first route that fits is used.
  return {{.path = "", .serve = aside(list_of), .parameters = {"limit", "search"}},
          {.path = "/export", .serve = aside(export_of), .parameters = {"format", "id"}},
          {"/dump", dump, "POST"},
          {"/*", aside(show)}};
}

// ---- console

expected<std::string, explained> told(const trace_recorder& from, const std::vector<std::string>& arguments) {
  std::string text;
  const auto add = [&text](const std::string& line) { text += (text.empty() ? "" : "\n") + line; };
  if (arguments.empty()) {
    auto traces = traces_in(from.spans());
    std::erase_if(traces, is_sample);
    traces.resize(std::min(traces.size(), console_lines));
    for (const auto& each : traces)
      add(line_of(summary_of(each)));
    return text.empty() ? "no traces yet" : text;
  }
  const auto found = find_trace(from.spans(), arguments[0]);
  if (!found)
    return unexpected(explained{"trace: " + found.error().text});
  for (const auto& line : story_of(*found))
    add(line);
  return text;
}

console_command command(const service_links& links) {
  console_command made{"trace", "help: trace, or trace 4bf92f",
                       "list recent traces, or tell what happened in the one whose id begins so"};
  made.arguments = {console_command::argument::text};
  made.run = [links](const std::vector<std::string>& arguments, const console_answer& done) {
    if (!run_aside(links, [=, from = links.context.traces] { done(told(*from, arguments)); }))
      done(unexpected(explained{too_busy}));
  };
  return made;
}

} // namespace

service trace_service() {
  const trace_options usual;
  const auto slow_ms = static_cast<std::uint64_t>(usual.slow / std::chrono::milliseconds{1});
  return {
    "trace",
    {setting{"sample_every", "of the messages without a trace, record one in so many; 0: none",
             std::uint64_t{usual.sample_every}}
       .range(0, 1'000'000'000),
     setting{"slow_ms", "record an actor that works for so many milliseconds without a pause", slow_ms}.range(
       1, 60'000),
     setting{"spans_max", "steps kept in memory, for each thread", std::uint64_t{usual.spans_max}}.range(
       1, 1'000'000),
     setting{"dump_folder", "folder for dumps; empty: the data directory, or else the current folder",
             std::string{}}
       .as_path(),
     setting{"otlp", "collector of OpenTelemetry that gets all steps, such as http://127.0.0.1:4318",
             std::string{}}},
    [](const service_links& links, const section_values& with,
       stored_state& stored) -> expected<std::optional<service_parts>, explained> {
      const auto recorder = links.context.traces;
      if (!recorder)
        return std::nullopt; // simulated nodes record no traces
      recorder->configure(options_of(with));
      std::filesystem::path folder = with.text("dump_folder");
      if (folder.empty())
        folder = stored.directory ? stored.directory->path() : ".";
      const auto parts_running = make_running(links, folder);
      service_parts parts;
      parts.save = save_json([] { return "{}"; }); // for strangers
      parts.save_for_observers = save_json([recorder] {
        return fmt::format(R"({{"steps":{},"overwritten":{}}})", recorder->recorded(),
                           recorder->overwritten());
      });
      parts.metrics = [recorder] {
        return std::vector{
          counter("spans_total", "recorded steps of traces", recorder->recorded()),
          counter("overwritten_total", "steps that made room for newer ones", recorder->overwritten())};
      };
      parts.routes = routes_of(links, parts_running);
      parts.commands.push_back(command(links));
      parts.handles = parts_running;
      return parts;
    }};
}

void write_dump(const service_host& of, const console_answer& done) {
  const auto* parts = std::any_cast<running>(of.handles_of("trace"));
  if (!parts)
    return done(unexpected(explained{"this node records no traces"}));
  parts->dump(done);
}

} // namespace troupe::trace
