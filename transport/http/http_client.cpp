// SPDX-License-Identifier: BSD-3-Clause
#include "transport/http/http_client.hpp"

#include "messages/codec/typed_text.hpp"
#include "transport/http/request_target.hpp"
#include "transport/tls/without_cleanup.hpp"

#include <boost/url/parse.hpp>
#include <curl/curl.h>
#include <fmt/format.h>

#include <array>
#include <charconv>
#include <future>
#include <utility>

namespace troupe::transport {
namespace {

constexpr long transfer_buffer_bytes = 512 << 10;
constexpr int cancel_looked_for_every_ms = 100;

/// One request over a connection of its own. libcurl's limits on time cannot leave out the time in which the
/// caller's own code runs, so this class keeps the time.
class fetching {
public:
  fetching(const http_address& at, std::chrono::milliseconds within, std::function<bool()> cancelled)
    : at_(at), within_(within), cancelled_(std::move(cancelled)) {
    set(CURLOPT_NOSIGNAL, 1L);
    set(CURLOPT_CONNECTTIMEOUT_MS, static_cast<long>(within.count())); // Each address gets a part of it.
    set(CURLOPT_QUICK_EXIT, 1L); // Otherwise the end would wait for a resolver that hangs.
    set(CURLOPT_HEADERFUNCTION, &take_header);
    set(CURLOPT_HEADERDATA, this);
    set(CURLOPT_ERRORBUFFER, details_.data());
    set(CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
    set(CURLOPT_SSLVERSION, long{CURL_SSLVERSION_TLSv1_2});
    set(CURLOPT_BUFFERSIZE, transfer_buffer_bytes);
    set(CURLOPT_UPLOAD_BUFFERSIZE, transfer_buffer_bytes);
    set(CURLOPT_WRITEFUNCTION, &take_piece);
    set(CURLOPT_WRITEDATA, this);
    set(
      CURLOPT_OPENSOCKETFUNCTION, +[](void*, curlsocktype, curl_sockaddr* to) {
        return ::socket(to->family, to->socktype | SOCK_CLOEXEC, to->protocol); // A task may start a program.
      });
    if (!at.authorities_file.empty()) {
      set(CURLOPT_CAINFO, at.authorities_file.c_str());
      set(CURLOPT_CAPATH, nullptr);
    } else if (const auto* const file = std::getenv("SSL_CERT_FILE"); file != nullptr && *file != '\0') {
      set(CURLOPT_CAINFO, file);
    }
    if (const auto* const folder = std::getenv("SSL_CERT_DIR");
        folder != nullptr && *folder != '\0' && at.authorities_file.empty())
      set(CURLOPT_CAPATH, folder);
  }
  ~fetching() { curl_multi_remove_handle(loop_.get(), easy_.get()); }
  fetching(const fetching&) = delete;
  fetching& operator=(const fetching&) = delete;

  expected<http_response, explained> ask_node(const http_request& asked, const http_sink& take) {
    set(CURLOPT_URL, fmt::format("{}://{}", at_.is_tls ? "https" : "http", at_.text()).c_str());
    set(CURLOPT_REQUEST_TARGET, target_of(asked).c_str());
    set(CURLOPT_PROXY, ""); // A node refuses what comes through a proxy, which would also see the token.
    set(CURLOPT_CUSTOMREQUEST, asked.method.c_str());
    set(CURLOPT_NOBODY, asked.method == "HEAD" ? 1L : 0L);
    changes_ = asked.method != "GET" && asked.method != "HEAD";
    body_ = asked.body;
    if (body_ || changes_) {
      set(CURLOPT_UPLOAD, 1L);
      set(CURLOPT_INFILESIZE, body_ ? -1L : 0L);
      set(CURLOPT_READFUNCTION, &give_piece);
      set(CURLOPT_READDATA, this);
    }
    add_header("Expect:");
    add_header("Connection: close");
    if (!at_.token.empty())
      add_header("Authorization: Bearer " + at_.token);
    for (const auto& [name, value] : asked.headers)
      add_header(value.empty() ? name + ';' : fmt::format("{}: {}", name, value));
    return run(take, body_ || take, fetched_bytes_max);
  }

  expected<http_response, explained> download(const std::string& url, std::size_t bytes_max) {
    constexpr long redirects_max = 5;
    is_node_ = false;
    set(CURLOPT_URL, url.c_str());
    set(CURLOPT_PROTOCOLS_STR, "https");
    set(CURLOPT_REDIR_PROTOCOLS_STR, "https");
    set(CURLOPT_FOLLOWLOCATION, 1L);
    set(CURLOPT_MAXREDIRS, redirects_max);
    set(CURLOPT_ACCEPT_ENCODING, "");
    set(CURLOPT_USERAGENT, "troupe");
    if (at_.loopback())
      set(CURLOPT_PROXY, "");
    add_header("Accept: application/json, application/jwk-set+json");
    return run(nullptr, false, bytes_max);
  }

private:
  using steady = std::chrono::steady_clock;

  static CURL* new_handle() {
    [[maybe_unused]] static const auto started =
      (tls::skip_cleanup_at_exit(), curl_global_init(CURL_GLOBAL_DEFAULT));
    return curl_easy_init();
  }
  void set(CURLoption option, auto value) { curl_easy_setopt(easy_.get(), option, value); }
  long number(CURLINFO which) const {
    long value = 0;
    curl_easy_getinfo(easy_.get(), which, &value);
    return value;
  }
  void add_header(const std::string& line) {
    headers_.reset(curl_slist_append(headers_.release(), line.c_str()));
  }

  /// libcurl takes a head that is cut off for a whole answer without a body.
  static std::size_t take_header(char* line, std::size_t, std::size_t size, void* self) {
    auto& own = *static_cast<fetching*>(self);
    const std::string_view text{line, size};
    if (text.starts_with("HTTP/") || typed::trimmed(text).empty())
      own.has_whole_head_ = !text.starts_with("HTTP/");
    return size;
  }

  static std::size_t take_piece(char* from, std::size_t, std::size_t size, void* self) {
    auto& own = *static_cast<fetching*>(self);
    own.received_.append(from, size);
    return own.received_.size() > own.bytes_max_ ? 0 : size;
  }

  static std::size_t give_piece(char* to, std::size_t, std::size_t room, void* self) {
    auto& own = *static_cast<fetching*>(self);
    if (own.given_ == own.piece_->size() && own.body_) {
      std::promise<expected<std::string, explained>> read;
      own.body_->next([&read](expected<std::string, explained> next) { read.set_value(std::move(next)); });
      own.piece_ = read.get_future().get();
      own.given_ = 0;
    }
    if (!own.piece_)
      return CURL_READFUNC_ABORT;
    const auto size = own.piece_->copy(to, room, own.given_);
    own.given_ += size;
    own.stepped_at_ = steady::now();
    return size;
  }

  expected<http_response, explained> run(const http_sink& take, bool limits_each_step,
                                         std::size_t bytes_max) {
    bytes_max_ = bytes_max;
    set(CURLOPT_HTTPHEADER, headers_.get());
    curl_multi_add_handle(loop_.get(), easy_.get());
    const auto begun = stepped_at_ = steady::now();
    for (int running = 1;; curl_multi_poll(loop_.get(), nullptr, 0, cancel_looked_for_every_ms, nullptr)) {
      const auto size_before = received_.size();
      curl_multi_perform(loop_.get(), &running);
      if (const auto status = number(CURLINFO_RESPONSE_CODE); received_.size() > size_before) {
        if (take && (status == 200 || status == 206)) {
          if (const auto taken = take(head(), received_); !taken)
            return unexpected(taken.error());
          received_.clear();
        }
        stepped_at_ = steady::now();
      }
      if (running == 0)
        break;
      if (steady::now() - (limits_each_step ? stepped_at_ : begun) >= within_ || (cancelled_ && cancelled_()))
        return unexpected(why(CURLE_OPERATION_TIMEDOUT));
    }
    int others = 0;
    const auto* const ended = curl_multi_info_read(loop_.get(), &others);
    const auto result = ended != nullptr ? ended->data.result : CURLE_FAILED_INIT;
    // A server may refuse an upload early, and close. Its answer then tells more than the broken connection.
    if (result != CURLE_OK && (result != CURLE_SEND_ERROR || number(CURLINFO_RESPONSE_CODE) < 400))
      return unexpected(piece_ ? why(result) : piece_.error());
    if (!has_whole_head_)
      return unexpected(why(CURLE_PARTIAL_FILE));
    auto answer = head();
    answer.body = std::move(received_);
    return answer;
  }

  http_response head() const {
    http_response answer{static_cast<unsigned>(number(CURLINFO_RESPONSE_CODE)), ""};
    for (curl_header* each = nullptr; (each = curl_easy_nextheader(easy_.get(), CURLH_HEADER, -1, each));)
      if (answer.headers.emplace_back(typed::lower_case(each->name), each->value).first == "content-type")
        answer.content_type = each->value;
    return answer;
  }

  explained why(CURLcode failed) const {
    const auto at = at_.text();
    const std::string_view details = details_.front() != '\0' ? details_.data() : curl_easy_strerror(failed);
    // Whoever repeats a request that has had its effect may get that effect twice.
    const bool may_have_happened = changes_ && number(CURLINFO_REQUEST_SIZE) > 0;
    const auto with_advice = [&](std::string text, const char* advice, const char* repeat = "") {
      return explained{
        !is_node_ ? text : text + advice + (may_have_happened ? " (the request may have happened)" : repeat)};
    };
    switch (failed) {
    case CURLE_COULDNT_RESOLVE_HOST:
      return {fmt::format("{} is unknown: {} (check the name)", at_.host, details)};
    case CURLE_SSL_CONNECT_ERROR:
    case CURLE_PEER_FAILED_VERIFICATION:
    case CURLE_SSL_CACERT_BADFILE:
      return {fmt::format("TLS with {} has failed: {}", at, details)};
    case CURLE_OPERATION_TIMEDOUT:
      return with_advice(fmt::format("{} has not answered within {} ms", at, within_.count()),
                         ": check that it is a troupe node", ", or try again");
    case CURLE_WRITE_ERROR:
      return with_advice(fmt::format("the answer of {} has more than {} MiB", at, bytes_max_ >> 20),
                         ": ask for less");
    case CURLE_GOT_NOTHING:
    case CURLE_PARTIAL_FILE:
    case CURLE_SEND_ERROR:
    case CURLE_RECV_ERROR:
      return with_advice(at + " has ended the connection", ": check that the node still runs",
                         ", and try again");
    default:
      if (is_node_ && failed == CURLE_COULDNT_CONNECT && number(CURLINFO_OS_ERRNO) == ECONNREFUSED)
        return {
          fmt::format("nothing listens on {}: start a node with `troupe node`, or give the address that it "
                      "printed with --api",
                      at)};
      return with_advice(fmt::format("no valid answer from {}: {}", at, details),
                         " (check that it is the API of a troupe node)");
    }
  }

  const http_address& at_;
  const std::chrono::milliseconds within_;
  const std::function<bool()> cancelled_;
  bool is_node_ = true;
  bool changes_ = false;
  bool has_whole_head_ = false;
  steady::time_point stepped_at_;
  std::shared_ptr<http_body> body_;
  expected<std::string, explained>
    piece_; // The latest one of body_, of which libcurl has got `given_` bytes.
  std::size_t given_ = 0;
  std::string received_;
  std::size_t bytes_max_ = 0;
  std::array<char, CURL_ERROR_SIZE> details_{};
  std::unique_ptr<curl_slist, void (*)(curl_slist*)> headers_{nullptr, curl_slist_free_all};
  std::unique_ptr<CURL, void (*)(CURL*)> easy_{new_handle(), curl_easy_cleanup};
  std::unique_ptr<CURLM, CURLMcode (*)(CURLM*)> loop_{curl_multi_init(), curl_multi_cleanup};
};

} // namespace

std::string http_address::text() const {
  return host.find(':') == std::string::npos ? fmt::format("{}:{}", host, port)
                                             : fmt::format("[{}]:{}", host, port);
}

bool http_address::loopback() const {
  const bool ip4 = host.find_first_not_of("0123456789.") == std::string::npos;
  return host == "localhost" || host == "::1" || (ip4 && host.starts_with("127."));
}

expected<http_address, explained> parse_http_address(std::string_view text) {
  const auto complaint = [&](std::string_view why) {
    return unexpected(
      explained{fmt::format("'{}' {}: write host:port, for example 127.0.0.1:4080", text, why)});
  };
  const auto colon = text.rfind(':');
  if (colon == std::string_view::npos || colon == 0)
    return complaint(colon == 0 ? "has no host (0.0.0.0 stands for all addresses)" : "has no port");
  std::string_view host = text.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']'))
    host = host.substr(1, host.size() - 2);
  else if (host.find(':') != std::string_view::npos)
    return complaint("has several colons");
  const auto digits = text.substr(colon + 1);
  std::uint16_t port = 0;
  const auto [end, failed] = std::from_chars(digits.data(), digits.data() + digits.size(), port);
  if (digits.empty() || failed != std::errc{} || end != digits.data() + digits.size())
    return complaint("has a port that is not between 0 and 65535");
  return http_address{std::string{host}, port};
}

expected<http_response, explained> http_fetch(const http_address& at, const http_request& request,
                                              std::chrono::milliseconds within, const http_sink& take,
                                              const std::function<bool()>& cancelled) {
  return fetching{at, within, cancelled}.ask_node(request, take);
}

expected<http_address, explained> https_host_of(std::string_view url) {
  const auto parts = boost::urls::parse_uri(url);
  if (!parts && typed::lower_case(url).starts_with("https://"))
    return unexpected(
      explained{"the URL is malformed: percent-encode its blanks and other special characters"});
  if (!parts || parts->scheme_id() != boost::urls::scheme::https || parts->encoded_host().empty())
    return unexpected(
      explained{"a URL must begin with https://, or others could replace its content on the way"});
  return http_address{parts->host_address(), parts->has_port() ? parts->port_number() : std::uint16_t{443}};
}

expected<http_response, explained> https_download(const std::string& url, std::size_t bytes_max,
                                                  std::chrono::milliseconds within,
                                                  const std::function<bool()>& cancelled) {
  return https_host_of(url).and_then(
    [&](const http_address& at) { return fetching{at, within, cancelled}.download(url, bytes_max); });
}

std::chrono::seconds retry_after_in(const http_response& answer, std::uint64_t now_ms,
                                    std::chrono::seconds most) {
  const auto field = std::ranges::find(answer.headers, "retry-after", &http_fields::value_type::first);
  if (field == answer.headers.end() || field->second.empty())
    return {};
  const auto& text = field->second;
  const auto seconds = text.find_first_not_of("0123456789") == std::string::npos
                         ? std::strtoll(text.c_str(), nullptr, 10)
                         : curl_getdate(text.c_str(), nullptr) - static_cast<std::int64_t>(now_ms / 1'000);
  return std::clamp(std::chrono::seconds{seconds}, {}, most);
}

} // namespace troupe::transport
