# SPDX-License-Identifier: BSD-3-Clause
# The libraries that programs with troupe link. Each is a package of Debian 12 and 13
# (docs/decisions/0002-dependencies.md). It is installed, too: find_package(troupe) finds them on other machines with it.
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
  message(FATAL_ERROR "troupe needs GCC 16 or later, but ${CMAKE_CXX_COMPILER} is ${CMAKE_CXX_COMPILER_VERSION}. "
    "troupe's tools/toolchain installs it. Then configure a new build folder.")
endif()
include(CMakeFindDependencyMacro)
find_dependency(Threads)
find_dependency(PkgConfig)
find_dependency(CAF 0.17.6 COMPONENTS core io)
find_dependency(FlatBuffers 2.0.8 CONFIG)
find_dependency(Boost 1.81 CONFIG COMPONENTS json url)
find_dependency(OpenSSL 3.0)
find_dependency(tl-expected CONFIG)
find_dependency(fmt CONFIG)
find_dependency(tomlplusplus CONFIG)
# These names become targets and cache entries of the project that uses troupe.
pkg_check_modules(troupe_sodium IMPORTED_TARGET libsodium)
pkg_check_modules(troupe_lmdb IMPORTED_TARGET lmdb)
pkg_check_modules(troupe_rocksdb IMPORTED_TARGET rocksdb>=7.8)
pkg_check_modules(troupe_pq IMPORTED_TARGET libpq)
pkg_check_modules(troupe_jose IMPORTED_TARGET jose>=11 jansson)
pkg_check_modules(troupe_curl IMPORTED_TARGET libcurl>=7.87)
pkg_check_modules(troupe_quic IMPORTED_TARGET libngtcp2>=0.12 libngtcp2_crypto_gnutls gnutls)
pkg_check_modules(troupe_isal IMPORTED_TARGET libisal)
pkg_check_modules(troupe_edit IMPORTED_TARGET libedit)
pkg_check_modules(troupe_prometheus IMPORTED_TARGET prometheus-cpp-core)
include(FindPackageHandleStandardArgs)
find_package_handle_standard_args(TroupeLibraries
  REQUIRED_VARS troupe_sodium_FOUND troupe_lmdb_FOUND troupe_pq_FOUND troupe_quic_FOUND troupe_isal_FOUND
    troupe_edit_FOUND troupe_prometheus_FOUND troupe_rocksdb_FOUND troupe_jose_FOUND troupe_curl_FOUND)
