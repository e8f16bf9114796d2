// SPDX-License-Identifier: BSD-3-Clause
// The program `troupe`: the command line without additions.
#include "node/program.hpp"

int main(int argc, char** argv) {
  return troupe::main(argc, argv);
}
