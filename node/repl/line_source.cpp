// SPDX-License-Identifier: BSD-3-Clause
#include "node/repl/line_source.hpp"

#include <algorithm>
#include <array>
#include <climits>
#include <clocale>
#include <csignal>
#include <cstdio>
#include <cwchar>
#include <span>
#include <system_error>
#include <utility>

#include <histedit.h>
#include <poll.h>
#include <sys/signalfd.h>
#include <unistd.h>

namespace troupe::repl {
namespace {

constexpr int history_lines_max = 1000;
constexpr int look_again_ms = 250; // how often to check whether a shell has returned the terminal

/// Returns false for a background process. If it reads from the terminal or configures it, the process is
/// stopped, and the node with it.
bool in_foreground(int input) {
  const auto group = ::tcgetpgrp(input);
  return group < 0 || group == ::getpgrp(); // negative: not our controlling terminal
}

/// Waits until the process is in the foreground. Returns false if the stop signal comes first.
bool await_foreground(int input, const stop_signal& stop) {
  while (!in_foreground(input)) {
    pollfd told{stop.descriptor(), POLLIN, 0};
    if (::poll(&told, 1, look_again_ms) > 0)
      return false;
  }
  return true;
}

/// Waits for input. Returns false if the stop signal comes first.
bool readable(int input, const stop_signal& stop) {
  while (await_foreground(input, stop)) {
    pollfd waiting[2] = {{stop.descriptor(), POLLIN, 0}, {input, POLLIN, 0}};
    const int count = ::poll(waiting, 2, -1);
    if (count > 0 && (waiting[0].revents & POLLIN) != 0)
      return false;
    if (count > 0 && in_foreground(input))
      return true;
  }
  return false;
}

/// Waits for input and reads it. Returns 0 at the end of input and after the stop signal.
std::size_t read_some(int input, const stop_signal& stop, std::span<char> into) {
  while (readable(input, stop)) {
    const auto count = ::read(input, into.data(), into.size());
    if (count >= 0)
      return static_cast<std::size_t>(count);
    // Another reader took the input, or a shell has just taken the terminal.
    if (errno != EINTR && errno != EAGAIN && in_foreground(input))
      return 0;
  }
  return 0;
}

class piped final : public line_source {
public:
  piped(int input, const stop_signal& stop) : input_(input), stop_(stop) {}

  std::optional<std::string> next() override {
    for (;;) {
      const auto end = pending_.find('\n');
      if (end != std::string::npos)
        return take(end, 1);
      if (ended_ && !pending_.empty())
        return take(pending_.size(), 0);
      if (ended_)
        return std::nullopt;
      // Drop the rest of a line that is too long.
      if (pending_.size() > line_size_max)
        pending_.resize(line_size_max + 1);
      std::array<char, 4096> buffer;
      const auto count = read_some(input_, stop_, buffer);
      if (count == 0 && stop_.raised())
        return std::nullopt;
      ended_ = count == 0;
      pending_.append(buffer.data(), count);
    }
  }

private:
  std::string take(std::size_t size, std::size_t newline) {
    auto line = pending_.substr(0, size);
    if (line.ends_with('\r')) // elsewhere it is part of a user's text, and must not begin a command
      line.pop_back();
    pending_.erase(0, size + newline);
    return line;
  }

  int input_;
  const stop_signal& stop_;
  std::string pending_;
  bool ended_ = false;
};

/// Converts between the bytes of a terminal and the characters of the line editor. Invalid bytes, such as
/// those of another encoding, pass through unchanged.
class characters {
public:
  /// UTF-8 whatever the environment says, for this thread only.
  characters() : utf8_(::newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr)), before_(::uselocale(utf8_)) {}
  ~characters() {
    ::uselocale(before_);
    if (utf8_)
      ::freelocale(utf8_);
  }
  characters(const characters&) = delete;
  characters& operator=(const characters&) = delete;

  /// Returns nothing if more bytes are needed.
  std::optional<wchar_t> next() {
    std::mbstate_t fresh{};
    wchar_t made = 0;
    const auto size = std::mbrtowc(&made, bytes_.data(), bytes_.size(), &fresh);
    if (size == static_cast<std::size_t>(-2))
      return std::nullopt;
    const bool editing_key = made >= 0x80 && made < 0xa0; // as the editor sees it
    const bool stray = size == static_cast<std::size_t>(-1) || editing_key;
    if (stray)
      made = stray_byte + static_cast<unsigned char>(bytes_.front());
    bytes_.erase(0, stray ? 1 : std::max<std::size_t>(size, 1));
    return made;
  }
  void add(char byte) { bytes_ += byte; }

  static std::string text_of(std::wstring_view line) {
    std::string text;
    for (const auto letter : line) {
      std::array<char, MB_LEN_MAX> encoded;
      std::mbstate_t fresh{};
      const auto size = std::wcrtomb(encoded.data(), letter, &fresh);
      if (size != static_cast<std::size_t>(-1))
        text.append(encoded.data(), size);
      else
        text += static_cast<char>(letter - stray_byte);
    }
    return text;
  }

private:
  static constexpr wchar_t stray_byte = 0xdc00; // half a surrogate pair, so no real character has this number

  ::locale_t utf8_; // null if the locale is not installed; then only ASCII characters are recognised
  ::locale_t before_;
  std::string bytes_;
};

class edited final : public line_source {
public:
  edited(const stop_signal& stop, std::vector<std::string> words)
    : stop_(stop), words_(std::move(words)), history_(history_init()) {
    await_foreground(STDIN_FILENO, stop); // only in the foreground, as the editor configures the terminal
    editor_ = el_init("troupe", stdin, stdout, stderr);
    HistEvent event{};
    history(history_, &event, H_SETSIZE, history_lines_max);
    el_set(editor_, EL_CLIENTDATA, this);
    el_set(
      editor_, EL_PROMPT, +[](EditLine*) -> char* { return prompt_; });
    el_set(editor_, EL_EDITOR, "emacs");
    el_set(editor_, EL_HIST, history, history_);
    el_set(
      editor_, EL_GETCFN, +[](EditLine* editor, wchar_t* out) { return of(editor).get(out); });
    // el_set would leak its copies of the two texts.
    el_wset(
      editor_, EL_ADDFN, L"complete", L"complete a command",
      +[](EditLine* editor, int) -> unsigned char { return of(editor).complete(); });
    el_set(editor_, EL_BIND, "^I", "complete", nullptr);
  }
  ~edited() override {
    history_end(history_);
    el_end(editor_);
  }

  std::optional<std::string> next() override {
    int count = 0;
    const wchar_t* const typed = await_foreground(STDIN_FILENO, stop_) ? el_wgets(editor_, &count) : nullptr;
    if (!typed || count <= 0)
      return std::nullopt;
    auto line = characters::text_of({typed, static_cast<std::size_t>(count)});
    HistEvent event{};
    if (line.find_first_not_of(" \t\r\n") != std::string::npos)
      history(history_, &event, H_ENTER, line.c_str());
    if (line.ends_with('\n'))
      line.pop_back();
    return line;
  }

private:
  static edited& of(EditLine* editor) {
    void* self = nullptr;
    el_get(editor, EL_CLIENTDATA, &self);
    return *static_cast<edited*>(self);
  }

  /// Returning 0 means the end of input.
  int get(wchar_t* out) {
    for (;;) {
      if (const auto letter = characters_.next()) {
        *out = *letter;
        return 1;
      }
      char byte = 0;
      if (read_some(STDIN_FILENO, stop_, {&byte, 1}) == 0)
        return 0;
      characters_.add(byte);
    }
  }

  unsigned char complete() {
    const auto* line = el_line(editor_);
    const std::string typed{line->buffer, line->cursor};
    pollfd more{STDIN_FILENO, POLLIN, 0};
    const bool whole = typed.find(' ') != std::string::npos || std::ranges::count(words_, typed) > 0;
    if (whole && ::poll(&more, 1, 0) > 0) { // in pasted text, a tab separates words
      el_insertstr(editor_, " ");
      return CC_REFRESH;
    }
    std::vector<std::string> fitting;
    for (const auto& word : words_)
      if (word.starts_with(typed))
        fitting.push_back(word);
    if (fitting.size() == 1) {
      el_insertstr(editor_, (fitting.front().substr(typed.size()) + " ").c_str());
      return CC_REFRESH;
    }
    if (fitting.empty())
      return CC_REFRESH_BEEP;
    std::fputc('\n', stdout);
    for (const auto& word : fitting)
      std::fprintf(stdout, "%s  ", word.c_str());
    std::fputc('\n', stdout);
    return CC_REDISPLAY;
  }

  inline static char prompt_[] = "> ";
  characters characters_;
  const stop_signal& stop_;
  std::vector<std::string> words_;
  History* history_;
  EditLine* editor_ = nullptr;
};

} // namespace

stop_signal::stop_signal(bool hangup_ends) {
  auto& ending = ending_;
  sigemptyset(&ending);
  sigaddset(&ending, SIGINT);
  sigaddset(&ending, SIGTERM);
  // Treat a lost terminal like the end of the process, unless nohup disabled that.
  if (struct sigaction now{};
      hangup_ends && ::sigaction(SIGHUP, nullptr, &now) == 0 && now.sa_handler != SIG_IGN)
    sigaddset(&ending, SIGHUP);
  ::pthread_sigmask(SIG_BLOCK, &ending, nullptr);
  // These stay blocked, so that signal_watch can wait for them.
  sigset_t watched;
  sigemptyset(&watched);
  sigaddset(&watched, SIGUSR1);
  if (!hangup_ends)
    sigaddset(&watched, SIGHUP);
  ::pthread_sigmask(SIG_BLOCK, &watched, nullptr);
  // By default, a background process that uses the terminal is stopped, and the signals of log
  // rotation would end the node.
  for (const int number : {SIGTTIN, SIGTTOU, SIGUSR1, SIGUSR2})
    std::signal(number, SIG_IGN);
  descriptor_ = ::signalfd(-1, &ending, SFD_CLOEXEC | SFD_NONBLOCK);
  if (descriptor_ < 0)
    throw std::system_error(errno, std::generic_category(), "signalfd");
}

stop_signal::~stop_signal() {
  for (signalfd_siginfo served{}; ::read(descriptor_, &served, sizeof served) > 0;) {
  }
  ::close(descriptor_);
  ::pthread_sigmask(SIG_UNBLOCK, &ending_, nullptr);
}

void stop_signal::raise() const {
  ::kill(::getpid(), SIGTERM);
}

void stop_signal::wait() const {
  pollfd waiting{descriptor_, POLLIN, 0};
  while (::poll(&waiting, 1, -1) < 0 && errno == EINTR) {
  }
}

bool stop_signal::raised() const {
  pollfd waiting{descriptor_, POLLIN, 0};
  return ::poll(&waiting, 1, 0) > 0;
}

std::unique_ptr<line_source> piped_lines(int input, const stop_signal& stop) {
  return std::make_unique<piped>(input, stop);
}

std::unique_ptr<line_source> edited_lines(const stop_signal& stop, const std::vector<std::string>& words) {
  return std::make_unique<edited>(stop, words);
}

} // namespace troupe::repl
