// SPDX-License-Identifier: BSD-3-Clause
#include "transport/http/request_target.hpp"

#include <catch2/catch.hpp>

namespace request_target_test {

using namespace troupe;
using transport::parse_target;

TEST_CASE("request target: the path is found in every form", "[unit][http]") {
  const auto path_of = [](const char* target) { return parse_target(target).value().path; };
  CHECK(path_of("/livez?verbose=1") == "/livez");
  CHECK(path_of("http://a:80/livez?u=http://b/") == "/livez");
  CHECK(path_of("HTTP://a") == "/");
  CHECK(path_of("http://a?x=/y") == "/");
  CHECK(path_of("/%6civez%2fx%2F#part") == "/livez%2Fx%2F");
  CHECK(path_of("*") == "*");
  CHECK(parse_target("http://a:80/x").value().authority == "a:80");
}

TEST_CASE("request target: the name at its end is decoded exactly once", "[unit][http]") {
  CHECK(parse_target("/x/a%2fb%20c?d=/e").value().name == "a/b c");
  CHECK(parse_target("/x/a%252Fb").value().name == "a%2Fb");
  CHECK(parse_target("http://a").value().name.empty());
}

TEST_CASE("request target: malformed ones are refused", "[unit][http]") {
  for (const auto* malformed : {"", "livez", "http://", "http:///x", "/%", "/%4", "/%zz"}) {
    INFO(malformed);
    CHECK_FALSE(parse_target(malformed));
  }
}

TEST_CASE("request target: the query is decoded as browsers encode it", "[unit][http]") {
  const auto query = parse_target("/?a=1+2&b=%26%3D&&c&=d&e=100%&a=3").value().query;
  CHECK(query == http_fields{{"a", "1 2"}, {"b", "&="}, {"c", ""}, {"", "d"}, {"e", "100%"}, {"a", "3"}});
}

TEST_CASE("request target: one that is written is read again", "[unit][http]") {
  const http_request request{"GET", "/a b/%2F/ü?#", {{"search", "x&y=z +%"}, {"id", ""}}};
  const auto again = parse_target(transport::target_of(request)).value();
  CHECK(again.path == request.path);
  CHECK(again.query == request.query);
}

} // namespace request_target_test
