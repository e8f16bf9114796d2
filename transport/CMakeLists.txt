# SPDX-License-Identifier: BSD-3-Clause
# Links and lanes: pure protocol engines, the Asio code that runs them, the simulated network, and the HTTP server.
troupe_sources(sources ${CMAKE_CURRENT_SOURCE_DIR})
add_library(troupe_transport STATIC ${sources})
target_link_libraries(troupe_transport PUBLIC troupe_messages PRIVATE Boost::headers OpenSSL::SSL OpenSSL::Crypto Threads::Threads
  PkgConfig::troupe_sodium PkgConfig::troupe_quic)
troupe_precompile(plain troupe_transport)
